package replicatest

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"maps"
	"slices"

	"duva/actor"
	"duva/cluster/replica"
	"duva/raft"
)

// register is a small state machine: a map of numbers. Like a real one it is an actor, so the calls of its group take
// effect later.
//
// A command is {id u64, kind u8, key u16, value i64}, followed by a random number of zeros.
type register struct {
	n   *node
	g   raft.Group
	ref actor.Ref[func()]

	at      raft.Index // the last applied entry
	history uint64     // hash of all commands
	sum     uint64     // sum of the hashes of all items, which does not depend on their order
	values  map[uint16]int64
	results map[uint64]int64 // by command: its answer, for commands of this life
	before  map[uint16]int64 // for SabotageRead: the previous values
}

// registerMailbox never fills up, because a group has few calls open.
const registerMailbox = 1 << 16

// The kinds of commands.
const (
	setOp uint8 = iota + 1 // replaces the key's value
	addOp                  // adds to the key's value and answers the sum
	getOp                  // a read, which is never in a log
)

const commandBytes = 19

func encodeCommand(id uint64, kind uint8, key uint16, value int64, padding int) []byte {
	b := binary.LittleEndian.AppendUint64(nil, id)
	b = append(b, kind)
	b = binary.LittleEndian.AppendUint16(b, key)
	b = binary.LittleEndian.AppendUint64(b, uint64(value))
	return append(b, make([]byte, padding)...)
}

func (s *register) Receive(f func()) {
	s.n.turn(actorOf{s.g, true})
	f()
}

func (s *register) Apply(entries []raft.Entry, done func()) {
	if s.n.w.Plan.shipped() { // the slice is only lent
		entries = slices.Clone(entries)
	}
	s.ref.Tell(func() {
		for i := range entries {
			s.run(&entries[i])
		}
		done()
	})
}

// run applies one entry and checks the invariants that concern it.
func (s *register) run(e *raft.Entry) {
	s.n.w.ghosts[s.g].applies(s, e)
	s.at = e.Index
	s.history = mix64(s.history^uint64(e.Index), uint64(e.Sum)|uint64(e.Kind)<<32)
	if e.Kind == raft.Command {
		id, kind := binary.LittleEndian.Uint64(e.Data), e.Data[8]
		key, value := binary.LittleEndian.Uint16(e.Data[9:]), int64(binary.LittleEndian.Uint64(e.Data[11:]))
		if kind == addOp {
			value += s.values[key]
		}
		if s.n.w.Plan.Sabotage != SabotageState || s.n.i != 0 || e.Index%16 != 0 {
			s.put(key, value)
		}
		s.results[id] = value
	}
	s.n.w.ghosts[s.g].applied(s, s.at, s.hash())
}

func (s *register) put(key uint16, value int64) {
	if old, ok := s.values[key]; ok {
		if s.n.w.Plan.Sabotage == SabotageRead {
			s.before[key] = old
		}
		s.sum -= itemHash(key, old)
	}
	s.values[key] = value
	s.sum += itemHash(key, value)
}

func itemHash(key uint16, value int64) uint64 { return mix64(uint64(key)+1, uint64(value)) }

func mix64(a, b uint64) uint64 {
	x := (a ^ b*0xbf58476d1ce4e5b9) * 0x9E3779B97F4A7C15
	return x ^ x>>31
}

// hash is equal for equal histories, also after the state was restored from a snapshot.
func (s *register) hash() uint64 { return mix64(s.history, s.sum) }

func (s *register) Reset() {
	s.ref.Tell(func() { s.at, s.history, s.sum, s.values = 0, 0, 0, map[uint16]int64{} })
}

// Cut passes a snapshot in parts of up to 100 bytes, while the state changes:
//
//	index u64 | history u64 | n u32 | n x {key u16, value i64} | crc32 of everything before
func (s *register) Cut(to func(replica.Part, func())) {
	s.ref.Tell(func() {
		b := binary.LittleEndian.AppendUint64(nil, uint64(s.at))
		b = binary.LittleEndian.AppendUint64(b, s.history)
		b = binary.LittleEndian.AppendUint32(b, uint32(len(s.values)))
		for _, key := range slices.Sorted(maps.Keys(s.values)) {
			b = binary.LittleEndian.AppendUint16(b, key)
			b = binary.LittleEndian.AppendUint64(b, uint64(s.values[key]))
		}
		b = binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
		s.n.w.sometimes("snapshot taken")
		s.pass(b, s.hash(), to)
	})
}

// pass passes the rest of a cut, one part for each turn.
func (s *register) pass(rest []byte, hash uint64, to func(replica.Part, func())) {
	part := rest[:min(100, len(rest))]
	rest = rest[len(part):]
	to(replica.Part{Data: part, Last: len(rest) == 0, State: hash}, func() { s.ref.Tell(func() { s.pass(rest, hash, to) }) })
}

var errToy = errors.New("not a snapshot of registers")

func (s *register) Install(r io.Reader, done func(error)) {
	if ghost := s.n.ghosts[s.g]; ghost.m != nil && !ghost.view.Installing {
		ghost.fail("raft:I5: receives a snapshot, but did not order one: %+v", ghost.view)
	}
	s.ref.Tell(func() {
		b, err := io.ReadAll(r)
		if err == nil {
			err = s.load(b)
		}
		if err == nil {
			s.n.w.ghosts[s.g].applied(s, s.at, s.hash())
			s.n.w.sometimes("snapshot installed")
		}
		done(err)
	})
}

func (s *register) load(b []byte) error {
	if len(b) < 24 || (len(b)-24)%10 != 0 || crc32.ChecksumIEEE(b[:len(b)-4]) != binary.LittleEndian.Uint32(b[len(b)-4:]) {
		return errToy
	}
	s.at, s.history = raft.Index(binary.LittleEndian.Uint64(b)), binary.LittleEndian.Uint64(b[8:])
	s.sum, s.values = 0, map[uint16]int64{}
	for b = b[20 : len(b)-4]; len(b) > 0; b = b[10:] {
		s.put(binary.LittleEndian.Uint16(b), int64(binary.LittleEndian.Uint64(b[2:])))
	}
	return nil
}

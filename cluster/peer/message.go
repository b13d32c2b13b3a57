package peer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/bits"
	"slices"

	"duva/raft"
)

// A Raft message is encoded as
//
//	kind 1 | tag 4 | present v | group v | from v | to v | life v | term v | the fields that are present
//
// v is a number of variable length, as in encoding/binary. tag has the first bytes of the cluster's id. The receiver knows
// the rest of the id, and the sender's node, from the connection. Each bit of present stands for a field that is not
// zero, in the order of the constants below. Hashes have 8 bytes, checksums 4. A message has exactly one encoding.
const (
	hasRound = 1 << iota
	hasCommit
	hasMatch
	isGranted
	hasPrev
	hasPrevTerm
	hasChain
	hasEntries
	hasCut
	hasRuns
	hasAsked
	hasBranch
	hasForce
	hasDoubt
	isUnsure
	hasAgreed
	hasSnap
	hasChunk
	hasSubject
	hasData
	isUnfit
	fieldsEnd
)

// AppendMessage appends the encoding of m to dst. Its Node must be the node that sends it, and the indexes of its entries
// must follow Prev without gaps, as in all messages of a raft.Machine.
func AppendMessage(dst []byte, m *raft.Message) []byte {
	dst, end := appendBegin(dst, m)
	return append(dst, end...)
}

// appendBegin appends the encoding of m without its end. The end is the data of the last entry or of a chunk, if nothing follows that.
func appendBegin(dst []byte, m *raft.Message) (_, end []byte) {
	has := fieldsOf(m)
	dst = appendHeader(dst, m, has)
	for ; has != 0; has &= has - 1 {
		if field := has & -has; field != isUnfit { // it has no bytes, so the data before it can be the end
			dst, end = appendField(append(dst, end...), m, field), endOf(m, field)
		}
	}
	return dst, end
}

// appendHeader appends the part of a message before its fields.
func appendHeader(dst []byte, m *raft.Message, has uint64) []byte {
	dst = append(dst, byte(m.Kind))
	dst = append(dst, m.Fence.Repl[:4]...)
	for _, v := range [...]uint64{has, uint64(m.Fence.Group), uint64(m.From), uint64(m.To), m.Life, uint64(m.Term)} {
		dst = binary.AppendUvarint(dst, v)
	}
	return dst
}

// appendEntryHead appends the part of an entry before its data.
func appendEntryHead(dst []byte, e *raft.Entry) []byte {
	dst = append(binary.AppendUvarint(dst, uint64(e.Term)), byte(e.Kind))
	dst = binary.LittleEndian.AppendUint32(dst, e.Sum)
	return binary.AppendUvarint(dst, uint64(len(e.Data)))
}

// endOf returns the bytes at the end of a field, which appendField leaves out.
func endOf(m *raft.Message, field uint64) []byte {
	switch field {
	case hasEntries:
		return m.Entries[len(m.Entries)-1].Data
	case hasData:
		return m.Data
	}
	return nil
}

// fieldsOf returns a bit for each field of m that is not zero.
func fieldsOf(m *raft.Message) (has uint64) {
	set := func(field uint64, present bool) {
		if present {
			has |= field
		}
	}
	set(hasRound, m.Round != 0)
	set(hasCommit, m.Commit != 0)
	set(hasMatch, m.Match != 0)
	set(isGranted, m.Granted)
	set(hasPrev, m.Prev != 0)
	set(hasPrevTerm, m.PrevTerm != 0)
	set(hasChain, m.Chain != 0)
	set(hasEntries, len(m.Entries) > 0)
	set(hasCut, m.Cut != raft.Cut{})
	set(hasRuns, len(m.Runs) > 0)
	set(hasAsked, m.Asked != 0)
	set(hasBranch, m.Fence.Branch != 0)
	set(hasForce, m.Force != 0)
	set(hasDoubt, m.Doubt != 0)
	set(isUnsure, m.Unsure)
	set(hasAgreed, len(m.Agreed) > 0)
	set(hasSnap, m.Snap != nil)
	set(hasChunk, m.Chunk != 0)
	set(hasSubject, m.Subject != 0)
	set(hasData, len(m.Data) > 0)
	set(isUnfit, m.Unfit)
	return has
}

func appendField(dst []byte, m *raft.Message, field uint64) []byte {
	switch field {
	case hasRound:
		return binary.AppendUvarint(dst, uint64(m.Round))
	case hasCommit:
		return binary.AppendUvarint(dst, uint64(m.Commit))
	case hasMatch:
		return binary.AppendUvarint(dst, uint64(m.Match))
	case hasPrev:
		return binary.AppendUvarint(dst, uint64(m.Prev))
	case hasPrevTerm:
		return binary.AppendUvarint(dst, uint64(m.PrevTerm))
	case hasChain:
		return binary.LittleEndian.AppendUint64(dst, m.Chain)
	case hasEntries:
		dst = binary.AppendUvarint(dst, uint64(len(m.Entries)))
		for i := range m.Entries {
			e := &m.Entries[i]
			if dst = appendEntryHead(dst, e); i < len(m.Entries)-1 {
				dst = append(dst, e.Data...)
			}
		}
		return dst
	case hasCut:
		return binary.LittleEndian.AppendUint64(binary.AppendUvarint(dst, uint64(m.Cut.Index)), m.Cut.State)
	case hasRuns:
		dst = binary.AppendUvarint(dst, uint64(len(m.Runs)))
		for _, r := range m.Runs {
			dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(r.Term)), uint64(r.First))
		}
		return dst
	case hasAsked:
		return binary.AppendUvarint(dst, m.Asked)
	case hasBranch:
		return binary.AppendUvarint(dst, uint64(m.Fence.Branch))
	case hasForce:
		return binary.AppendUvarint(dst, uint64(m.Force))
	case hasDoubt:
		return append(dst, byte(m.Doubt))
	case hasAgreed:
		dst = binary.AppendUvarint(dst, uint64(len(m.Agreed)))
		for _, a := range m.Agreed {
			dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(a.Replica)), a.Life)
		}
		return dst
	case hasSnap:
		return appendSnap(dst, m.Snap)
	case hasChunk:
		return binary.AppendUvarint(dst, uint64(m.Chunk))
	case hasSubject:
		return binary.AppendUvarint(dst, uint64(m.Subject))
	case hasData:
		return binary.AppendUvarint(dst, uint64(len(m.Data)))
	}
	return dst // isGranted, isUnsure: the bit is the value
}

func appendSnap(dst []byte, s *raft.SnapRef) []byte {
	for _, v := range [...]uint64{uint64(s.Index), uint64(s.Term), s.Bytes, uint64(s.Chunks)} {
		dst = binary.AppendUvarint(dst, v)
	}
	for _, v := range [...]uint64{s.Chain, s.Sum, s.State} {
		dst = binary.LittleEndian.AppendUint64(dst, v)
	}
	return appendBytes(dst, raft.AppendConfiguration(nil, s.Config))
}

func appendBytes(dst, p []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(p))), p...)
}

var errMessage = errors.New("not a Raft message")

// ParseMessage decodes a message that the node from has sent in the cluster repl. The data of entries and of a part of a
// snapshot alias b. It checks all lengths, and the checksum of each entry.
func ParseMessage(b []byte, from raft.NodeID, repl [20]byte) (m raft.Message, err error) {
	err = ParseMessageInto(&m, b, from, &repl)
	if err != nil {
		return raft.Message{}, err
	}
	return m, nil
}

// ParseMessageInto is ParseMessage for a message that is empty. It uses the capacity of m.Entries.
func ParseMessageInto(m *raft.Message, b []byte, from raft.NodeID, repl *[20]byte) error {
	if len(b) < 5 || b[0] == 0 || raft.MessageKind(b[0]) > raft.MsgLeaseResp {
		return errMessage
	}
	if [4]byte(b[1:]) != [4]byte(repl[:]) {
		return fmt.Errorf("a Raft message of the cluster %x..., not of %x", b[1:5], *repl)
	}
	r := reader{b: b[5:]}
	has := r.number()
	m.Kind, m.Node = raft.MessageKind(b[0]), from
	m.Fence = raft.Fence{Repl: *repl, Group: raft.Group(r.number32())}
	m.From, m.To, m.Life, m.Term = raft.ReplicaID(r.number()), raft.ReplicaID(r.number()), r.number(), raft.Term(r.number())
	if has >= fieldsEnd {
		return errMessage
	}
	for ; has != 0; has &= has - 1 {
		r.field(m, has&-has)
	}
	if r.bad || r.left() > 0 {
		return errMessage
	}
	return nil
}

// reader reads values one after the other. After a malformed value all others are zero, and bad is true.
type reader struct {
	b   []byte
	at  int // a position instead of a shorter b: storing a slice costs a write barrier while the garbage collector runs
	bad bool
}

func (r *reader) fail() { r.at, r.bad = len(r.b), true }

func (r *reader) left() int { return len(r.b) - r.at }

func (r *reader) take(n int) []byte {
	if n > r.left() {
		r.fail()
		return nil
	}
	r.at += n
	return r.b[r.at-n : r.at : r.at]
}

// number reads a number of variable length, in its shortest form.
func (r *reader) number() uint64 {
	if r.at < len(r.b) && r.b[r.at] < 0x80 {
		r.at++
		return uint64(r.b[r.at-1])
	}
	v, n := binary.Uvarint(r.b[r.at:])
	if n <= 0 || n != max(1, (bits.Len64(v)+6)/7) {
		r.fail()
		return 0
	}
	r.at += n
	return v
}

func (r *reader) number32() uint32 {
	v := r.number()
	if v > 1<<32-1 {
		r.fail()
	}
	return uint32(v)
}

// present reads the number of a field that is not zero.
func (r *reader) present() uint64 {
	v := r.number()
	if v == 0 {
		r.fail()
	}
	return v
}

func (r *reader) hash() uint64 {
	if p := r.take(8); p != nil {
		return binary.LittleEndian.Uint64(p)
	}
	return 0
}

func (r *reader) bytes() []byte {
	n := r.number()
	if n > uint64(r.left()) {
		r.fail()
		return nil
	}
	if n == 0 {
		return nil
	}
	return r.take(int(n))
}

// count reads the length of a list whose elements have at least size bytes each. So no list reserves much more memory
// than has arrived.
func (r *reader) count(size int) int {
	n := r.present()
	if n > uint64(r.left()/size) {
		r.fail()
		return 0
	}
	return int(n)
}

func (r *reader) field(m *raft.Message, field uint64) {
	switch field {
	case hasRound:
		m.Round = raft.Round(r.present())
	case hasCommit:
		m.Commit = raft.Index(r.present())
	case hasMatch:
		m.Match = raft.Index(r.present())
	case isGranted:
		m.Granted = true
	case hasPrev:
		m.Prev = raft.Index(r.present())
	case hasPrevTerm:
		m.PrevTerm = raft.Term(r.present())
	case hasChain:
		m.Chain = r.hash()
		r.bad = r.bad || m.Chain == 0
	case hasEntries:
		r.entries(m)
	case hasCut:
		m.Cut = raft.Cut{Index: raft.Index(r.number()), State: r.hash()}
		r.bad = r.bad || m.Cut == raft.Cut{}
	case hasRuns:
		m.Runs = make([]raft.Run, r.count(2))
		for i := range m.Runs {
			m.Runs[i] = raft.Run{Term: raft.Term(r.number()), First: raft.Index(r.number())}
		}
	case hasAsked:
		m.Asked = r.present()
	case hasBranch:
		m.Fence.Branch = r.number32()
		r.bad = r.bad || m.Fence.Branch == 0
	case hasForce:
		m.Force = raft.Term(r.present())
	case hasDoubt:
		v := r.present()
		m.Doubt = raft.DoubtKind(v)
		r.bad = r.bad || v > uint64(raft.Votes)
	case isUnsure:
		m.Unsure = true
	case hasAgreed:
		m.Agreed = make([]raft.Agreed, r.count(2))
		for i := range m.Agreed {
			m.Agreed[i] = raft.Agreed{Replica: raft.ReplicaID(r.number()), Life: r.number()}
		}
	case hasSnap:
		m.Snap = r.snap()
	case hasChunk:
		m.Chunk = r.number32()
		r.bad = r.bad || m.Chunk == 0
	case hasSubject:
		m.Subject = raft.ReplicaID(r.present())
	case hasData:
		m.Data = r.bytes()
		r.bad = r.bad || len(m.Data) == 0
	case isUnfit:
		m.Unfit = true
	}
}

// entries reads the entries that follow m.Prev. The message has Prev before them, so it is known already.
func (r *reader) entries(m *raft.Message) {
	const least = 1 + 1 + 4 + 1
	n := r.count(least)
	if uint64(m.Prev)+uint64(n) < uint64(m.Prev) {
		r.fail()
		return
	}
	m.Entries = slices.Grow(m.Entries, n)[:n]
	for i := range m.Entries {
		e := &m.Entries[i]
		e.Index, e.Term = m.Prev+1+raft.Index(i), raft.Term(r.number())
		head := r.take(5)
		if head == nil {
			return
		}
		e.Kind, e.Sum = raft.EntryKind(head[0]), binary.LittleEndian.Uint32(head[1:])
		e.Data = r.bytes()
		if e.Kind < raft.Command || e.Kind > raft.ConfigEntry || len(e.Data) > raft.MaxData || crc32.Checksum(e.Data, castagnoli) != e.Sum {
			r.fail()
			return
		}
	}
}

func (r *reader) snap() *raft.SnapRef {
	s := &raft.SnapRef{Index: raft.Index(r.number()), Term: raft.Term(r.number()), Bytes: r.number(), Chunks: r.number32()}
	s.Chain, s.Sum, s.State = r.hash(), r.hash(), r.hash()
	config, err := raft.ParseConfiguration(r.bytes())
	if err != nil {
		r.fail()
	}
	s.Config = config
	return s
}

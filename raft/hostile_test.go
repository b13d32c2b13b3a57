package raft

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// script turns bytes into inputs. Most numbers are small, so that they match the machine's state. Some are absurd.
type script struct {
	b []byte
	i int
}

func (s *script) byte() byte {
	if s.i >= len(s.b) {
		return 0
	}
	s.i++
	return s.b[s.i-1]
}

func (s *script) more() bool { return s.i < len(s.b) }

func (s *script) number() uint64 {
	switch b := s.byte(); {
	case b < 240:
		return uint64(b % 12)
	case b < 250:
		return uint64(b)<<16 + uint64(s.byte()%4)
	default:
		return ^uint64(0) - uint64(b%4)
	}
}

func (s *script) flag() bool { return s.byte()%2 == 1 }

func (s *script) config() Configuration {
	c := Configuration{Version: Index(s.number()), Highest: ReplicaID(s.number())}
	for range s.byte() % 4 {
		c.Members = append(c.Members, Member{ReplicaID(s.number()), nodeID(int(s.byte() % 4)), s.flag()})
	}
	return c
}

func (s *script) ref() *SnapRef {
	if s.flag() { // matching values: the term, the end of the log
		return nil
	}
	return &SnapRef{
		Index: Index(s.number()), Term: Term(s.number()), Chain: s.number(), Config: s.config(), Chunks: uint32(s.number()), State: s.number(),
	}
}

func (s *script) message(m *Machine) Message {
	msg := Message{
		Kind: MessageKind(s.byte() % (byte(messageKindsEnd) + 1)), Fence: testFence, From: ReplicaID(s.byte() % 5), To: m.self, Node: nodeID(int(s.byte() % 4)),
		Life: s.number(), Term: Term(s.number()), Round: Round(s.number()), Prev: Index(s.number()), PrevTerm: Term(s.number()), Commit: Index(s.number()),
		Match: Index(s.number()), Granted: s.flag(), Unsure: s.flag(), Unfit: s.flag(), Doubt: DoubtKind(s.byte() / 100), Force: Term(s.number()), Chunk: uint32(s.number()),
		Asked: s.number(), Subject: ReplicaID(s.number()), Cut: Cut{Index(s.number()), s.number()}, Snap: s.ref(),
	}
	if s.byte() < 30 {
		msg.To = ReplicaID(s.number())
	}
	if s.flag() { // matching values: the term, the end of the log
		msg.Term, msg.Prev, msg.PrevTerm, msg.Asked = m.term, m.log.last, m.log.lastTerm(), m.life
	}
	if s.flag() {
		msg.Chain, _ = m.log.chain(msg.Prev)
	}
	for i := range s.byte() % 4 {
		e := Entry{Index: msg.Prev + 1 + Index(i), Term: max(msg.PrevTerm, msg.Term), Kind: EntryKind(1 + s.byte()%2)}
		if s.byte() < 40 {
			c := s.config()
			c.Version = e.Index
			e.Kind, e.Data = ConfigEntry, AppendConfiguration(nil, c)
		}
		if s.byte() < 10 {
			e.Term, e.Index = Term(s.number()), Index(s.number())
		}
		msg.Entries = append(msg.Entries, e)
	}
	for range s.byte() % 4 {
		msg.Runs = append(msg.Runs, Run{Term(s.number()), Index(s.number())})
	}
	for range s.byte() % 3 {
		msg.Agreed = append(msg.Agreed, Agreed{ReplicaID(s.number()), s.number()})
	}
	return msg
}

func (s *script) input(m *Machine) Input {
	in := Input{Kind: InputKind(s.byte() % (byte(InDisk) + 2))}
	if s.flag() {
		in.Kind = InReceive
	}
	switch in.Kind {
	case InReceive:
		in.Receive = s.message(m)
	case InPropose:
		in.Propose = []Proposal{{ID: s.number(), Data: []byte("x")}}
	case InRead:
		in.Read = []Read{{ID: s.number()}}
	case InChange:
		in.Change = Change{s.number(), Index(s.number()), ChangeKind(s.byte() % 5), ReplicaID(s.number()), nodeID(int(s.byte() % 6))}
		if s.flag() {
			in.Change.Base = m.config().Version
		}
	case InTransfer:
		in.Transfer = Transfer{s.number(), ReplicaID(s.number())}
	case InSaved:
		in.Saved = m.disk.seq
		if s.flag() {
			in.Saved = Seq(s.number())
		}
	case InApplied:
		in.Applied = m.handed
		if s.flag() {
			in.Applied = Index(s.number())
		}
	case InLoaded:
		in.Loaded = Loaded{After: Index(s.number()), Chain: s.number(), Entries: s.message(m).Entries}
	case InSnap:
		in.Snap = SnapEvent{Kind: SnapEventKind(s.byte() % 8), Chunk: uint32(s.number()), Peer: ReplicaID(s.number())}
		if r := s.ref(); r != nil {
			in.Snap.Ref = *r
		} else if m.snap.incoming != nil {
			in.Snap.Ref = *m.snap.incoming
		} else if m.snap.file != nil {
			in.Snap.Ref = *m.snap.file
		}
	case InPeer:
		in.Peer = PeerEvent{PeerEventKind(s.byte() % 5), nodeID(int(s.byte() % 4))}
	case InDisk:
		in.Disk = DiskEvent(s.byte() % 7)
	}
	return in
}

// torment steps a machine with inputs made from b, and checks that its state stays consistent.
func torment(t *testing.T, b []byte) {
	s := &script{b: b}
	boot := Boot{Fence: testFence, Node: nodeID(0), Life: 2, Seed: 1}
	if s.byte() > 30 {
		boot.Self, boot.Floor = 1, Origin(1, nodeID(0), nodeID(1), nodeID(2))
	}
	boot.Doubt.Kind = DoubtKind(s.byte() / 100)
	m := New(Options{Lease: true, SnapshotBytes: 300, TailBytes: 1000, ReadsMax: 10, PostponedMax: 10, Whims: Whims(s.byte())}, boot)
	var out Output
	now := Time(0)
	term, commit, self := m.term, m.commit, m.self
	for s.more() {
		if s.byte() < 100 {
			now = out.Wake
			if now == Never {
				now = m.now
			}
		}
		in := s.input(m)
		m.Step(now, &in, &out)
		if m.self == self {
			assert.GreaterOrEqual(t, m.term, term)
			assert.GreaterOrEqual(t, m.commit, commit)
		}
		term, commit, self = m.term, m.commit, m.self
		assert.LessOrEqual(t, m.commit, m.log.last)
		assert.LessOrEqual(t, m.disk.durable, m.log.last)
		assert.LessOrEqual(t, len(m.reads.list), 11)
		assert.GreaterOrEqual(t, m.disk.tailBytes, 0)
		assert.Equal(t, len(m.log.ents)-m.log.head, int(m.log.last+1-m.log.first))
		if out.Save != nil && (out.Save.Hard.Last != m.log.last || out.Save.Hard.Term != m.term) {
			t.Fatalf("Hard %+v, the machine has %d in term %d", out.Save.Hard, m.log.last, m.term)
		}
		if t.Failed() {
			t.FailNow()
		}
	}
}

func TestNoInputMakesAMachinePanic(t *testing.T) { // raft:I21, raft:M4
	simtest.Slow(t)
	for seed := range uint64(400) {
		r := rand.New(rand.NewPCG(seed, 3))
		b := make([]byte, 4000)
		for i := range b {
			b[i] = byte(r.Uint32())
		}
		torment(t, b)
		if t.Failed() {
			t.Fatal("seed", seed)
		}
	}
}

func FuzzStep(f *testing.F) {
	f.Add([]byte("\xff\x00\x00 a few bytes to begin with"))
	f.Fuzz(torment)
}

func FuzzParseConfiguration(f *testing.F) {
	c := Origin(1, nodeID(0), nodeID(1)).Config
	f.Add(AppendConfiguration(nil, c))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := ParseConfiguration(b); err == nil {
			assert.Equal(t, b, AppendConfiguration(nil, c))
		}
	})
}

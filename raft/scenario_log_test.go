package raft

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// terms returns a list of repeated terms: terms(1, 3, 4, 2) is 1 1 1 4 4.
func terms(pairs ...int) (all []Term) {
	for i := 0; i < len(pairs); i += 2 {
		for range pairs[i+1] {
			all = append(all, Term(pairs[i]))
		}
	}
	return all
}

// refusals counts the refused Appends of each follower.
func refusals(w *world) map[ReplicaID]int {
	n := map[ReplicaID]int{}
	w.latency = func(from, to *node, m *Message) Time {
		if m.Kind == MsgAppendResp && !m.Granted {
			n[m.From]++
		}
		return Millisecond
	}
	return n
}

var logs = []scenario{
	{"raft:L1 figure 7: each log converges in one exchange", func(t *testing.T) {
		w := worldOf(t, patient, 7, 3,
			terms(1, 3, 4, 2, 5, 2, 6, 3),       // the leader of term 8
			terms(1, 3, 4, 2, 5, 2, 6, 2),       // (a)
			terms(1, 3, 4, 1),                   // (b)
			terms(1, 3, 4, 2, 5, 2, 6, 4),       // (c)
			terms(1, 3, 4, 2, 5, 2, 6, 3, 7, 2), // (d)
			terms(1, 3, 4, 4),                   // (e)
			terms(1, 3, 2, 3, 3, 5),             // (f)
		)
		n := refusals(w)
		l := w.elect(0)
		require.Equal(t, Term(8), l.m.term)
		w.run(20 * Millisecond)
		for _, f := range w.nodes[1:] {
			assert.LessOrEqual(t, n[f.m.self], 1, "n%d", f.i)
			assert.Equal(t, l.m.log.lastChain(), f.m.log.lastChain(), "n%d", f.i)
			assert.Equal(t, l.m.log.last, f.m.log.last)
		}
		w.level()
	}},
	{"raft:L2 figure 8: an entry of an earlier term is not committed by counting", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 5, term: 3, commit: 1, log: logOf(1, 2)})) // (c): the first server, back as leader of term 4, has the entry of term 2
		s.timeout()
		for _, id := range []ReplicaID{2, 3} {
			s.recv(Message{Kind: MsgPreVoteResp, From: id, Round: s.m.ballot.number, Granted: true})
		}
		for _, id := range []ReplicaID{2, 3} {
			s.recv(Message{Kind: MsgVoteResp, From: id, Granted: true})
		}
		require.Equal(t, Term(4), s.m.term)
		for _, id := range []ReplicaID{2, 3} {
			s.recv(Message{Kind: MsgAppendResp, From: id, Granted: true, Match: 2})
		}
		require.Equal(t, Index(1), s.m.commit, "a majority has entry 2 of term 2")
		for _, id := range []ReplicaID{2, 3} {
			s.recv(Message{Kind: MsgAppendResp, From: id, Granted: true, Match: 3})
		}
		require.Equal(t, Index(3), s.m.commit, "(e): with an entry of term 4 both are")
	}},
	{"raft:L3 a delayed Append truncates nothing", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 2, commit: 1, log: logOf(1, 1, 2, 2)}))
		s.recv(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1)), Entries: logOf(1, 1)[1:]})
		require.Nil(t, s.out.Save)
		require.Equal(t, Index(4), s.m.log.last)
		s.recv(Message{Kind: MsgAppend, Term: 1, From: 3, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1))})
		require.Equal(t, Index(4), s.m.log.last, "of an earlier term")
	}},
	{"raft:L4 below the commit index nothing is appended twice, and another term there is evidence", func(t *testing.T) {
		ents := logOf(1, 1, 2, 2)
		s := newSolo(t, diskWith(stored{voters: 3, term: 2, commit: 3, log: ents}))
		ack := one(t, s.recv(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(ents[:1]), Entries: ents[1:2]}), MsgAppendResp).Message
		require.True(t, ack.Granted)
		require.Equal(t, Index(3), ack.Match)
		ack = one(t, s.recv(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(ents[:1]), Entries: ents[1:]}), MsgAppendResp).Message
		require.Equal(t, Index(4), ack.Match)
		for _, prev := range []Index{2, 3} { // raft:J53
			c := newSolo(t, s.disk)
			c.step(Input{Kind: InReceive, Receive: c.fill(Message{Kind: MsgAppend, Term: 5, Prev: prev, PrevTerm: 3})})
			require.Equal(t, CommittedLost, c.out.Halt.Kind)
		}
	}},
	{"raft:L5 only entries that were compared are committed", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 2, log: logOf(1, 2, 2, 2)}))
		s.recv(Message{Kind: MsgAppend, Term: 3, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1)), Commit: 4})
		require.Equal(t, Index(1), s.m.commit)
		s.recv(Message{Kind: MsgHeartbeat, Commit: 4})
		require.Equal(t, Index(1), s.m.commit)
		s = newSolo(t, diskWith(stored{voters: 3, term: 2, commit: 1, log: logOf(1, 2, 2, 2)}))
		s.recv(Message{Kind: MsgAppend, Prev: 4, PrevTerm: 2, Chain: chainOf(logOf(1, 2, 2, 2)), Commit: 1})
		s.recv(Message{Kind: MsgHeartbeat, Term: 3, From: 3, Commit: 4})
		s.recv(Message{Kind: MsgReadIndexResp, From: 3, Granted: true, Commit: 4})
		require.Equal(t, Index(1), s.m.commit, "compared with the leader of another term")
	}},
	{"raft:L5 a candidate forgets what it has compared with the last leader", func(t *testing.T) {
		ents := logOf(1, 2, 2, 2)
		s := newSolo(t, diskWith(stored{voters: 3, term: 2, commit: 1, log: ents}))
		s.recv(Message{Kind: MsgAppend, Prev: 4, PrevTerm: 2, Chain: chainOf(ents), Commit: 1})
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})
		require.Equal(t, Candidate, s.m.role)
		s.recv(Message{Kind: MsgHeartbeat, From: 3, Commit: 4}) // another candidate has won the same term
		s.recv(Message{Kind: MsgReadIndexResp, From: 3, Granted: true, Commit: 4})
		require.Equal(t, ReplicaID(3), s.m.leader)
		require.Equal(t, Index(1), s.m.commit, "its entries 2 to 4 may differ from ours")
	}},
	{"raft:L5 a heartbeat commits only entries that its receiver has acknowledged", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		s.propose(1)
		s.ackAll(2)
		s.now = s.m.lead.nextBeat
		for _, o := range only(s.keep(Input{Kind: InWake}), MsgHeartbeat) {
			require.Equal(t, map[ReplicaID]Index{2: 2, 3: 0}[o.To], o.Message.Commit)
		}
	}},
	{"raft:L6 a tail of 100,000 entries in 50 terms is replaced in one exchange", func(t *testing.T) {
		simtest.Slow(t)
		tail := terms(1, 10)
		for i := range 100_000 {
			tail = append(tail, Term(2+2*(i/2000)))
		}
		w := worldOf(t, patient, 200, 0, append(terms(1, 10), 201), append(terms(1, 10), 201), tail)
		n := refusals(w)
		w.elect(0)
		w.run(20 * Millisecond)
		require.Equal(t, w.nodes[0].m.log.lastChain(), w.nodes[2].m.log.lastChain())
		require.LessOrEqual(t, n[3], 1)
	}},
	{"raft:L7 lost messages are repeated within a heartbeat", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 1})
		l := w.settled()
		w.run(60 * Millisecond)
		for i := range w.nodes {
			w.oneWay(l.i, i)
		}
		for i := range 5 {
			l.propose(fmt.Sprint("v", i))
		}
		w.run(5 * Millisecond)
		w.heal()
		w.run(110 * Millisecond)
		w.level()
		require.Len(t, l.state, 5)
	}},
	{"raft:L8 a peer that is dead for ever costs little memory", func(t *testing.T) {
		simtest.Slow(t)
		w := newWorld(t, plan{voters: 3, seed: 1, options: Options{CacheBytes: 10_000, SnapshotBytes: 20_000}})
		l := w.settled()
		dead := w.nodes[(l.i+1)%3]
		dead.crash(0)
		for i := range 3000 {
			l.propose(fmt.Sprint("value ", i))
			w.run(2 * Millisecond)
		}
		require.Less(t, l.m.log.bytes, 12_000)
		require.Less(t, footprint(l.m), 64<<10)
		require.Greater(t, l.m.snap.floor, Index(2000))
		w.run(1000 * Millisecond)
		require.LessOrEqual(t, footprint(l.m), 4<<10)
		dead.start()
		w.level()
	}},
	{"raft:L9 a follower with a slow disk delays nobody", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 1})
		l := w.settled()
		slow := w.nodes[(l.i+1)%3]
		slow.fsync = 100 * Millisecond
		for i := range 50 {
			at := w.now
			w.commit(fmt.Sprint("v", i))
			require.Less(t, w.now-at, 5*Millisecond)
		}
		w.run(1000 * Millisecond)
		require.Equal(t, l, w.leader())
		w.level()
	}},
	{"raft:L10 an entry that was truncated and written again is durable after the last write", func(t *testing.T) { // redisraft: ABA
		s := newSolo(t, diskWith(stored{voters: 3, term: 1, commit: 1, log: logOf(1)}))
		chain := chainOf(logOf(1))
		app := func(from ReplicaID, term Term, e Entry) Outgoing {
			s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, From: from, Term: term, Prev: 1, PrevTerm: 1, Chain: chain, Entries: []Entry{e}})})
			return one(t, s.out.Send, MsgAppendResp)
		}
		x, y := entry(2, 2), entry(2, 3)
		first := app(2, 2, x)
		second := app(3, 3, y)
		third := app(2, 4, x)
		require.Equal(t, []Seq{1, 2, 3}, []Seq{first.After, second.After, third.After})
		s.step(Input{Kind: InSaved, Saved: 1})
		require.Equal(t, Index(1), s.m.disk.durable, "the entry is written, but was truncated since")
		s.step(Input{Kind: InSaved, Saved: 2})
		require.Equal(t, Index(1), s.m.disk.durable)
		s.step(Input{Kind: InSaved, Saved: 3})
		require.Equal(t, Index(2), s.m.disk.durable)
	}},
	{"raft:L12 sizes: empty, the largest, one byte more", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
		s.lead()
		last := s.m.log.last
		big := make([]byte, MaxData+1)
		s.step(Input{Kind: InPropose, Propose: []Proposal{{ID: 1}, {ID: 2, Data: big}, {ID: 3, Data: []byte{}}}})
		require.Equal(t, last+2, s.m.log.last)
		require.Len(t, s.out.Done, 1)
		require.Equal(t, TooLarge, s.out.Done[0].Why)
		s.save()
		s.ackAll(2)
		s.step(Input{Kind: InPropose, Propose: []Proposal{{ID: 4, Data: big[:MaxData]}, {ID: 5}}})
		require.Equal(t, Busy, s.out.Done[0].Why, "a proposal longer than Options.TailBytes is accepted only alone")
		require.Equal(t, uint64(5), s.out.Done[0].ID)
		require.Equal(t, last+3, s.m.log.last)
		require.Len(t, one(t, s.out.Send, MsgAppend).Message.Entries, 1)
	}},
	{"raft:L13 equal index and term with different logs: both halt", func(t *testing.T) {
		mine, other := logOf(1, 2), logOf(1, 2)
		other[1].Data, other[1].Sum = []byte("x"), 1
		s := newSolo(t, diskWith(stored{voters: 3, term: 2, commit: 1, log: mine}))
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Prev: 2, PrevTerm: 2, Chain: chainOf(other), Entries: []Entry{entry(3, 2)}})})
		require.Equal(t, ChainDiffers, s.out.Halt.Kind)
		require.Empty(t, s.out.Save.Entries)
		said := one(t, s.out.Send, MsgEvidence).Message
		l := newSolo(t, diskWith(stored{voters: 3, term: 2, commit: 1, log: other}))
		l.recv(Message{Kind: MsgEvidence, Prev: said.Prev, PrevTerm: said.PrevTerm, Chain: chainOf(other)})
		require.NotEqual(t, Halted, l.m.role, "no contradiction, no halt")
		l.recv(Message{Kind: MsgEvidence, Prev: said.Prev, PrevTerm: said.PrevTerm, Chain: said.Chain})
		require.Equal(t, Halted, l.m.role)
	}},
	{"raft:D15 a replica without entries that it has acknowledged halts", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1, log: logOf(1, 1)}))
		s.recv(Message{Kind: MsgAppend, Prev: 2, PrevTerm: 1, Chain: s.m.log.lastChain(), Entries: []Entry{entry(3, 1)}})
		s.recv(Message{Kind: MsgHeartbeat, Commit: 3})
		require.Equal(t, Follower, s.m.role)
		s.disk = diskWith(stored{voters: 3, term: 1, log: logOf(1, 1)}) // an older state
		s.restart()
		s.recv(Message{Kind: MsgHeartbeat, Commit: 2})
		require.Equal(t, Follower, s.m.role)
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgHeartbeat, Commit: 3})})
		require.Equal(t, Forgotten, s.out.Halt.Kind)
	}},
	{"raft:D15 a peer that has restarted keeps up only after it has acknowledged entries again", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1, log: logOf(1, 1)}))
		s.lead()
		require.True(t, s.m.keepsUp(2))
		last := s.m.log.last
		s.recv(Message{Kind: MsgAppendResp, Life: 2, Round: s.m.lead.round, Prev: last, Match: 1, Runs: []Run{{1, 1}}})
		require.False(t, s.m.keepsUp(2), "it will halt at the next heartbeat, so no other voter may be removed")
		s.recv(Message{Kind: MsgAppendResp, Life: 3, Round: s.m.lead.round, Granted: true, Match: last})
		require.True(t, s.m.keepsUp(2))
	}},
	{"raft:J13 applying an entry proposes nothing", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 1})
		l := w.settled()
		last := l.m.log.last
		w.commit("v")
		w.run(500 * Millisecond)
		require.Equal(t, last+1, l.m.log.last)
	}},
	{"raft:J14 acknowledged writes survive five leaders", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 1})
		var want []string
		for i := range 5 {
			for k := range 10 {
				v := fmt.Sprint("v", i, "/", k)
				w.commit(v)
				want = append(want, v)
			}
			l := w.leader()
			l.crash(0)
			w.run(800 * Millisecond)
			l.start()
		}
		w.settled()
		w.level()
		require.Equal(t, want, w.leader().state)
	}},
	{"raft:J51 a truncation below, at and above the cached entries", func(t *testing.T) {
		for at := Index(1); at <= 6; at++ {
			s := newSolo(t, diskWith(stored{voters: 3, term: 2, log: logOf(1, 2, 2)}))
			ents := append(logOf(1, 2, 2), entry(4, 2), entry(5, 2), entry(6, 2)) // 1 to 3 on disk only
			s.recv(Message{Kind: MsgAppend, Prev: 3, PrevTerm: 2, Chain: chainOf(ents[:3]), Entries: ents[3:]})
			next := append(append([]Entry{}, ents[:at]...), Entry{Index: at + 1, Term: 3, Kind: Noop})
			s.recv(Message{Kind: MsgAppend, Term: 3, From: 3, Prev: at, PrevTerm: ents[at-1].Term, Chain: chainOf(ents[:at]), Entries: next[at:]})
			require.Equal(t, chainOf(next), s.m.log.lastChain(), "cut at %d", at)
			require.Equal(t, chainOf(next), chainOf(s.disk.entries))
			require.Equal(t, at+1, s.m.disk.durable)
		}
	}},
}

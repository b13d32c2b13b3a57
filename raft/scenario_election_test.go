package raft

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// TestScenario runs the scenarios. README.md explains their ids.
func TestScenario(t *testing.T) {
	for _, part := range [][]scenario{elections, partitions, logs, reads, snapshotting, membership, handOvers, doubts} {
		for _, s := range part {
			t.Run(s.id, s.run)
		}
	}
}

// TestFaultsOfOtherSystemsAreNotOurs maps faults of other Raft implementations to the scenarios that would show them
// here.
func TestFaultsOfOtherSystemsAreNotOurs(t *testing.T) {
	for fault, id := range map[string]string{
		"etcd-io raft: a request for a vote leaves before it is durable":         "raft:E16 a vote request leaves after everything it claims is durable",
		"etcd-io raft: the same, and a later life receives the vote":             "raft:E16 a candidacy that was lost in a crash elects nobody",
		"etcd-io raft: a lease is used after a transfer of the leadership":       "raft:R4 the lease ends in the Step that sends TimeoutNow",
		"etcd-io raft: a lease begins later than the heartbeat that confirms it": "raft:R5 two leaders never have a lease at once",
		"hashicorp raft: a late answer confirms a read":                          "raft:R3 a late answer to an earlier round confirms nothing",
		"hashicorp raft: term and vote are two writes":                           "raft:E6 term and vote are one Save",
		"hashicorp raft: a repeated vote request is granted without a check":     "raft:E6 a repeated request is checked for an up-to-date log",
		"hashicorp raft: TimeoutNow from anybody":                                "raft:T2 TimeoutNow is accepted only from the leader of the term",
		"redisraft: asynchronous appends, ABA":                                   "raft:L10 an entry that was truncated and written again is durable after the last write",
		"redisraft: a change before an entry of the term is committed":           "raft:C1 no change before an entry of the leader's term is committed",
		"redisraft: reads before the first commit of a term":                     "raft:R1 a new leader waits for its first commit",
		"duva in Rust: a new leader commits its whole log":                       "raft:L2 figure 8: an entry of an earlier term is not committed by counting",
		"duva in Rust: the failure detector shrinks the quorum":                  "raft:C9 a member that cannot be reached still counts",
		"duva in Rust: an entry of another term is skipped, not replaced":        "raft:L1 figure 7: each log converges in one exchange",
		"duva in Rust: a refused request resets the timer":                       "raft:E12 only a granted vote resets the timeout",
	} {
		found := false
		for _, part := range [][]scenario{elections, partitions, logs, reads, snapshotting, membership, handOvers, doubts} {
			for _, s := range part {
				if s.id == id {
					found = true
					t.Run(fault, s.run)
				}
			}
		}
		require.True(t, found, id)
	}
}

type scenario struct {
	id  string
	run func(*testing.T)
}

var elections = []scenario{
	{"raft:E1 three fresh nodes elect one leader", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 1})
		l := w.settled()
		require.LessOrEqual(t, l.m.term, Term(2))
		w.run(100 * Millisecond)
		for _, n := range w.nodes {
			require.Equal(t, l.m.self, n.m.leader)
		}
	}},
	{"raft:E2 a split vote gives no leader in its term, and a leader soon after", func(t *testing.T) {
		w := newWorld(t, plan{voters: 4, seed: 5})
		w.latency = func(from, to *node, m *Message) Time { // nodes 0 and 1 are close to each other, and so are 2 and 3
			if from.i/2 != to.i/2 && m.Term < 2 {
				return 5 * Millisecond
			}
			return Millisecond
		}
		w.run(160 * Millisecond)
		for _, i := range []int{0, 3} {
			w.nodes[i].m.preVote0(w.nodes[i])
		}
		w.run(20 * Millisecond)
		require.Nil(t, w.leader())
		require.Equal(t, Term(1), w.nodes[0].m.term)
		w.settled()
		require.NotContains(t, w.leaders, Term(1))
	}},
	{"raft:E3 a leader in a minority is replaced, and so is its tail", func(t *testing.T) {
		w := newWorld(t, plan{voters: 5, seed: 3})
		l := w.settled()
		w.commit("before")
		for i := range w.nodes {
			if i != l.i && i != (l.i+1)%5 {
				w.cut(i, l.i)
				w.cut(i, (l.i+1)%5)
			}
		}
		lost := l.propose("lost")
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
		w.commit("after")
		w.heal()
		w.level()
		require.NotEqual(t, Leader, l.m.role)
		o := w.wait(lost)
		require.NotEqual(t, Committed, o.Result)
		require.NotContains(t, l.state, "lost")
	}},
	{"raft:E4 a vote that was lost before it was durable may be given again", func(t *testing.T) { voteAcrossCrash(t, false) }},
	{"raft:E5 a durable vote binds after a crash", func(t *testing.T) { voteAcrossCrash(t, true) }},
	{"raft:E6 a repeated request is checked for an up-to-date log", func(t *testing.T) { // hashicorp/raft: the duplicate-vote branch
		s := newSolo(t, diskWith(stored{voters: 3, term: 6, vote: 2, log: logOf(1, 6)}))
		require.False(t, one(t, s.recv(Message{Kind: MsgVote, Prev: 1, PrevTerm: 1}), MsgVoteResp).Message.Granted)
		require.True(t, one(t, s.recv(Message{Kind: MsgVote, Prev: 2, PrevTerm: 6}), MsgVoteResp).Message.Granted)
	}},
	{"raft:E6 term and vote are one Save", func(t *testing.T) { // hashicorp/raft writes them one after the other
		s := newSolo(t, diskWith(stored{voters: 3, term: 6, vote: 3, log: logOf(1, 6)}))
		out := s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgVote, Term: 7, Prev: 2, PrevTerm: 6})})
		require.Equal(t, Hard{Term: 7, Vote: 2, Last: 2, Chain: chainOf(logOf(1, 6))}, out.Save.Hard)
		require.Equal(t, out.Save.Seq, one(t, out.Send, MsgVoteResp).After)
	}},
	{"raft:E7 a candidate with an old log gets no vote", func(t *testing.T) {
		for _, tt := range []struct {
			last Index
			term Term
			want bool
		}{{2, 3, true}, {3, 3, true}, {1, 3, false}, {9, 2, false}, {1, 4, true}} {
			s := newSolo(t, diskWith(stored{voters: 3, term: 3, log: logOf(1, 3)}))
			assert.Equal(t, tt.want, one(t, s.recv(Message{Kind: MsgPreVote, Prev: tt.last, PrevTerm: tt.term}), MsgPreVoteResp).Message.Granted, "%+v", tt)
			assert.Equal(t, tt.want, one(t, s.recv(Message{Kind: MsgVote, Term: 4, Prev: tt.last, PrevTerm: tt.term}), MsgVoteResp).Message.Granted, "%+v", tt)
		}
	}},
	{"raft:E8 answers to earlier candidacies do not count", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 5, term: 1}))
		s.timeout()
		first := s.m.ballot.number
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, From: 2, Round: first, Granted: true})
		s.recv(Message{Kind: MsgPreVoteResp, From: 3, Round: s.m.ballot.number, Granted: true, Asked: 77}) // of another life
		s.recv(Message{Kind: MsgPreVoteResp, From: 3, Round: s.m.ballot.number, Granted: true})
		s.recv(Message{Kind: MsgPreVoteResp, From: 3, Round: s.m.ballot.number, Granted: true}) // twice is once
		require.Equal(t, PreVoting, s.m.role)
		s.recv(Message{Kind: MsgPreVoteResp, From: 4, Round: s.m.ballot.number, Granted: true})
		require.Equal(t, Candidate, s.m.role)
		s.recv(Message{Kind: MsgVoteResp, From: 2, Granted: true, Term: 1})
		s.recv(Message{Kind: MsgVoteResp, From: 3, Granted: true})
		s.recv(Message{Kind: MsgVoteResp, From: 3, Granted: true})
		require.Equal(t, Candidate, s.m.role)
		s.recv(Message{Kind: MsgVoteResp, From: 5, Granted: true})
		require.Equal(t, Leader, s.m.role)
	}},
	{"raft:E9 a group of one leads at once, its term durable first", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 1, term: 4}))
		out := s.step(Input{Kind: InWake})
		require.Equal(t, Term(5), out.Save.Hard.Term)
		require.Equal(t, Candidate, s.m.role)
		s.save()
		require.Equal(t, Leader, s.m.role)
		s.save()
		require.True(t, s.m.settled())
	}},
	{"raft:E10 a candidate follows the leader of its term", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 1, log: logOf(1)}))
		s.timeout()
		s.recv(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})
		require.Equal(t, Candidate, s.m.role)
		s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1)), Commit: 1})})
		require.Equal(t, Follower, s.m.role)
		require.Equal(t, Span{0, 1}, s.out.Apply)
	}},
	{"raft:E11 a leader that meets another of its term halts", func(t *testing.T) {
		for _, kind := range []MessageKind{MsgAppend, MsgHeartbeat} {
			s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
			s.lead()
			out := s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: kind})})
			require.NotNil(t, out.Halt)
			require.Equal(t, TwoLeaders, out.Halt.Kind)
			require.Equal(t, Votes, out.Save.Doubt.Kind)
		}
	}},
	{"raft:E12 only a granted vote resets the timeout", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 3, term: 3, log: logOf(1, 3)}))
		at := s.m.electionAt
		s.recv(Message{Kind: MsgVote, Term: 9, Prev: 1, PrevTerm: 1})
		require.Equal(t, Term(9), s.m.term)
		require.Equal(t, at, s.m.electionAt)
		s.recv(Message{Kind: MsgVote, Term: 9, Prev: 2, PrevTerm: 3})
		require.Greater(t, s.m.electionAt, s.now)
	}},
	{"raft:E13 a node that returns with a higher term causes one election at most", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 4})
		l := w.settled()
		w.commit("v")
		back := w.nodes[(l.i+1)%3]
		w.isolate(back.i)
		w.run(3000 * Millisecond)
		require.Equal(t, l.m.term, back.m.term, "pre-votes raise no term")
		back.m.term += 5 // pretend that it had started elections
		back.disk.hard.Term += 5
		w.heal()
		w.run(1500 * Millisecond)
		w.commit("w")
		require.LessOrEqual(t, w.leader().m.term, back.m.term+1)
	}},
	{"raft:E14 a voter that does not know of its promotion votes when asked", func(t *testing.T) {
		disk := diskWith(stored{voters: 3, term: 1})
		disk.floor.Config.Members[0].Voter = false
		s := newSolo(t, disk)
		require.True(t, one(t, s.recv(Message{Kind: MsgVote, Term: 2}), MsgVoteResp).Message.Granted)
		require.Empty(t, s.timeout(), "but does not campaign")
	}},
	{"raft:E18 replicas elect a leader although a sync takes longer than the election timeout", func(t *testing.T) {
		for _, fsync := range [][]Time{{160, 160, 160}, {800, 800, 800}, {1, 800, 800}, {1, 1, 500, 500, 500}} {
			for seed := range uint64(8) {
				w := newWorld(t, plan{voters: len(fsync), seed: seed})
				for i, n := range w.nodes {
					n.fsync = fsync[i] * Millisecond
				}
				w.until(fmt.Sprint("a leader with syncs of ", fsync, " ms, seed ", seed), func() bool { l := w.leader(); return l != nil && l.m.settled() })
			}
		}
	}},
	{"raft:E17 the only voter leads the first term in spite of a slow disk", func(t *testing.T) {
		s := newSolo(t, diskWith(stored{voters: 1}))
		for range 5 {
			s.step(Input{Kind: InWake})
			s.now += 1000 * Millisecond
		}
		s.save()
		require.Equal(t, Leader, s.m.role)
		require.Equal(t, Term(1), s.m.term)
	}},
	{"raft:E16 a vote request leaves after everything it claims is durable", func(t *testing.T) { // etcd-io/raft with AsyncStorageWrites
		for _, forced := range []bool{false, true} {
			s := newSolo(t, diskWith(stored{voters: 3, term: 1, log: logOf(1)}))
			s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgAppend, Prev: 1, PrevTerm: 1, Chain: chainOf(logOf(1)), Entries: logOf(1, 1)[1:]})})
			if forced {
				s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgTimeoutNow})})
			} else {
				s.now = s.m.electionAt
				s.step(Input{Kind: InWake})
				s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgPreVoteResp, Round: s.m.ballot.number, Granted: true})})
			}
			votes := only(s.out.Send, MsgVote)
			require.Len(t, votes, 2)
			require.Equal(t, Index(2), votes[0].Message.Prev)
			require.Equal(t, s.out.Save.Seq, votes[0].After)
			require.Equal(t, Hard{Term: 2, Vote: 1, Last: 2, Chain: chainOf(logOf(1, 1))}, s.out.Save.Hard)
		}
	}},
	{"raft:E16 a candidacy that was lost in a crash elects nobody", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 1, options: patient})
		n := w.nodes[0]
		n.fsync = Never
		w.campaign(0)
		w.run(20 * Millisecond)
		require.Equal(t, Candidate, n.m.role)
		n.crash(0)
		require.Empty(t, w.votes, "nobody was asked")
		n.start()
		n.fsync = Millisecond
		w.now += 1000 * Millisecond
		w.elect(1)
	}},
}

// preVote0 makes a machine ask for pre-votes now.
func (m *Machine) preVote0(n *node) {
	m.electionAt = n.clock()
	n.step(Input{Kind: InWake})
}

func voteAcrossCrash(t *testing.T, durable bool) {
	s := newSolo(t, diskWith(stored{voters: 3, term: 1}))
	out := s.step(Input{Kind: InReceive, Receive: s.fill(Message{Kind: MsgVote, From: 2, Term: 5})})
	grant := one(t, out.Send, MsgVoteResp)
	require.True(t, grant.Message.Granted)
	require.Equal(t, out.Save.Seq, grant.After, "the grant waits")
	if durable {
		s.disk.apply(out.Save.Clone())
	}
	s.restart()
	require.Equal(t, !durable, one(t, s.recv(Message{Kind: MsgVote, From: 3, Term: 5}), MsgVoteResp).Message.Granted)
}

var partitions = []scenario{
	{"raft:N1 half-connected followers disturb nobody", func(t *testing.T) { // Cloudflare, 2 November 2020
		w := newWorld(t, plan{voters: 5, seed: 2})
		l := w.lead(2)
		w.cut(3, 0)
		w.cut(3, 2)
		w.cut(3, 4)
		w.cut(4, 0)
		w.cut(4, 1)
		w.cut(4, 3)
		term := l.m.term
		for range 20 {
			w.run(200 * Millisecond)
			w.commit("v" + string(rune('a'+w.nextID%26)) + string(rune('a'+w.nextID/26)))
		}
		require.LessOrEqual(t, w.leader().m.term, term+1)
	}},
	{"raft:N3 a leader that receives nothing resigns in time", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		for i := range w.nodes {
			w.oneWay(i, l.i)
		}
		w.run(360 * Millisecond)
		require.NotEqual(t, Leader, l.m.role)
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
	}},
	{"raft:N4 a leader whose messages are lost is replaced", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		l := w.settled()
		for i := range w.nodes {
			w.oneWay(l.i, i)
		}
		w.until("another leader", func() bool { n := w.leader(); return n != nil && n != l && n.m.settled() })
		w.run(50 * Millisecond)
		require.NotEqual(t, Leader, l.m.role)
	}},
	{"raft:N5 a follower cut off from the leader only disturbs nobody", func(t *testing.T) {
		w := newWorld(t, plan{voters: 5, seed: 2})
		l := w.settled()
		term := l.m.term
		w.cut(l.i, (l.i+1)%5)
		w.run(5000 * Millisecond)
		require.Equal(t, term, l.m.term)
		require.Equal(t, Leader, l.m.role)
		w.heal()
		w.commit("v")
		w.level()
	}},
	{"raft:N6 a chain of three is stable under any leader", func(t *testing.T) {
		for lead := range 3 {
			w := newWorld(t, plan{voters: 3, seed: 2})
			w.lead(lead)
			w.cut(0, 2)
			w.run(500 * Millisecond)
			term := w.settled().m.term
			w.run(5000 * Millisecond)
			require.Equal(t, term, w.leader().m.term, "led by %d", lead)
		}
	}},
	{"raft:N7 the only node that reaches all others leads", func(t *testing.T) {
		w := newWorld(t, plan{voters: 5, seed: 2})
		w.settled()
		w.commit("v")
		w.level()
		for a := range 5 {
			for b := range a {
				if b != 0 {
					w.cut(a, b)
				}
			}
		}
		w.until("0 leads", func() bool { return w.nodes[0].m.settled() })
	}},
	{"raft:N11 the long messages of a leader are lost", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 1})
		l := w.settled()
		w.latency = func(from, _ *node, m *Message) Time {
			if from == l && len(m.Entries) > 0 {
				return Never
			}
			return Millisecond
		}
		l.propose("w")
		w.until("another replica leads", func() bool { return w.leader() != nil && w.leader() != l })
		w.commit("x")
	}},
	{"raft:N10 nodes are cut off one after the other", func(t *testing.T) {
		w := newWorld(t, plan{voters: 5, seed: 2})
		for i := range 40 {
			w.isolate(int(w.rng.Uint64N(5)))
			w.run(100 * Millisecond)
			if i%2 == 1 {
				w.heal()
			}
			for _, n := range w.nodes {
				n.propose(fmt.Sprint("v", i, "/", n.i))
			}
			w.run(100 * Millisecond)
		}
		w.heal()
		w.run(1500 * Millisecond)
		w.commit("end")
		w.level()
	}},
	{"raft:K2 clocks whose speeds differ by 10 % cause no elections", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		w.nodes[0].rate, w.nodes[1].rate = 900, 1100
		w.settled()
		w.run(500 * Millisecond)
		term := w.settled().m.term
		for i := range 50 {
			w.commit(fmt.Sprint("v", i))
			w.run(100 * Millisecond)
		}
		require.Equal(t, term, w.leader().m.term)
	}},
	{"raft:M2 repeating every message a minute later has no effect", func(t *testing.T) {
		simtest.Slow(t)
		w := newWorld(t, plan{voters: 3, spares: 1, seed: 2, options: Options{SnapshotBytes: 500}})
		type late struct {
			to *node
			m  Message
		}
		var all []late
		w.latency = func(_, to *node, m *Message) Time {
			all = append(all, late{to, m.Clone()})
			return Millisecond
		}
		for i := range 30 {
			l := w.settled()
			l.propose(fmt.Sprint("v", i))
			l.read()
			switch i {
			case 5:
				l.transfer(0)
			case 10:
				l.crash(0)
				w.at(900*Millisecond, l.start)
			case 20:
				w.wait(l.change(Change{Kind: AddLearner, Node: nodeID(3)}))
			}
			w.run(100 * Millisecond)
		}
		w.level()
		w.run(60_000 * Millisecond)
		l, term, state := w.settled(), w.settled().m.term, w.settled().state
		for _, x := range all {
			if x.to.up {
				x.to.step(Input{Kind: InReceive, Receive: x.m.Clone()})
			}
		}
		w.latency = func(_, _ *node, _ *Message) Time { return Millisecond }
		w.run(1000 * Millisecond)
		w.level()
		require.Equal(t, l, w.leader())
		require.Equal(t, term, l.m.term)
		require.Equal(t, state, l.state)
	}},
	{"raft:K5 all timeouts end at one instant, in every order", func(t *testing.T) {
		for order := range 6 {
			cfg := Options{ElectionMin: 200 * Millisecond, ElectionMax: 200 * Millisecond}
			w := newWorld(t, plan{voters: 3, seed: 2, options: cfg})
			w.run(199 * Millisecond)
			w.now += Millisecond
			first, second := order/2, (order/2+1+order%2)%3
			for _, i := range []int{first, second, 3 - first - second} {
				w.nodes[i].step(Input{Kind: InWake})
			}
			w.cfg.ElectionMax = 300 * Millisecond
			for _, n := range w.nodes {
				n.m.cfg.ElectionMax = 300 * Millisecond // random from here on
			}
			w.settled()
			w.commit("v")
		}
	}},
	{"raft:J21 after healing every node names the leader within two heartbeats", func(t *testing.T) {
		w := newWorld(t, plan{voters: 5, seed: 2})
		l := w.settled()
		w.isolate((l.i + 1) % 5)
		w.run(3000 * Millisecond)
		w.heal()
		w.run(101 * Millisecond)
		for _, n := range w.nodes {
			require.Equal(t, w.leader().m.self, n.m.leader)
		}
	}},
	{"raft:N8 where only a stale node reaches a majority there is no leader, and nothing is lost", func(t *testing.T) {
		w := newWorld(t, plan{voters: 5, seed: 2})
		l := w.lead(1)
		w.isolate(0)
		w.commit("v")
		w.run(200 * Millisecond)
		w.heal()
		for a := 1; a < 5; a++ {
			for b := 1; b < a; b++ {
				w.cut(a, b)
			}
		}
		w.cut(0, l.i) // or it would be brought up to date
		w.run(3000 * Millisecond)
		require.Nil(t, w.leader(), "Omni-Paxos would have one; the package's doc says that this does not")
		w.heal()
		w.commit("w")
		w.level()
	}},
	{"raft:N9 a flapping link changes leaders rarely", func(t *testing.T) {
		w := newWorld(t, plan{voters: 3, seed: 2})
		first := w.settled()
		for range 100 {
			w.cut(first.i, (first.i+1)%3)
			w.run(150 * Millisecond)
			w.heal()
			w.run(150 * Millisecond)
		}
		w.commit("v")
		require.LessOrEqual(t, len(w.leaders), 100)
	}},
}

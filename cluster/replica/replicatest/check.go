package replicatest

import (
	"encoding/binary"
	"fmt"
	"slices"

	"duva/cluster/internal/sliceutil"
	"duva/persist"
	"duva/raft"
)

// Stepped implements replica.Watch. It checks the invariants of one replica after each step.
func (n *node) Stepped(id raft.Group, m *raft.Machine, in *raft.Input, out *raft.Output) {
	n.w.Tally.Steps++
	n.turn(actorOf{id, false})
	r := n.ghosts[id]
	before := r.view
	r.m, r.view = m, out.View
	v := &r.view
	if n.w.dark {
		if out.Save != nil {
			r.save(out.Save, before)
		}
		return
	}
	if v.Held || v.Role == raft.Halted && v.Doubt != raft.Votes {
		r.fail("cluster:I21: sets its state aside, although the group has lost nothing: %+v", *v)
	}
	if out.Halt != nil {
		n.say("g%d HALTS: %v %+v", id, out.Halt.Kind, *out.Halt)
		n.w.sometimes("replica halted")
		if !n.weather.rotten || out.Halt.Kind != raft.Damaged {
			r.fail("halts: %v %+v", out.Halt.Kind, *out.Halt)
		}
	}
	if out.Save != nil {
		r.save(out.Save, before)
	}
	r.checkView(&before, v, out.Apply)
	if v.Role == raft.Leader && (before.Role != raft.Leader || before.Term != v.Term) {
		r.leads(v)
	}
	if v.Commit > before.Commit || out.Save != nil && out.Save.Reset != nil {
		r.commits(m, v)
	}
	n.watchFor(id, &before, v, out)
	if in.Kind == raft.InReceive {
		r.checkSender(m, in, &before, v)
	}
	r.checkStep(in, out, &before, v)
	if n.w.timeline.on && (v.Role != before.Role || v.Term != before.Term || v.Self != before.Self) {
		n.say("g%d %v %x in term %d, last %d commit %d", id, v.Role, v.Self, v.Term, v.Last, v.Commit)
	}
}

// checkView checks raft:I6 and raft:I7 within one life of the replica.
func (r *replicaGhost) checkView(before, v *raft.View, apply raft.Span) {
	switch {
	case apply.To > v.Durable && v.Role != raft.Leader:
		r.fail("raft:I6: a %v applies entry %d, but only %d is durable", v.Role, apply.To, v.Durable)
	case v.Applied > v.Commit || v.Commit > v.Last:
		r.fail("raft:I6: applied %d, commit %d, last %d, durable %d", v.Applied, v.Commit, v.Last, v.Durable)
	case r.n.states[r.g.id] != nil && v.Applied > r.n.states[r.g.id].at:
		r.fail("raft:I6: applied %d, the state is at %d", v.Applied, r.n.states[r.g.id].at)
	case v.Self == before.Self && (v.Commit < before.Commit || v.Term < before.Term):
		r.fail("raft:I6, raft:I7: commit %d after %d, term %d after %d", v.Commit, before.Commit, v.Term, before.Term)
	case v.Self != 0 && v.Last != r.last() && v.Role != raft.Halted && !r.n.weather.rotten:
		r.fail("last %d, but its Saves end at %d", v.Last, r.last())
	}
}

// save repeats a Save on the ghost's copy of the log, and checks raft:I2, raft:I3 and raft:I11.
func (r *replicaGhost) save(s *raft.Save, before raft.View) {
	if s.Drop {
		r.logGhost = logGhost{log: r.log[:0]}
		r.n.w.sometimes("replica dropped")
		return
	}
	if s.Reset != nil {
		p := s.Reset
		r.logGhost = logGhost{self: p.Self, floor: p.Index, chain: p.Chain, log: r.log[:0], config: p.Config.Version}
		r.n.w.sometimes("log begun anew")
	}
	if s.Truncate != nil {
		r.truncate(*s.Truncate)
	}
	if s.Truncate != nil && before.Role == raft.Leader && r.view.Role == raft.Leader && before.Term == r.view.Term {
		r.fail("raft:I2: a leader of term %d truncates its log to %d", before.Term, *s.Truncate)
	}
	for i := range s.Entries {
		r.append(&s.Entries[i])
	}
	if chain, _ := r.chainAt(r.last()); s.Hard.Last != r.last() || s.Hard.Chain != chain {
		r.fail("raft:I3: its Hard is %+v, but its entries end at %d with hash %x", s.Hard, r.last(), chain)
	}
	r.ends[s.Seq] = r.last()
	if s.Snap != nil {
		r.n.w.sometimes("floor moved")
	}
}

func (r *replicaGhost) truncate(to raft.Index) {
	if to < r.floor || to > r.last() {
		r.fail("truncates to %d a log from %d to %d", to, r.floor, r.last())
		return
	}
	if p, ok := r.at(to + 1); ok && to < r.g.known() && r.g.committed[to].chain == p.chain {
		r.fail("raft:I5: truncates to %d, but %d was committed in term %d", to, to+1, p.term)
	}
	r.log = r.log[:to-r.floor]
	r.config = min(r.config, to) // a lower bound suffices: only a leader's new configurations are compared with it
	r.n.w.sometimes("log truncated")
}

func (r *replicaGhost) append(e *raft.Entry) {
	chain, _ := r.chainAt(r.last())
	chain = raft.NextChain(chain, e)
	if e.Index != r.last()+1 {
		r.fail("raft:I3: appends %d after %d", e.Index, r.last())
	}
	r.log = append(r.log, place{e.Term, chain, len(e.Data)})
	key := placeKey{e.Index, e.Term}
	if old, ok := r.g.chains[key]; ok && old != chain {
		r.fail("raft:I3: its log differs from another one up to entry %d of term %d", e.Index, e.Term)
	} else if !ok {
		r.g.chains[key] = chain
	}
	if e.Kind == raft.ConfigEntry {
		r.appendConfig(e)
	}
}

// appendConfig checks raft:I11 when a leader appends a configuration.
func (r *replicaGhost) appendConfig(e *raft.Entry) {
	next, err := raft.ParseConfiguration(e.Data)
	if err != nil {
		r.fail("raft:I11: configuration %d: %v", e.Index, err)
		return
	}
	if v := &r.view; v.Role == raft.Leader && e.Term == v.Term {
		if r.config > v.Commit {
			r.fail("raft:I11: appends configuration %d, while %d is not committed (the commit index is %d)", e.Index, r.config, v.Commit)
		}
		if p, ok := r.at(v.Commit); ok && p.term != v.Term {
			r.fail("raft:I11: appends configuration %d before an entry of term %d is committed", e.Index, v.Term)
		}
		if old, ok := r.g.configs[placeKey{r.config, r.termAt(r.config)}]; ok && votersApart(old, next) > 1 {
			r.fail("raft:I11: configuration %d differs from %d in more than one voter", e.Index, r.config)
		}
		r.n.w.sometimes("membership changed")
	}
	r.g.configs[placeKey{e.Index, e.Term}] = next
	r.config = e.Index
}

// termAt returns the term of entry i in the replica's history, or 0 if there is no such entry.
func (r *replicaGhost) termAt(i raft.Index) raft.Term {
	if i > 0 && i <= min(r.floor, r.g.known()) {
		return r.g.committed[i-1].term
	}
	p, _ := r.at(i)
	return p.term
}

// votersApart counts the voters that only one of two configurations has.
func votersApart(a, b raft.Configuration) int { return votersOnlyIn(a, b) + votersOnlyIn(b, a) }

// votersOnlyIn counts the voters of a that do not vote in b.
func votersOnlyIn(a, b raft.Configuration) int {
	return sliceutil.Count(a.Members, func(m raft.Member) bool {
		sameVoter := func(o raft.Member) bool { return o.Voter && o.Replica == m.Replica }
		return m.Voter && !slices.ContainsFunc(b.Members, sameVoter)
	})
}

// leads checks raft:I1 and raft:I4 when a replica becomes leader.
func (r *replicaGhost) leads(v *raft.View) {
	g := r.g
	who := fmt.Sprintf("replica %x on n%d, life %d", v.Self, r.n.i, r.n.lives)
	if old, ok := g.leaders[v.Term]; ok {
		r.fail("raft:I1: %s and %s lead term %d", old, who, v.Term)
	}
	g.leaders[v.Term] = who
	for i := g.known(); i > r.floor; i-- {
		if g.when[i-1] >= v.Term {
			continue
		}
		if chain, ok := r.chainAt(i); !ok || chain != g.committed[i-1].chain {
			r.fail("raft:I4: leads term %d without entry %d, committed in term %d (its log: %d to %d)", v.Term, i, g.when[i-1], r.floor, r.last())
		}
		break
	}
	r.n.w.sometimes("leader elected")
	r.n.w.sprung(r.n, becomesLeader)
}

// commits checks raft:I5, and raft:I10 for newly committed entries.
func (r *replicaGhost) commits(m *raft.Machine, v *raft.View) {
	g := r.g
	if chain, ok := r.chainAt(v.Commit); ok && v.Commit <= g.known() && v.Commit > 0 && chain != g.committed[v.Commit-1].chain {
		r.fail("raft:I5: considers another entry %d committed, with hash %x; the committed one is %+v", v.Commit, chain, g.committed[v.Commit-1])
	}
	grown := false
	for i := g.known() + 1; i <= v.Commit; i++ {
		p, ok := r.at(i)
		if !ok {
			r.fail("raft:I5: entry %d is committed, but not in its log", i)
			return
		}
		g.committed, g.when, grown = append(g.committed, p), append(g.when, v.Term), true
	}
	if grown && v.Role == raft.Leader {
		r.quorumHas(m.Configuration(), v.Commit)
	}
}

// quorumHas checks raft:I10: entry i is durable on a majority of the voters in the present configuration.
func (r *replicaGhost) quorumHas(c raft.Configuration, i raft.Index) {
	have, voters, term := 0, 0, r.g.committed[i-1].term
	for _, member := range c.Members {
		if !member.Voter {
			continue
		}
		voters++
		lost, n := r.g.lost[member.Replica], r.n.w.nodes[member.Node[0]-1]
		if holds(&lost, member.Replica, i, term) || n.id == member.Node && holds(n.log.State(persist.Group(r.g.id)), member.Replica, i, term) ||
			n.ghosts[r.g.id].acknowledged(member.Replica, i, term) {
			have++
		}
	}
	if have*2 <= voters {
		r.fail("raft:I10: entry %d is committed, but durable on only %d of %d voters", i, have, voters)
	}
}

// acknowledged reports whether a halted replica had acknowledged entry i of the given term. The log of a halted replica
// does not count its entries any more, but they did count for the leader.
func (r *replicaGhost) acknowledged(id raft.ReplicaID, i raft.Index, term raft.Term) bool {
	p, ok := r.at(i)
	return r.self == id && r.n.view(r.g.id).Role == raft.Halted && ok && p.term == term
}

// holds reports whether a node's log contains entry i of the given term for a replica.
func holds(st *persist.State, id raft.ReplicaID, i raft.Index, term raft.Term) bool {
	if st == nil || st.Replica != uint64(id) || st.Hard.Last < uint64(i) {
		return false
	}
	if uint64(i) <= st.Floor.Index {
		return true
	}
	at := st.Floor.Term
	for _, run := range st.Runs {
		if run.First <= uint64(i) {
			at = run.Term
		}
	}
	return at == uint64(term)
}

// Leaves implements replica.Watch. It checks raft:I7, raft:I8 and raft:I9: the disk contains all that the message
// claims.
func (n *node) Leaves(id raft.Group, o *raft.Outgoing) {
	r, m := n.ghosts[id], &o.Message
	if n.host != nil && (m.Commit > 0 && n.host.Leased(id, m.Commit-1) || m.Kind == raft.MsgTimeoutNow && n.host.Leased(id, m.Commit)) {
		r.fail("raft:I12: %s leaves, while the state before it is still shown under the lease", showMessage(m))
	}
	st := n.log.State(persist.Group(id))
	if st == nil || raft.ReplicaID(st.Replica) != m.From {
		return // the last messages of a replica that was dropped, or a group without a replica here
	}
	h := &st.Hard
	if m.Term > raft.Term(h.Term) {
		r.fail("raft:I7: %s shows term %d, the disk has %d", showMessage(m), m.Term, h.Term)
	}
	switch {
	case m.Kind == raft.MsgVote:
		end := r.ends[o.After]
		if o.After == 0 { // the candidate repeats its request
			end = raft.Index(h.Last)
		}
		if m.Term == raft.Term(h.Term) && (raft.ReplicaID(h.Vote) != m.From || end < m.Prev) {
			r.fail("raft:I9: %s, the disk has %+v", showMessage(m), *h)
		}
		r.votes(m, m.From)
	case m.Kind == raft.MsgVoteResp && m.Granted:
		if m.Term == raft.Term(h.Term) && raft.ReplicaID(h.Vote) != m.To {
			r.fail("raft:I9: %s, the disk has %+v", showMessage(m), *h)
		}
		r.votes(m, m.To)
	case m.Kind == raft.MsgAppendResp && m.Granted && m.Term == raft.Term(h.Term):
		if raft.Index(h.Last) < m.Match && r.ends[o.After] < m.Match {
			r.fail("raft:I9: %s, the disk has %+v", showMessage(m), *h)
		}
	}
}

// votes checks raft:I8. The sender may be a replica that was dropped while its message waited for the disk.
func (r *replicaGhost) votes(m *raft.Message, whom raft.ReplicaID) {
	key := vote{m.From, m.Term}
	if old, ok := r.g.votes[key]; ok && old != whom {
		r.fail("raft:I8: replica %x votes for %x and %x in term %d", m.From, old, whom, m.Term)
	}
	r.g.votes[key] = whom
}

// checkSender checks raft:I22 and raft:I23: a removed replica does not raise the term, and messages of other histories
// are ignored.
func (r *replicaGhost) checkSender(m *raft.Machine, in *raft.Input, before, v *raft.View) {
	msg := &in.Receive
	if msg.Fence.Group != r.g.id || msg.Fence.Repl != replID {
		r.fail("raft:I23: accepted a message of another history")
	}
	c := m.Configuration()
	if v.Self != before.Self || v.Term <= before.Term || c.Version > v.Commit || msg.From > c.Highest || msg.From == 0 {
		return
	}
	for _, member := range c.Members {
		if member.Replica == msg.From {
			return
		}
	}
	r.fail("raft:I22: replica %x, which was removed, raises the term from %d to %d", msg.From, before.Term, v.Term)
}

// applies checks raft:I5, raft:I14 and raft:I15 before a state machine applies an entry.
func (g *ghost) applies(s *register, e *raft.Entry) {
	w := g.w
	switch {
	case w.dark:
	case e.Index != s.at+1:
		w.Failf("n%d group %d: raft:I5: applies %d after %d", s.n.i, g.id, e.Index, s.at)
	case e.Index > g.known() || g.committed[e.Index-1].term != e.Term:
		w.Failf("n%d group %d: raft:I5: applies entry %d of term %d, which is not committed", s.n.i, g.id, e.Index, e.Term)
	case e.Kind == raft.Command:
		id := binary.LittleEndian.Uint64(e.Data)
		if at, ok := g.commands[id]; ok && at != e.Index {
			w.Failf("n%d group %d: raft:I14: command %d is applied at %d and %d", s.n.i, g.id, id, at, e.Index)
		}
		g.commands[id] = e.Index
		w.applied(g.id, id)
	}
}

// applied checks raft:I16 after a state machine has applied an entry.
func (g *ghost) applied(s *register, at raft.Index, hash uint64) {
	if old, ok := g.states[at]; ok && old != hash && !g.w.dark {
		g.w.Failf("n%d group %d: raft:I16: the state at %d has hash %x, on another replica %x", s.n.i, g.id, at, hash, old)
	}
	g.states[at] = hash
	g.checkLeases(s, at)
}

// checkLeases checks raft:I12 for reads that rely on Host.Leased: once any replica can show entry `at`, no node may show
// an earlier state.
func (g *ghost) checkLeases(s *register, at raft.Index) {
	if g.w.dark || at == 0 {
		return
	}
	for _, n := range g.w.nodes {
		if n.host != nil && n.host.Leased(g.id, at-1) {
			g.w.Failf("n%d group %d: raft:I12: shows the state at %d under its lease, but n%d has applied %d", n.i, g.id, at-1, s.n.i, at)
		}
		if n.host != nil {
			g.checkFollowerLease(n, at)
		}
	}
	if s.n.host != nil && s.n.host.Leased(g.id, at) {
		g.w.sometimes("state shown under a lease")
	}
}

// checkFollowerLease checks raft:R13 for a committed entry. Like a read, it makes the node ask for a lease.
func (g *ghost) checkFollowerLease(n *node, committed raft.Index) {
	keys := n.host.FollowerLease(g.id)
	if keys == nil {
		return
	}
	if g.w.sometimes("a follower has a lease"); keys.Last() < uint64(committed) {
		g.w.Failf("n%d group %d: raft:R13: has a lease, but lacks the committed entry %d", n.i, g.id, committed)
	}
}

func showMessage(m *raft.Message) string {
	s := fmt.Sprintf("g%d %v %x>%x t%d", m.Fence.Group, m.Kind, m.From, m.To, m.Term)
	switch m.Kind {
	case raft.MsgAppend:
		s += fmt.Sprintf(" r%d prev %d/%d n=%d commit %d", m.Round, m.Prev, m.PrevTerm, len(m.Entries), m.Commit)
	case raft.MsgAppendResp:
		s += fmt.Sprintf(" r%d match %d %v", m.Round, m.Match, m.Granted)
	case raft.MsgVote, raft.MsgPreVote:
		s += fmt.Sprintf(" last %d/%d", m.Prev, m.PrevTerm)
	case raft.MsgVoteResp, raft.MsgPreVoteResp:
		s += fmt.Sprintf(" %v", m.Granted)
	case raft.MsgHeartbeat, raft.MsgHeartbeatResp:
		s += fmt.Sprintf(" r%d commit %d", m.Round, m.Commit)
	case raft.MsgSnapChunk, raft.MsgSnapResp:
		s += fmt.Sprintf(" snap %d chunk %d %v", m.Snap.Index, m.Chunk, m.Granted)
	}
	if m.Doubt != 0 {
		s += fmt.Sprintf(" doubt %d", m.Doubt)
	}
	return s
}

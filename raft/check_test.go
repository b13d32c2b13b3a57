package raft

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
)

// check checks the invariants of a machine after its step.
func (w *world) check(n *node) {
	m := n.m
	v := m.View()
	if v.Role == Leader {
		who := fmt.Sprint(v.Self, "/", n.life)
		if old, ok := w.leaders[v.Term]; ok && old != who {
			w.fail("raft:I1: election safety: %s and %s lead term %d", old, who, v.Term)
		} else if !ok {
			w.leaders[v.Term] = who
			w.checkComplete(n)
		}
	}
	most := m.commit
	if w.amnesia && m.cfg.Guards && v.Role == Halted { // a state that is set aside gets all entries
		most = m.log.last
	}
	if m.commit > m.log.last || m.applied > most || m.handed > most || m.disk.durable > m.log.last ||
		n.out.Apply.To > m.disk.durable && (m.role != Leader || m.configAt(n.out.Apply.To).Sealed) {
		w.fail("raft:I6: n%d: applied %d, handed out %d, commit %d durable %d last %d", n.i, m.applied, m.handed, m.commit, m.disk.durable, m.log.last)
	}
	if len(m.disk.marks) > 0 && m.disk.marks[len(m.disk.marks)-1].last != m.log.last {
		w.fail("n%d: marks %v end %d", n.i, m.disk.marks, m.log.last)
	}
	if b := m.Audit(); b != nil {
		w.fail("raft:I20: n%d: %+v", n.i, *b)
	}
	for i := range n.out.Send {
		if ents := n.out.Send[i].Message.Entries; len(ents) > 1 && costOf(ents) > m.cfg.AppendBytes {
			w.fail("I20: n%d sends %d entries that cost %d, %d may be", n.i, len(ents), costOf(ents), m.cfg.AppendBytes)
		}
	}
	w.known = max(w.known, m.commit)
	w.checkFollowerLeases()
	if n.out.Save != nil {
		for i := range n.out.Save.Entries {
			e := &n.out.Save.Entries[i]
			chain, _ := m.log.chain(e.Index)
			if old, ok := w.chains[[2]uint64{uint64(e.Index), uint64(e.Term)}]; ok && old != chain {
				w.fail("raft:I3: log matching: n%d has another log at %d/%d", n.i, e.Index, e.Term)
			}
			w.chains[[2]uint64{uint64(e.Index), uint64(e.Term)}] = chain
		}
	}
}

// checkComplete checks that a new leader has every committed entry.
func (w *world) checkComplete(n *node) {
	for i := range w.committed {
		e := &w.committed[i]
		if w.amnesia {
			return
		}
		if term, ok := n.m.log.term(e.Index); e.Term != 0 && w.when[i] < n.m.term && e.Index >= n.m.log.base.Index && (!ok || term != e.Term) {
			w.fail("raft:I4: leader completeness: n%d leads term %d without %d/%d", n.i, n.m.term, e.Index, e.Term)
		}
	}
}

// applies applies an entry to a node's state machine.
func (w *world) applies(n *node, e Entry) {
	if n.m.halting() && e.Index > n.m.commit { // it only goes into the file for the operator
		return
	}
	for Index(len(w.committed)) < e.Index {
		w.committed = append(w.committed, Entry{})
		w.when = append(w.when, n.m.term)
	}
	if old := &w.committed[e.Index-1]; old.Term == 0 {
		*old = e
	} else if w.amnesia {
		*old = e
	} else if old.Term != e.Term || string(old.Data) != string(e.Data) {
		w.fail("raft:I5: state machine safety: n%d applies %d/%d, another applied %d/%d", n.i, e.Index, e.Term, old.Index, old.Term)
	}
	if e.Kind == Command {
		if _, ok := w.proposed[string(e.Data)]; !ok {
			w.fail("raft:I15: no invention: %q was never proposed", e.Data)
		}
		if o := w.outcomes[w.proposed[string(e.Data)]]; o.Result == NotExecuted {
			w.fail("raft:I18: honest errors: %q is committed, its outcome was %+v", e.Data, o)
		}
		n.state = append(n.state, string(e.Data))
	}
}

// answer checks and records an outcome.
func (w *world) answer(n *node, o Outcome) {
	of, ok := w.open[o.ID]
	if !ok || of != o.Of {
		w.fail("raft:I18: n%d: outcome %+v without an open request (%v)", n.i, o, of)
	}
	w.logf("n%d done %+v", n.i, o)
	delete(w.open, o.ID)
	w.outcomes[o.ID] = o
	if o.Result != Committed || w.amnesia {
		return // a leader that removes itself leaves before it applies the entry
	}
	switch of {
	case OfProposal, OfChange:
		if of == OfChange && Index(len(w.committed)) < o.Index {
			return // of a leader's own removal: it leaves before it applies it
		}
		if e := w.committed[o.Index-1]; e.Term != o.Term || of == OfProposal && w.proposed[string(e.Data)] != o.ID {
			w.fail("raft:I18: outcome %+v, but %q is committed at that index", o, e.Data)
		}
	case OfRead:
		if o.Index < w.asked[o.ID] || n.m.applied < o.Index {
			w.fail("raft:I12: n%d answers a read at entry %d, but %d was committed before the read was asked", n.i, o.Index, w.asked[o.ID])
		}
	}
}

// checkLeaving checks that a message claims only durable facts, and that a replica votes once per term.
func (w *world) checkLeaving(n *node, o *Outgoing) {
	m, d := &o.Message, &n.disk
	if m.From != d.self {
		return // sent before the replica was dropped, or from a place without a replica
	}
	if m.Term > d.hard.Term {
		w.fail("raft:I7: n%d sends %s in term %d, but its disk has term %d", n.i, show(m), m.Term, d.hard.Term)
	}
	switch {
	case m.Kind == MsgVote:
		if d.hard.Term == m.Term && (d.hard.Vote != m.From || n.ends[o.After] < m.Prev) {
			w.fail("raft:I9: n%d sends %s, but its disk has %+v", n.i, show(m), d.hard)
		}
		w.voted(n, m.Term, m.From)
	case m.Kind == MsgVoteResp && m.Granted:
		if d.hard.Term == m.Term && d.hard.Vote != m.To {
			w.fail("raft:I9: n%d sends %s, but its disk has %+v", n.i, show(m), d.hard)
		}
		w.voted(n, m.Term, m.To)
	case m.Kind == MsgAppendResp && m.Granted:
		if n.ends[o.After] < m.Match {
			w.fail("raft:I9: n%d sends %s, but its log on disk ends at %d", n.i, show(m), n.ends[o.After])
		}
	}
}

func (w *world) voted(n *node, t Term, who ReplicaID) {
	key := fmt.Sprint(n.disk.self, "/", t)
	if old, ok := w.votes[key]; ok && old != who {
		w.fail("raft:I8: one vote: n%d votes for %d and %d in term %d", n.i, old, who, t)
	}
	w.votes[key] = who
}

// checkDisk checks that the entries on disk match the hash in the hard state.
func (w *world) checkDisk(n *node) {
	d := &n.disk
	if d.self == 0 {
		return
	}
	chain := d.floor.Chain
	for i := range d.entries {
		if d.entries[i].Index != d.floor.Index+1+Index(i) {
			w.fail("n%d: the disk holds entry %d in place of entry %d", n.i, d.entries[i].Index, d.floor.Index+1+Index(i))
		}
		chain = NextChain(chain, &d.entries[i])
	}
	if chain != d.hard.Chain {
		w.fail("n%d: the entries on disk do not match the hash in %+v", n.i, d.hard)
	}
}

// snapOrder carries out an order of the machine for a snapshot.
func (n *node) snapOrder(o SnapOrder) {
	w, life := n.w, n.life
	say := func(d Time, e SnapEvent) {
		w.at(d, func() {
			if n.life == life {
				n.step(Input{Kind: InSnap, Snap: e})
			}
		})
	}
	switch o.Kind {
	case SnapAside:
		if !w.amnesia {
			w.fail("cluster:I21: n%d sets its state aside, although the group has lost nothing", n.i)
		}
		say(Millisecond, SnapEvent{Kind: SnapSetAside, Ref: o.Ref})
	case SnapDigest:
		n.digest(o.Ref)
	case SnapTake:
		f := &file{ref: o.Ref, state: slices.Clone(n.state)}
		for i := o.Ref.Index; i < n.out.Apply.To; i++ { // the same Step has handed out later entries
			if w.committed[i].Kind == Command {
				f.state = f.state[:len(f.state)-1]
			}
		}
		f.pack()
		w.at(3*Millisecond, func() {
			if n.life == life && n.up && n.m.self == o.Ref.point(n.m.self).Self {
				n.files[o.Ref.Index] = f
				n.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapTaken, Ref: f.ref}})
			}
		})
	case SnapSend:
		f := n.files[o.Ref.Index]
		if f == nil || !f.ref.same(&o.Ref) {
			say(0, SnapEvent{Kind: SnapFailed, Ref: o.Ref, Peer: o.Out.To})
			return
		}
		o.Out.Message = o.Out.Message.Clone()
		o.Out.Message.Data = f.chunks[o.Chunk]
		n.unsent = append(n.unsent, o.Out)
	case SnapStore:
		f := n.files[0]
		if f == nil || !f.ref.same(&o.Ref) || o.Chunk == 0 {
			f = &file{ref: o.Ref}
			n.files[0] = f
		}
		if int(o.Chunk) != len(f.chunks) {
			w.fail("n%d stores chunk %d after %d", n.i, o.Chunk, len(f.chunks))
		}
		f.chunks = append(f.chunks, o.Data)
		say(Millisecond/5, SnapEvent{Kind: SnapStored, Ref: o.Ref, Chunk: o.Chunk})
	case SnapFinish:
		f := n.files[0]
		if sum := f.sum(); sum != o.Ref.Sum || len(f.chunks) != int(o.Ref.Chunks) {
			w.fail("n%d: the received file is incomplete or mixed", n.i)
		}
		f.unpack()
		n.files[o.Ref.Index] = f
		delete(n.files, 0)
		say(Millisecond, SnapEvent{Kind: SnapComplete, Ref: o.Ref})
	case SnapInstall:
		n.install(o)
	}
}

// install waits until the Reset is durable, then replaces the state.
func (n *node) install(o SnapOrder) {
	life := n.life
	n.w.at(Millisecond, func() {
		if n.life != life || !n.up {
			return
		}
		if o.After > n.m.disk.saved {
			n.install(o)
			return
		}
		if !n.m.snap.installing {
			return
		}
		n.state = slices.Clone(n.files[o.Ref.Index].state)
		n.step(Input{Kind: InSnap, Snap: SnapEvent{Kind: SnapInstalled, Ref: o.Ref}})
	})
}

const chunkBytes = 24

func (f *file) pack() {
	data := strings.Join(f.state, "\n")
	f.ref.State = uint64(crc32.ChecksumIEEE([]byte(data)))
	f.ref.Bytes = uint64(len(data))
	for first := true; first || len(data) > 0; first = false {
		k := min(chunkBytes, len(data))
		f.chunks = append(f.chunks, []byte(data[:k]))
		data = data[k:]
	}
	f.ref.Chunks = uint32(len(f.chunks))
	f.ref.Sum = f.sum()
}

func (f *file) sum() (sum uint64) {
	for _, c := range f.chunks {
		sum = sum*31 + uint64(crc32.ChecksumIEEE(c))
	}
	return sum
}

func (f *file) unpack() {
	data := string(slices.Concat(f.chunks...))
	f.state = nil
	if data != "" {
		f.state = strings.Split(data, "\n")
	}
}

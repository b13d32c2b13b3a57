package replicatest

import (
	"fmt"
	"hash/crc64"
	"strings"
	"time"

	"duva/persist"
	"duva/raft"
)

// This file checks the invariants that do not concern the log of a single replica: leases, deletions, ids, limits and
// the independence of the groups on a node.

// These kinds of sabotage break the invariants of this file: see TestEachSabotageFailsItsCheck.
const (
	SabotageLease    Sabotage = iota + 32 // leases last longer than the followers wait
	SabotageSnapshot                      // a snapshot is damaged as soon as the log relies on it
	SabotageTail                          // leaders accept more bytes of uncommitted entries than the plan allows
	SabotageLog                           // logs grow longer than the plan allows
	SabotageReuse                         // like SabotageTwin, but with the check of ids
	SabotageDead                          // a replica sends a message after it was dropped
	SabotageStep                          // a step of one group also steps another group
	SabotageLag                           // the log is never synced, although the plan demands it every second
)

// raftSettings returns the nodes' settings of package raft, changed by the sabotage.
func (p *Plan) raftSettings() raft.Options {
	c := p.Raft
	switch p.Sabotage {
	case SabotageLease:
		c.LeaseDrift = -9000
	case SabotageTail:
		c.TailBytes = 1 << 30
	}
	return c
}

// fsync returns the sync policy of the nodes' logs, changed by the sabotage.
func (p *Plan) fsync() persist.Policy {
	if p.Sabotage == SabotageLag {
		return persist.FsyncNo
	}
	return p.Fsync
}

// logMax returns the size limit of the nodes' logs, changed by the sabotage.
func (p *Plan) logMax() int64 {
	if p.Sabotage == SabotageLog {
		return p.LogMax * 64
	}
	return p.LogMax
}

// diskGhost records the state of a node's disk that does not belong to one replica.
type diskGhost struct {
	flight  []persist.Save // the Saves of the flush under way
	depth   int            // node.yields at that time; a write at another depth prepares the next segment
	written string         // the segment with the latest write
	watched raft.Group     // the group whose hash is below
	hash    uint64
	hashed  bool
}

// span is a range of entries that a flush of this life has written to a segment.
type span struct {
	first, last uint64
	segment     string
}

// keptGhost records the data that a replica must keep.
type keptGhost struct {
	spans    []span // in order
	snap     string // the file on which the durable log relies; "": none
	ref      persist.Snap
	verified bool           // the file's durable bytes were compared with ref
	tomb     raft.ReplicaID // replicas up to this id were dropped for ever
	booted   raft.Index     // the last entry that was written before this life
}

// checkStep checks raft:I13, raft:I20, raft:I27 and raft:I29 after a step.
func (r *replicaGhost) checkStep(in *raft.Input, out *raft.Output, before, v *raft.View) {
	r.checkLease(v)
	if in.Kind == raft.InPropose && out.Save != nil && len(out.Save.Entries) > 0 {
		r.checkTail(v)
	}
	r.checkID(out, before, v)
	r.checkBudgets()
	r.n.checkOthers(r.g.id)
	r.n.checkLag()
}

// checkLease checks raft:I13: no replica has a lease after a later leader has committed.
func (r *replicaGhost) checkLease(v *raft.View) {
	g := r.g
	if v.Settled && v.Term > g.settled {
		g.settled = v.Term
		for _, n := range r.n.w.nodes {
			if o := n.view(g.id); o.Term < v.Term && n.leases(&o) {
				r.fail("raft:I13: has committed in term %d, while n%d has the lease of term %d", v.Term, n.i, o.Term)
			}
		}
	}
	if v.Term < g.settled && r.n.leases(v) {
		r.fail("raft:I13: has the lease of term %d, but a leader has committed in term %d", v.Term, g.settled)
	}
}

// leases reports whether a machine with this view may answer reads by its lease now.
func (n *node) leases(v *raft.View) bool {
	return v.Lease != 0 && raft.Time(n.clock.at(n.w.now())) < v.Lease
}

// checkTail checks raft:I20: the waiting commands of a leader fit into Options.TailBytes, unless there is only one.
func (r *replicaGhost) checkTail(v *raft.View) {
	bytes, commands := 0, 0
	for i := r.last(); i > max(min(v.Durable, v.Commit), r.kept.booted, r.floor); i-- {
		if p, ok := r.at(i); ok && p.bytes > 0 {
			bytes, commands = bytes+p.bytes, commands+1
		}
	}
	if bytes > r.n.w.Plan.Raft.TailBytes && commands > 1 {
		r.fail("raft:I20: %d entries with %d bytes wait; the limit is %d bytes", commands, bytes, r.n.w.Plan.Raft.TailBytes)
	}
}

// checkID checks raft:I29: a replica's id exists on one disk only, and never again after the replica was dropped.
func (r *replicaGhost) checkID(out *raft.Output, before, v *raft.View) {
	if v.Role == raft.Halted && r.n.weather.rotten {
		return // the damage may have hidden the record of a drop, and a halted replica only refuses
	}
	for i := range out.Send {
		if from := out.Send[i].Message.From; from != 0 && from <= r.kept.tomb {
			r.fail("raft:I29: replica %x sends a message, but all up to %x were dropped", from, r.kept.tomb)
		}
	}
	if v.Self == before.Self || v.Self == 0 {
		return
	}
	if v.Self <= r.kept.tomb {
		r.fail("raft:I29: replica %x exists, but all up to %x were dropped", v.Self, r.kept.tomb)
	}
	if home, ok := r.g.homes[v.Self]; ok && home != r.n.id && r.n.w.Plan.Sabotage != SabotageTwin {
		r.fail("raft:I29: replica %x exists on disks %x and %x", v.Self, home[:2], r.n.id[:2])
	}
	r.g.homes[v.Self] = r.n.id
}

// sampleHash is the number of steps from one sample of checkOthers and checkBudgets to the next.
const sampleHash = 16

// checkOthers checks a sample of raft:I27: a step of one group does not change another group's machine.
func (n *node) checkOthers(id raft.Group) {
	d := &n.guard
	if d.hashed && d.watched != id {
		r := n.ghosts[d.watched]
		if r.m.Hash() != d.hash {
			r.fail("raft:I27: a step of group %d has changed this group's machine", id)
		}
		n.w.sometimes("step of another group")
	}
	d.hashed = false
	if len(n.ghosts) == 1 || n.w.Tally.Steps%sampleHash != 0 {
		return
	}
	d.watched = (id + 1 + raft.Group(n.w.Tally.Steps/sampleHash%(len(n.ghosts)-1))) % raft.Group(len(n.ghosts))
	if r := n.ghosts[d.watched]; r.m != nil {
		d.hash, d.hashed = r.m.Hash(), true
		if n.w.Plan.Sabotage == SabotageStep {
			r.m.Step(raft.Time(n.clock.at(n.w.now())), &raft.Input{Kind: raft.InWake}, &raft.Output{})
		}
	}
}

// opened resets the ghosts at the start of a life. They record the positions only of entries that this life writes.
func (n *node) opened(log *persist.Log) {
	n.disk.Watch = func(op int, what, name string) {
		n.touches(what, name)
		n.weather.operation(op, what, name)
	}
	n.guard = diskGhost{}
	for _, r := range n.ghosts {
		k := &r.kept
		k.spans, k.snap, k.verified, k.booted = k.spans[:0], "", false, r.last()
		r.m = nil
		if st := log.State(persist.Group(r.g.id)); st != nil && st.Snap != nil && st.Doubt.Kind != persist.Votes {
			k.counts(st.Group, st.Snap)
		}
	}
}

func (k *keptGhost) counts(g persist.Group, s *persist.Snap) {
	k.snap, k.ref, k.verified = persist.SnapName(g, s.Index, s.Term), *s, false
}

// flushed records the contents of a completed flush.
func (n *node) flushed() {
	for i := range n.guard.flight {
		s := &n.guard.flight[i]
		n.ghosts[s.Group].keeps(s, n.guard.written)
	}
	n.guard.flight = nil
}

func (r *replicaGhost) keeps(s *persist.Save, segment string) {
	k := &r.kept
	if s.Drop != 0 {
		*k = keptGhost{tomb: max(k.tomb, raft.ReplicaID(s.Drop))}
		if r.n.w.Plan.Sabotage == SabotageDead {
			r.checkID(&raft.Output{Send: []raft.Outgoing{{Message: raft.Message{From: k.tomb}}}}, &r.view, &r.view)
		}
		return
	}
	if s.Reset != nil {
		k.spans, k.snap, k.booted = k.spans[:0], "", 0
	}
	for s.Truncate != nil && len(k.spans) > 0 && k.spans[len(k.spans)-1].last > *s.Truncate {
		last := &k.spans[len(k.spans)-1]
		last.last = *s.Truncate
		if last.first <= last.last {
			break
		}
		k.spans = k.spans[:len(k.spans)-1]
	}
	if n := len(s.Entries); n > 0 {
		k.spans = append(k.spans, span{s.Entries[0].Index, s.Entries[n-1].Index, segment})
	}
	if s.Snap != nil {
		k.counts(s.Group, s.Snap)
		if r.n.w.Plan.Sabotage == SabotageSnapshot {
			r.n.disk.Flip(k.snap, 0, 1)
		}
	}
}

// touches checks raft:I17 before a disk operation: a deleted entry must be in a snapshot that survives a power cut.
func (n *node) touches(what, name string) {
	if what == "write" && strings.HasPrefix(name, "log/") && n.yields == n.guard.depth {
		n.guard.written = name
	}
	if what != "remove" || n.host == nil || n.weather.rotten {
		return
	}
	for _, r := range n.ghosts {
		k := &r.kept
		if name == k.snap {
			r.fail("raft:I17: %s is deleted, but the log relies on it", name)
		}
		rest := k.spans[:0]
		for _, s := range k.spans {
			if s.segment != name {
				rest = append(rest, s)
			} else if why := r.uncovered(s.last); why != "" {
				r.fail("raft:I17: %s is deleted with entries %d to %d: %s", name, s.first, s.last, why)
			} else {
				n.w.sometimes("entries deleted")
			}
		}
		k.spans = rest
	}
}

// uncovered returns the reason why the entries up to i are not in a durable snapshot, or "" if they are.
func (r *replicaGhost) uncovered(i uint64) string {
	k := &r.kept
	switch {
	case k.snap == "":
		return "there is no snapshot"
	case k.ref.Index < i:
		return "the snapshot ends at entry " + fmt.Sprint(k.ref.Index)
	case k.verified:
		return ""
	}
	content, ok := r.n.disk.Durable().Bytes(k.snap)
	if !ok || uint64(len(content)) != k.ref.Bytes || crc64.Checksum(content, snapSums) != k.ref.Sum {
		return fmt.Sprintf("%s (exists: %v) has %d bytes, and does not match its record of %d bytes with sum %x", k.snap, ok, len(content), k.ref.Bytes, k.ref.Sum)
	}
	k.verified = true
	return ""
}

// cleanWithin is the longest time until an idle log is within its budget. While it is too long, the log asks for
// snapshots every two seconds.
const cleanWithin = 10 * time.Second

// checkLogs checks raft:I30: without load no log becomes so long that it refuses writes.
func (w *World) checkLogs() {
	long := func() *node {
		for _, n := range w.nodes {
			if n.long() {
				return n
			}
		}
		return nil
	}
	w.until(func() bool { return long() == nil }, cleanWithin)
	if n := long(); n != nil {
		w.Failf("n%d: raft:I30: the log has %d bytes, and its budget is %d: %s", n.i, n.log.Bytes(), n.log.Budget(), w.overfull())
	}
}

// checkFiles checks raft:I20: without load no node keeps a deleted file open, or a file open twice.
func (w *World) checkFiles() {
	for _, n := range w.nodes {
		if leaks := n.disk.Leaks(); len(leaks) > 0 {
			w.Failf("n%d: raft:I20: files are open that the node does not use: %q", n.i, leaks)
		}
	}
}

// long reports whether the node's log is twice as long as its budget. A log with a damaged replica is exempt, because
// the remains of that replica are never deleted.
func (n *node) long() bool {
	p := &n.w.Plan
	for g := range n.ghosts {
		if st := n.log.State(persist.Group(g)); !n.up || st != nil && st.Doubt.Kind == persist.Votes {
			return false
		}
	}
	return n.log.Bytes() >= 2*(n.log.Budget()-p.logMax()+p.LogMax)
}

var snapSums = crc64.MakeTable(crc64.ECMA)

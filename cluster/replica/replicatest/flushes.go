package replicatest

import (
	"maps"
	"slices"
	"time"

	"duva/persist"
	"duva/raft"
)

// flushesGhost records the flushes of a node's log that a power cut may undo, and the state that was durable before
// them. The node's next life must begin with the state after one of these flushes (raft:I28).
type flushesGhost struct {
	durable map[persist.Group]persist.Hard // after the last flush that is known to be durable
	since   []flushGhost                   // the later flushes, in order
	cut     bool                           // the power has failed since the last life began
	held    time.Duration                  // how long slow disks and pauses have kept the node from working
	syncEnd time.Duration                  // when the last sync of a segment ends; held includes all of it from its beginning
}

type flushGhost struct {
	number  uint64
	hards   map[persist.Group]persist.Hard // of the groups whose Saves it contains
	written bool                           // the disk has accepted it
	at      time.Duration                  // when it began
	held    time.Duration                  // flushesGhost.held at that time
}

// begin records a flush before it is written. A flush that found no space on the disk begins again with the same
// number.
func (f *flushesGhost) begin(n *node, number uint64, saves []persist.Save) {
	f.settle(n.log.Durable())
	if last := len(f.since) - 1; last >= 0 && f.since[last].number == number {
		f.since = f.since[:last]
	}
	hards := map[persist.Group]persist.Hard{}
	for i := range saves {
		hards[saves[i].Group] = saves[i].Hard
	}
	ahead := max(0, f.syncEnd-n.w.now()) // the next sync can begin only then
	f.since = append(f.since, flushGhost{number: number, hards: hards, at: n.w.now(), held: f.held - ahead})
}

// end records that the newest flush is written. It may have been settled already, while the log moved its watermark.
func (f *flushesGhost) end() {
	if len(f.since) > 0 {
		f.since[len(f.since)-1].written = true
	}
}

// settle removes the flushes that are durable.
func (f *flushesGhost) settle(durable uint64) {
	for len(f.since) > 0 && f.since[0].number <= durable {
		f.take(f.durable)
	}
}

// take moves the oldest flush into hards.
func (f *flushesGhost) take(hards map[persist.Group]persist.Hard) {
	maps.Copy(hards, f.since[0].hards)
	f.since = f.since[1:]
}

// checkRecovered checks raft:I28: a new life finds the state after one of the recorded flushes. After a kill it finds
// all written flushes, and after a power cut at least the durable ones.
func (n *node) checkRecovered(log *persist.Log) {
	f, found := &n.flushes, map[persist.Group]persist.Hard{}
	for _, g := range log.Groups() {
		found[g] = log.State(g).Hard
	}
	if n.log != nil && f.durable != nil {
		f.settle(n.log.Durable())
		hards, same := f.durable, false
		for first := true; first || len(f.since) > 0; first = false {
			if !first {
				f.take(hards)
			}
			if kept := f.cut || len(f.since) == 0 || !f.since[0].written; kept && sameHards(hards, found) {
				same = true
				break
			}
		}
		if !same && !n.weather.rotten {
			n.w.Failf("n%d: raft:I28: the log has %+v, which is not the state after any flush; the last one left %+v", n.i, found, hards)
		}
	}
	*f = flushesGhost{durable: found, held: f.held}
}

// sameHards reports whether two states are equal. A missing group equals one with a zero Hard.
func sameHards(a, b map[persist.Group]persist.Hard) bool {
	for g, h := range a {
		if b[g] != h {
			return false
		}
	}
	for g, h := range b {
		if a[g] != h {
			return false
		}
	}
	return true
}

// lagMax is the longest time that a write may stay volatile under FsyncEverySec.
const lagMax = 2 * time.Second

// checkLag checks raft:I9 under FsyncEverySec: a power cut loses two seconds at most, without the time of slow disks
// and pauses.
func (n *node) checkLag() {
	f := &n.flushes
	if n.host == nil || n.w.Plan.Fsync != persist.FsyncEverySec {
		return
	}
	f.settle(n.log.Durable())
	if len(f.since) == 0 || !f.since[0].written {
		return
	}
	if lag := n.w.now() - f.since[0].at - (f.held - f.since[0].held); lag > lagMax {
		n.w.Failf("n%d: raft:I9: a flush is not durable after %v", n.i, lag)
	}
}

// pause stops the node for d.
func (n *node) pause(d time.Duration) {
	n.flushes.held += d
	n.sim.Pause(d)
}

// canForget reports whether no committed entry is lost if n's disk loses its unsynced bytes. Under a weak policy this
// holds while fewer than half of the voters of each group have lost anything.
func (w *World) canForget(n *node) bool {
	if w.Plan.Fsync == persist.FsyncAlways || n.log == nil {
		return true
	}
	if w.rotted != nil { // only one disk may lose something at a time
		return false
	}
	for g := range w.ghosts {
		id := raft.Group(g)
		if st := n.log.State(persist.Group(g)); st == nil || st.Replica == 0 {
			continue
		}
		l := w.leader(id)
		if l == nil {
			return false
		}
		v, c := l.view(id), l.ghosts[g].m.Configuration()
		if v.Version != v.Committed || !v.Settled || slices.ContainsFunc(w.nodes, func(o *node) bool { return o.term(id) > v.Term }) {
			return false
		}
		voters, lost := 0, 0
		for _, m := range c.Members {
			if m.Voter {
				voters++
				if o := w.nodes[m.Node[0]-1]; o == n || o.id != m.Node || !o.sure(id, m.Replica) {
					lost++
				}
			}
		}
		if lost > (voters-1)/2 {
			return false
		}
	}
	return true
}

// term returns the highest term of a group in the node's log.
func (n *node) term(g raft.Group) raft.Term {
	if n.log != nil {
		if st := n.log.State(persist.Group(g)); st != nil {
			return raft.Term(st.Hard.Term)
		}
	}
	return 0
}

// sure reports whether the node's disk contains a replica with everything that it has ever acknowledged.
func (n *node) sure(g raft.Group, id raft.ReplicaID) bool {
	if n.log == nil {
		return false
	}
	st := n.log.State(persist.Group(g))
	return !n.flushes.cut && st != nil && st.Replica == uint64(id) && st.Doubt.Kind == persist.NoDoubt
}

// forgets records that the node loses its power.
func (n *node) forgets() {
	n.flushes.cut = true
	if n.w.Plan.Fsync != persist.FsyncAlways && n.log != nil {
		n.mayLose() // other nodes have counted the acknowledged entries
		n.w.sometimes("power cut under a weak policy")
	}
}

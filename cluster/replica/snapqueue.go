package replica

import (
	"slices"

	"duva/actor"
	"duva/persist"
	"duva/raft"
)

// The log asks for the snapshots of all groups at about the same time. The driver takes them in turn, because each needs space on the
// disk beside the one that it replaces, and buffers in memory.
//
// A leader that fills a peer puts its snapshot off, and the log grows meanwhile. When persist.Room.Urgent ends that,
// the peer begins again with the new file.

// cutsAtOnce is the greatest number of small snapshots that are taken at the same time for the log.
const cutsAtOnce = 3

// snapRequests asks the driver for snapshots.
type snapRequests struct {
	all      []snapRequest
	together int64 // see persist.Log.Together
	rewrite  bool  // they come from Host.Rewrite
}

// snapRequest names a group, and the size of its last snapshot.
type snapRequest struct {
	group *group
	bytes int64
}

func (*snapRequests) toDriver() {}

// requestSnapshots asks for the snapshots of groups.
func (a *logActor) requestSnapshots(groups []persist.Group) {
	if len(groups) > 0 {
		a.host.driver.tell(a.requestsFor(groups))
	}
}

func (a *logActor) requestsFor(groups []persist.Group) *snapRequests {
	m := &snapRequests{together: a.log.Together()}
	for _, id := range groups {
		w := snapRequest{group: a.host.find(raft.Group(id))}
		if s := a.log.State(id).Snap; s != nil {
			w.bytes = int64(s.Bytes)
		}
		if w.group != nil {
			m.all = append(m.all, w)
		}
	}
	return m
}

// Rewrite asks all groups for snapshots, which they take in turn. It reports false if an earlier call is still at work.
// The Host must have a disk.
func (h *Host) Rewrite() bool {
	if h.rewriting.Swap(true) {
		return false
	}
	actor.After(h.sys, 0, h.log, logMessage(logRewrite{})) // a timer's message finds room in a full mailbox
	return true
}

// Rewriting reports whether snapshots for Rewrite or for the log have yet to end, and whether the latest snapshot has
// failed.
func (h *Host) Rewriting() (running, failed bool) {
	return h.rewriting.Load() || h.cutting.Load(), h.cutFailed.Load()
}

// logRewrite is a call of Host.Rewrite.
type logRewrite struct{}

func (logRewrite) toLog() {}

func (a *logActor) rewrite() {
	m := a.requestsFor(a.log.Groups())
	m.rewrite = true
	a.host.driver.tell(m)
}

// cutQueue has the groups that wait for their turn to take a snapshot, and those that have it. A group is in it once at most.
type cutQueue struct {
	waiting  []snapRequest
	running  []snapRequest
	together int64
	rewrite  bool // Host.Rewrite ends when the queue is empty
}

func (q *cutQueue) add(m *snapRequests) {
	q.together, q.rewrite = m.together, q.rewrite || m.rewrite
	for _, w := range m.all {
		if !q.has(w.group) {
			q.waiting = append(q.waiting, w)
		}
	}
}

// has reports whether a group waits for its turn, or has it.
func (q *cutQueue) has(g *group) bool {
	same := func(w snapRequest) bool { return w.group == g }
	return slices.ContainsFunc(q.waiting, same) || slices.ContainsFunc(q.running, same)
}

// requestSnapshot adds the group to the queue.
func (g *group) requestSnapshot() {
	q := &g.driver.cuts
	q.add(&snapRequests{all: []snapRequest{{g, g.replayCost.bytes}}, together: q.together})
}

// hasRoom reports whether a snapshot of this size may begin.
func (q *cutQueue) hasRoom(bytes int64) bool {
	for _, w := range q.running {
		bytes += w.bytes
	}
	return len(q.running) == 0 || len(q.running) < cutsAtOnce && bytes <= q.together
}

// beginCuts begins the snapshots whose turn has come.
func (d *driver) beginCuts() {
	q := &d.cuts
	if len(q.waiting)+len(q.running) == 0 && !q.rewrite {
		return
	}
	q.running = slices.DeleteFunc(q.running, func(w snapRequest) bool { return !w.group.view.Taking })
	putOff := 0 // so many at the head of the queue
	for putOff < len(q.waiting) {
		w := q.waiting[putOff]
		if !d.room.urgent && w.group.m.Fills() {
			putOff++
			continue
		}
		if !q.hasRoom(w.bytes) {
			break
		}
		q.waiting = slices.Delete(q.waiting, putOff, putOff+1)
		in := d.input(raft.InSnap)
		in.Snap.Kind = raft.SnapWanted
		if w.group.step(in); w.group.view.Taking {
			q.running = append(q.running, w)
		}
	}
	d.host.cutting.Store(len(q.running) > 0)
	d.host.putsOff.Store(putOff > 0)
	if q.rewrite && len(q.running)+putOff == 0 {
		q.rewrite = false
		d.host.rewriting.Store(false)
	}
}

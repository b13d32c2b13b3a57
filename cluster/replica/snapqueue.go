package replica

import (
	"slices"

	"duva/actor"
	"duva/persist"
	"duva/raft"
)

// The log requests snapshots of all groups at about the same time. The driver takes only a few at a time, because each
// one needs memory for buffers, and disk space alongside the snapshot that it replaces.
//
// A leader postpones its snapshot while it is bringing a peer up to date, and the log grows in the meantime. If
// persist.Room.Urgent forces the snapshot, the peer starts over with the new file.

// cutsAtOnce is the maximum number of queued snapshots (cuts) that run at the same time. Their total size is limited
// too; see cutQueue.hasRoom.
const cutsAtOnce = 3

// snapRequests asks the driver for snapshots.
type snapRequests struct {
	all      []snapRequest
	together int64 // size limit for concurrent snapshots; see persist.Log.Together
	rewrite  bool  // the requests come from Host.Rewrite
}

// snapRequest identifies a group, and gives the size of its last snapshot.
type snapRequest struct {
	group *group
	bytes int64
}

func (*snapRequests) toDriver() {}

// requestSnapshots asks the driver to snapshot the given groups.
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

// Rewrite requests a snapshot of every group. The groups take turns. It returns false if an earlier rewrite is still in
// progress. The Host must have a disk.
func (h *Host) Rewrite() bool {
	if h.rewriting.Swap(true) {
		return false
	}
	actor.After(h.sys, 0, h.log, logMessage(logRewrite{})) // unlike Tell, a timer gets through a full mailbox
	return true
}

// Rewriting reports whether a Rewrite or any other queued snapshot is in progress, and whether the latest snapshot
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

// cutQueue holds the groups that are waiting to take a snapshot or are taking one. Each group appears at most once.
type cutQueue struct {
	waiting  []snapRequest
	running  []snapRequest
	together int64
	rewrite  bool // a Host.Rewrite is in progress, and ends when the queue is empty
}

func (q *cutQueue) add(m *snapRequests) {
	q.together, q.rewrite = m.together, q.rewrite || m.rewrite
	for _, w := range m.all {
		if !q.has(w.group) {
			q.waiting = append(q.waiting, w)
		}
	}
}

// has reports whether g is waiting or running.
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

// beginCuts starts as many of the queued snapshots as there is room for.
func (d *driver) beginCuts() {
	q := &d.cuts
	if len(q.waiting)+len(q.running) == 0 && !q.rewrite {
		return
	}
	q.running = slices.DeleteFunc(q.running, func(w snapRequest) bool { return !w.group.view.Taking })
	postponed := 0 // the number of postponed requests at the head of the queue
	for postponed < len(q.waiting) {
		w := q.waiting[postponed]
		if !d.room.urgent && w.group.m.IsCatchingUpPeer() {
			postponed++
			continue
		}
		if !q.hasRoom(w.bytes) {
			break
		}
		q.waiting = slices.Delete(q.waiting, postponed, postponed+1)
		in := d.input(raft.InSnap)
		in.Snap.Kind = raft.SnapWanted
		if w.group.step(in); w.group.view.Taking {
			q.running = append(q.running, w)
		}
	}
	d.host.cutting.Store(len(q.running) > 0)
	d.host.putsOff.Store(postponed > 0)
	if q.rewrite && len(q.running)+postponed == 0 {
		q.rewrite = false
		d.host.rewriting.Store(false)
	}
}

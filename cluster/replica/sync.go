package replica

import (
	"slices"
	"time"

	"duva/actor"
	"duva/persist"
)

// Under FsyncEverySec the syncer waits for the disk, and the log actor goes on writing. The log allows one sync at a time, so a flush
// that needs its own, a new policy and the end wait until the syncer has finished. All flushes wait for a sync that takes more than
// a second. So a slow disk sets the pace, and a power cut loses two seconds at most.

// syncState is the log actor's part of a sync that the syncer runs. The zero value means that there is none.
type syncState struct {
	began  int64  // see Host.flushing
	next   bool   // the next sync is due
	batch  *batch // its Saves are appended, and its flush waits for the sync
	policy bool   // a new policy waits for it
}

func (s *syncState) running() bool { return s.began != 0 }

// overdue reports whether the sync has taken so long that all flushes must wait for it.
func (s *syncState) overdue(now int64) bool { return time.Duration(now-s.began) >= time.Second }

// syncEnded returns a sync that the syncer has run.
type syncEnded struct{ s *persist.Syncing }

func (syncEnded) toLog() {}

// Sync makes all flushes durable that were written so far, whatever the policy. Then it calls done, in a turn of the log actor. synced is
// false if the log has ended or failed. The caller bounds the number of calls under way.
func (h *Host) Sync(done func(synced bool)) {
	actor.After(h.sys, 0, h.log, logMessage(&syncOrder{done: done})) // a timer's message finds room in a full mailbox
}

// syncOrder is a call of Host.Sync.
type syncOrder struct {
	number uint64 // of the last flush that must be durable
	done   func(synced bool)
}

func (*syncOrder) toLog() {}

// order accepts a call of Host.Sync.
func (a *logActor) order(o *syncOrder) {
	o.number = a.log.Number()
	a.orders = append(a.orders, o)
	a.serveOrders()
}

// serveOrders ends the calls of Host.Sync whose flushes are durable or never will be, and begins a sync for the others.
func (a *logActor) serveOrders() {
	for len(a.orders) > 0 && (a.ended || a.orders[0].number <= a.log.Durable()) {
		a.orders[0].done(!a.ended)
		a.orders = slices.Delete(a.orders, 0, 1)
	}
	if len(a.orders) > 0 {
		a.beginSync()
	}
}

// syncer syncs the log. Its turns wait for the disk. Its mailbox has one message at most.
type syncer struct{ host *Host }

func (s syncer) Receive(sync *persist.Syncing) {
	began := s.host.sys.Elapsed()
	sync.Run()
	s.host.countSync(began)
	s.host.log.Tell(syncEnded{sync})
}

// Syncs returns how often flushes were made durable since the start, and the time that this took. A flush that syncs
// counts with its write, because one system call may do both.
func (h *Host) Syncs() (count int64, took time.Duration) {
	return h.syncs.Load(), time.Duration(h.syncTime.Load())
}

// countSync records a sync that has just ended.
func (h *Host) countSync(began time.Duration) {
	h.syncTime.Add(int64(h.sys.Elapsed() - began))
	h.syncs.Add(1)
}

// beginSync orders a sync from the syncer, unless one is under way or all flushes are durable.
func (a *logActor) beginSync() {
	if a.ended || a.sync.running() || a.log.Durable() == a.log.Number() {
		return
	}
	a.sync.began = a.now()
	a.host.flushing.Store(a.sync.began)
	a.syncer.Tell(a.log.BeginSync())
}

// synced ends a sync, and does the work that has waited for it.
func (a *logActor) synced(s *persist.Syncing) {
	ended := a.sync
	a.sync = syncState{}
	a.host.flushing.Store(0)
	// After a failed sync the system may have dropped the pages, so no waiting flush or order may succeed.
	if a.check(a.log.Synced(s)) {
		return
	}
	// The policy comes first, so that a change to FsyncAlways also holds for the flush that has waited.
	if ended.policy {
		a.setPolicy()
	}
	// The driver has only this batch, and sends no further Save until it returns.
	if ended.batch != nil {
		a.batch = ended.batch
		a.flush()
	}
	if !a.ended {
		a.keepHouse(true) // Clean does nothing during a sync
	}
	// A tick has passed meanwhile. Waiting for the next one would let a power cut lose another second.
	if ended.next {
		a.beginSync()
	}
	a.serveOrders()
}

// setPolicy passes the latest policy to the log.
func (a *logActor) setPolicy() {
	if a.sync.running() {
		a.sync.policy = true
		return
	}
	a.waitsForDisk()
	a.check(a.log.SetFsync(*a.host.policy.Swap(nil)))
}

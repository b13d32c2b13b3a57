package replica

import (
	"math"
	"slices"
	"time"

	"duva/actor"
	"duva/persist"
)

// With FsyncEverySec, the syncer waits for the disk while the log actor keeps writing. The log allows only one sync at
// a time, so a flush that needs its own sync, a policy change, and shutdown all wait for the syncer. If a sync takes
// more than a second, every flush waits for it. A slow disk therefore applies backpressure, and a power failure loses
// at most two seconds of writes.

// syncState is the log actor's record of the sync that the syncer is running. The zero value means that none is
// running.
type syncState struct {
	began  int64  // when the sync started; see Host.flushing
	next   bool   // the next sync is already due
	batch  *batch // a batch whose Saves are appended, but whose flush is waiting for the sync
	policy bool   // a policy change is waiting for the sync
}

func (s *syncState) running() bool { return s.began != 0 }

// overdue reports whether the sync has taken so long that all flushes must wait for it.
func (s *syncState) overdue(now int64) bool { return time.Duration(now-s.began) >= time.Second }

// syncEnded hands a finished sync back to the log actor.
type syncEnded struct{ s *persist.Syncing }

func (syncEnded) toLog() {}

// Sync makes all entries applied so far durable, regardless of the fsync policy, and calls done from the log actor.
// The argument synced is false if the log has been closed or has failed, or if the Host has no disk. The caller must
// limit the number of calls in flight.
func (h *Host) Sync(done func(synced bool)) {
	o := &syncOrder{saves: h.ahead.needed.Load(), done: done}
	actor.After(h.sys, 0, h.log, logMessage(o)) // unlike Tell, a timer gets through a full mailbox
}

// syncOrder is a call of Host.Sync.
type syncOrder struct {
	saves  uint64 // the last Save that must be written first: see appliedAhead
	number uint64 // the last flush that must be durable, or unwritten
	done   func(synced bool)
}

func (*syncOrder) toLog() {}

// unwritten stands for the number of a flush that has yet to happen.
const unwritten = math.MaxUint64

// order queues a call to Host.Sync.
func (a *logActor) order(o *syncOrder) {
	o.number = unwritten
	a.orders = append(a.orders, o)
	a.serveOrders()
}

// serveOrders completes the Host.Sync calls whose flushes are durable or never will be, and starts a sync for the rest.
func (a *logActor) serveOrders() {
	for _, o := range a.orders {
		if o.saves <= a.host.ahead.written.Load() {
			o.number = min(o.number, a.log.Number())
		}
	}
	for len(a.orders) > 0 && (a.ended || a.orders[0].number <= a.log.Durable()) {
		a.orders[0].done(!a.ended)
		a.orders = slices.Delete(a.orders, 0, 1)
	}
	if len(a.orders) > 0 {
		a.beginSync()
	}
}

// syncer is the actor that syncs the log, and so blocks on the disk. Its mailbox holds at most one message.
type syncer struct{ host *Host }

func (s syncer) Receive(sync *persist.Syncing) {
	began := s.host.sys.Elapsed()
	sync.Run()
	s.host.countSync(began)
	s.host.log.Tell(syncEnded{sync})
}

// Syncs returns the number of syncs since startup, and their total duration. For a flush that syncs, the duration
// includes the write, because one system call may do both.
func (h *Host) Syncs() (count int64, took time.Duration) {
	return h.syncs.Load(), time.Duration(h.syncTime.Load())
}

// countSync records a sync that has just ended.
func (h *Host) countSync(began time.Duration) {
	h.syncTime.Add(int64(h.sys.Elapsed() - began))
	h.syncs.Add(1)
}

// beginSync asks the syncer for a sync, unless one is running or all flushes are already durable.
func (a *logActor) beginSync() {
	if a.ended || a.sync.running() || a.log.Durable() == a.log.Number() {
		return
	}
	a.sync.began = a.now()
	a.host.flushing.Store(a.sync.began)
	a.syncer.Tell(a.log.BeginSync())
}

// synced handles the end of a sync, and does the work that was waiting for it.
func (a *logActor) synced(s *persist.Syncing) {
	ended := a.sync
	a.sync = syncState{}
	a.host.flushing.Store(0)
	// After a failed sync, the kernel may have dropped the dirty pages, so no waiting flush or Sync call may succeed.
	if a.check(a.log.Synced(s)) {
		return
	}
	// Set the policy first, so that a change to FsyncAlways also applies to the waiting flush.
	if ended.policy {
		a.setPolicy()
	}
	// Resume the waiting flush. Nothing else would, because the driver sends no more Saves until it gets its only batch
	// back.
	if ended.batch != nil {
		a.batch = ended.batch
		a.flush()
	}
	if !a.ended {
		a.keepHouse(true) // catch up, because persist.Log.Clean does nothing during a sync
	}
	// A tick was missed during the sync. Waiting for the next one would let a power failure lose another second of
	// writes.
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

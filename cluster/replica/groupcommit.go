package replica

import (
	"time"

	"duva/raft"
)

const (
	minFlushGroups = 2        // no delay if the average flush has fewer groups, since there are few writers
	maxFlushBytes  = 32 << 10 // no delay after a larger flush, since more batching would gain nothing
	maxFlushDelay  = raft.Time(250 * time.Microsecond)
)

// groupCommit lets more writes share one fsync. When a sync finishes, it releases acknowledgements and replies, which
// soon trigger more entries. If the next sync started immediately, those entries would just miss it and have to wait
// for two syncs. So with FsyncAlways, a node with many writers delays the next flush by half the duration of the last
// one, up to maxFlushDelay.
type groupCommit struct {
	groups float64   // moving average of the number of groups per flush
	began  raft.Time // when the last flush started
	until  raft.Time // no flush may start before this time
	wake   func()    // triggers a drain
}

// groupCommitDue is sent when the delay ends.
type groupCommitDue struct{}

func (groupCommitDue) toDriver() {}

// delayNextFlush is called after a flush, and starts the delay if it is worthwhile.
func (d *driver) delayNextFlush(b *batch) {
	w := &d.groupCommit
	w.until = 0
	w.groups += (float64(len(b.parts)) - w.groups) / 16
	if !b.synced || w.groups < minFlushGroups || b.bytes > maxFlushBytes || d.ending {
		return
	}
	if w.wake == nil {
		w.wake = func() { d.ref.TellHere(groupCommitDue{}) }
	}
	now := d.host.now()
	wait := min((now-w.began)/2, maxFlushDelay)
	if d.host.sys.Delay(time.Duration(wait), w.wake) {
		w.until = now + wait
	}
}

// flushWaits reports whether the next flush has to wait.
func (d *driver) flushWaits() bool { return d.stepped < d.groupCommit.until && !d.ending }

package replica

import (
	"time"

	"duva/raft"
)

const (
	leastFlushGroups  = 2        // with fewer groups in the average flush, there are few writers
	mostFlushBytes    = 32 << 10 // a longer flush gains nothing by growing
	longestFlushDelay = raft.Time(250 * time.Microsecond)
)

// groupCommit lets more writes share one fsync. The end of a sync releases acknowledgements and replies, which soon
// bring further entries. If the next sync began at once, those would just miss it, and wait for two. So a node with
// many writers delays the next flush by half the time of the last one, and by longestFlushDelay at most.
type groupCommit struct {
	groups float64   // in a flush: a moving average
	began  raft.Time // the last flush
	until  raft.Time // no flush begins earlier
	wake   func()    // causes a drain
}

// groupCommitDue arrives at the end of the wait.
type groupCommitDue struct{}

func (groupCommitDue) toDriver() {}

// delayNextFlush begins the wait after a flush, if that pays.
func (d *driver) delayNextFlush(b *batch) {
	w := &d.groupCommit
	w.until = 0
	w.groups += (float64(len(b.parts)) - w.groups) / 16
	if !b.synced || w.groups < leastFlushGroups || b.bytes > mostFlushBytes || d.ending {
		return
	}
	if w.wake == nil {
		w.wake = func() { d.ref.TellHere(groupCommitDue{}) }
	}
	now := d.host.now()
	wait := min((now-w.began)/2, longestFlushDelay)
	if d.host.sys.Delay(time.Duration(wait), w.wake) {
		w.until = now + wait
	}
}

// flushWaits reports whether the next flush has to wait.
func (d *driver) flushWaits() bool { return d.stepped < d.groupCommit.until && !d.ending }

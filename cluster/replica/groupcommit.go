package replica

import (
	"time"

	"duva/raft"
)

// The end of a sync releases acknowledgements and replies, which soon bring further entries. If the next sync began at
// once, those would just miss it. So a node with many clients waits for a part of the time of a sync.
const (
	gatherGroups  = 2        // with fewer groups in the average flush, there are few writers
	gatherBytes   = 32 << 10 // a longer flush gains nothing by growing
	longestGather = raft.Time(250 * time.Microsecond)
)

// gathering is the driver's wait between two syncs.
type gathering struct {
	groups float64   // in a flush: a moving average
	began  raft.Time // the last flush
	until  raft.Time // no flush begins earlier
	wake   func()    // causes a drain
}

// gathered arrives at the end of the wait.
type gathered struct{}

func (gathered) toDriver() {}

// gather begins the wait after a flush, if that pays.
func (d *driver) gather(b *batch) {
	w := &d.gathering
	w.until = 0
	w.groups += (float64(len(b.parts)) - w.groups) / 16
	if !b.synced || w.groups < gatherGroups || b.bytes > gatherBytes || d.ending {
		return
	}
	if w.wake == nil {
		w.wake = func() { d.ref.TellHere(gathered{}) }
	}
	now := d.host.now()
	wait := min((now-w.began)/2, longestGather)
	if d.host.sys.Delay(time.Duration(wait), w.wake) {
		w.until = now + wait
	}
}

// gathers reports whether the next flush has to wait.
func (d *driver) gathers() bool { return d.stepped < d.gathering.until && !d.ending }

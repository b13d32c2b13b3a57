package clustertest

import "time"

// pace decides when clients send their commands.
//
// A fault shows a defect only if commands are under way when it strikes, or right after the cluster has recovered. Commands at other
// times mostly cost processor time. So a rush begins shortly before each fault, and whenever a group has a new leader: all clients
// send their next commands at once. Between the rushes they take their time.
type pace struct {
	until   time.Duration // the end of the latest rush
	resting []rest        // all rests that have begun since then
}

// rest is the time between two commands of a client.
type rest struct {
	next func()
	stop func() bool
}

const (
	rushTime  = 2 * time.Millisecond   // a fault strikes within this time after the beginning of its rush
	rushThink = 500 * time.Microsecond // the longest rest during a rush
	rushGap   = 20 * time.Millisecond  // between two rushes for new leaders, because many groups elect one at the same time
)

// rest calls next after a random time of up to d, or when a rush begins.
func (w *World) rest(d time.Duration, next func()) {
	if w.Elapsed() < w.pace.until {
		w.After(w.upTo(rushThink), next)
		return
	}
	w.pace.resting = append(w.pace.resting, rest{next, w.After(w.upTo(d), next)})
}

// rush wakes all clients that rest.
func (w *World) rush() {
	w.pace.until = w.Elapsed() + rushTime
	for _, r := range w.pace.resting {
		if r.stop() {
			w.After(w.upTo(rushThink), r.next)
		}
	}
	w.pace.resting = nil
}

// elected begins a rush soon after a group has a new leader, unless there just was one.
func (w *World) elected() {
	w.After(w.upTo(rushTime+2*w.Plan.SyncMax), func() {
		if w.Elapsed() > w.pace.until+rushGap {
			w.rush()
		}
	})
}

package clustertest

import "time"

// pace decides when clients send their commands.
//
// A fault only exposes a bug if commands are in flight when it strikes, or right after the cluster recovers. Commands
// at other times mostly waste CPU. We therefore start a "rush", in which all clients send their next commands at once,
// around most faults and after elections. Between rushes, clients send slowly.
type pace struct {
	until   time.Duration // when the latest rush ends
	resting []rest        // the rests that have started since the last rush
}

// rest is a client's pause between two commands.
type rest struct {
	next func()
	stop func() bool
}

const (
	rushTime  = 2 * time.Millisecond   // the length of a rush; a random fault strikes within it
	rushThink = 500 * time.Microsecond // the longest rest during a rush
	rushGap   = 20 * time.Millisecond  // minimum gap between election rushes; many groups elect at once
)

// rest calls next after a random delay of up to d, or earlier if a rush starts.
func (w *World) rest(d time.Duration, next func()) {
	if w.Elapsed() < w.pace.until {
		w.After(w.upTo(rushThink), next)
		return
	}
	w.pace.resting = append(w.pace.resting, rest{next, w.After(w.upTo(d), next)})
}

// rush wakes up all resting clients.
func (w *World) rush() {
	w.pace.until = w.Elapsed() + rushTime
	for _, r := range w.pace.resting {
		if r.stop() {
			w.After(w.upTo(rushThink), r.next)
		}
	}
	w.pace.resting = nil
}

// elected starts a rush shortly after a group elects a new leader, unless there has just been a rush.
func (w *World) elected() {
	w.After(w.upTo(rushTime+2*w.Plan.SyncMax), func() {
		if w.Elapsed() > w.pace.until+rushGap {
			w.rush()
		}
	})
}

package stopwatch

import "time"

// Cause is the reason for a part of a request's time.
type Cause uint8

// The causes.
const (
	Disk     Cause = iota // the log of this node
	Majority              // the other replicas, or the election of a leader
	Leader                // the node to which the request was forwarded, with all of its waits
	Origin                // a database or service behind the cache
	Other                 // the work itself, the commands of other clients, and pauses
	Causes                // the number of causes
)

func (c Cause) String() string {
	return [Causes]string{"disk", "majority", "leader", "origin", "other"}[c]
}

// Watch times the requests that have arrived together. The zero value is stopped. All times are those of a clock that
// never jumps.
type Watch struct {
	running  bool
	answered int32 // requests with a reply that Record has yet to count
	arrived  time.Duration
	last     time.Duration // of Start or Lap
	waits    [Other]time.Duration
}

// Running reports whether the watch has been started, and not stopped.
func (w *Watch) Running() bool { return w.running }

// Start notes the arrival of requests.
func (w *Watch) Start(now time.Duration) {
	w.running, w.arrived, w.last = true, now, now
	clear(w.waits[:])
}

// Stop notes that no request is under way.
func (w *Watch) Stop() { w.running = false }

// Lap returns the time since the last call of Start or Lap. Its cause is Other, unless Blame or Skip follows.
func (w *Watch) Lap(now time.Duration) (passed time.Duration) {
	passed, w.last = now-w.last, now
	return passed
}

// Blame gives a part of the last lap a cause.
func (w *Watch) Blame(c Cause, part time.Duration) {
	if c != Other {
		w.waits[c] += part
	}
}

// Skip leaves out a part of the last lap, because the client has asked for that wait.
func (w *Watch) Skip(part time.Duration) { w.arrived += part }

// Answer notes that n more requests have their replies. It is -1 for a request that will be answered a second time.
func (w *Watch) Answer(n int) { w.answered += int32(n) }

// Record counts the answered requests with the time up to the last lap. id is that of their client.
func (w *Watch) Record(t *Tally, id int64) {
	n, s := int64(w.answered), &t.stripes[id&(stripes-1)]
	if n <= 0 {
		return
	}
	w.answered = 0
	rest := w.last - w.arrived
	s.counts[bucketOf(rest)].Add(n)
	for c := range w.waits {
		if wait := w.waits[c]; wait > 0 {
			s.micros[c].Add(n * int64(wait) / 1000)
			rest -= wait
		}
	}
	s.micros[Other].Add(n * int64(rest) / 1000)
}

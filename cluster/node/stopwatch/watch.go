package stopwatch

import "time"

// Cause is a category to which part of a request's latency is attributed.
type Cause uint8

// The causes.
const (
	Disk     Cause = iota // this node's write-ahead log
	Majority              // replication to a quorum, or a leader election
	Leader                // the node that the request was forwarded to, including its own waits
	Origin                // a database or service behind the cache
	Other                 // execution, other clients' commands, and pauses
	Causes                // the number of causes
)

func (c Cause) String() string {
	return [Causes]string{"disk", "majority", "leader", "origin", "other"}[c]
}

// Watch times a group of requests that arrived together. The zero value is stopped. All times must come from a
// monotonic clock.
type Watch struct {
	running  bool
	answered int32 // answered requests that Record has not counted yet
	arrived  time.Duration
	last     time.Duration // time of the last Start or Lap
	waits    [Other]time.Duration
}

// Running reports whether the watch has been started and not yet stopped.
func (w *Watch) Running() bool { return w.running }

// Start records the arrival of a group of requests.
func (w *Watch) Start(now time.Duration) {
	w.running, w.arrived, w.last = true, now, now
	clear(w.waits[:])
}

// Stop records that no request is in flight.
func (w *Watch) Stop() { w.running = false }

// Lap returns the time since the last call to Start or Lap. That time is attributed to Other, unless the caller passes
// it to Blame or Skip.
func (w *Watch) Lap(now time.Duration) (passed time.Duration) {
	passed, w.last = now-w.last, now
	return passed
}

// Blame attributes part of the last lap to cause c.
func (w *Watch) Blame(c Cause, part time.Duration) {
	if c != Other {
		w.waits[c] += part
	}
}

// Skip excludes part of the last lap from the latency, for waits that the client asked for.
func (w *Watch) Skip(part time.Duration) { w.arrived += part }

// Answer records that n more requests have been answered. Pass -1 for a request that will be answered again.
func (w *Watch) Answer(n int) { w.answered += int32(n) }

// Record adds the answered requests to t, with their latency up to the last lap. id is the client's ID, which selects
// the stripe.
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

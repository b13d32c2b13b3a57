package clustertest

import (
	"slices"
	"time"
)

// The random faults overlap and end soon, so no node is healthy for long, and no wait reaches its end. So the delay of
// messages is checked afterwards: first without a fault, and then while one machine is lost for some seconds.

// These are the longest times from the reply to a publisher until the subscribers at healthy nodes have its message.
const (
	usualDelay = 150 * time.Millisecond // less than a replica waits before it publishes a message from its log
	lossDelay  = 4 * time.Second        // after the loss of a machine, as the manual says
)

// timing describes the messages whose delay is limited at present.
type timing struct {
	since time.Duration // they were sent after this time
	limit time.Duration // 0: there is none
	lost  *server       // its clients are exempt; nil: all servers are healthy
}

// checkDelays lets the clients continue in a cluster at rest, of which one machine loses its links and returns.
func (a *announcers) checkDelays() {
	w := a.w
	a.resume()
	a.limitDelay(usualDelay, nil, time.Second/2)

	lost := w.anyServer()
	w.struck(lost, "links lost one by one")
	w.net.lasting = true
	for _, i := range w.Rand.Perm(len(w.servers)) {
		if other := w.servers[i]; other != lost {
			w.rush()
			w.pass(w.upTo([]time.Duration{rushTime, time.Second, 3 * time.Second / 2}[w.Rand.IntN(3)]))
			w.cutLink(lost, other)
			a.announceAt(lost) // its other clients may be waiting for the peer that it has lost
			a.announceAt(lost)
		}
	}
	for _, s := range w.servers { // likewise
		a.announceAt(s)
	}
	a.limitDelay(lossDelay, lost, 2*time.Second)

	w.net.lasting = false
	w.net.heal()
	w.pass(2 * mostWait)
	w.until(restWithin, w.unrest)
	a.check()
}

// resume connects the clients again, and ends the waits for messages that the random faults have lost.
func (a *announcers) resume() {
	w := a.w
	for _, s := range w.servers { // a link that was narrow is healthy only when the frames of that time have arrived
		if left := s.inlet.free - w.Elapsed(); left > 0 {
			w.pass(left)
		}
	}
	a.timing = new(timing)
	for _, s := range w.servers {
		if !slices.ContainsFunc(a.listeners, func(l *listener) bool { return l.open && l.at == s }) {
			a.listenAt(s)
		}
		w.ask(s, "PUBLISH", "unheard", "")
	}
	a.announceEverywhere()
	w.pass(2 * time.Second)
	a.settled = len(a.sent)
	for _, s := range w.servers {
		a.announceAt(s)
	}
}

// limitDelay checks the messages that are sent and acknowledged within the next d. After a loss, the clients then stop.
func (a *announcers) limitDelay(limit time.Duration, lost *server, d time.Duration) {
	a.timing = &timing{a.w.Elapsed(), limit, lost}
	a.w.pass(d)
	if a.timing.limit = 0; lost != nil {
		a.timing = nil
	}
	a.w.pass(limit)
}

// think returns the longest time between two messages of a client.
func (a *announcers) think() time.Duration {
	if a.timing != nil {
		return 400 * time.Millisecond
	}
	return a.w.Plan.Think
}

// expectInTime fails the run if a message that a server has just acknowledged is late.
func (a *announcers) expectInTime(from *server, m *sentMessage) {
	if a.timing == nil || a.timing.limit == 0 || m.at < a.timing.since || from == a.timing.lost {
		return
	}
	t, index := *a.timing, slices.Index(a.sent, m)
	a.w.After(t.limit, func() {
		for _, l := range a.listeners {
			if l.open && l.due <= index && l.at != t.lost && !slices.Contains(m.heardAt, l.at.process) {
				a.w.Failf("message %d %d takes more than %v from %s to %s, although both are healthy",
					m.series, m.number, t.limit, from.name, l.at.name)
			}
		}
		a.w.sometimes("message received within " + t.limit.String())
	})
}

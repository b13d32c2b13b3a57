package clustertest

import (
	"slices"
	"time"
)

// Random faults overlap and are short-lived, so no node stays healthy for long and no timeout runs to completion. We
// therefore check message latency in a separate phase afterwards: first without faults, and then while one machine is
// unreachable for a few seconds.

// The maximum time between a publisher's reply and the delivery of its message to the subscribers on healthy nodes.
const (
	usualDelay = 150 * time.Millisecond // too short for a replica's fallback, which is to publish from its log
	lossDelay  = 4 * time.Second        // after losing a machine, as documented in the manual
)

// timing describes the latency limit that is currently being checked.
type timing struct {
	since time.Duration // only messages sent after this time are checked
	limit time.Duration // 0 for no limit
	lost  *server       // the server whose clients are exempt, or nil if all are healthy
}

// checkDelays resumes the clients on a cluster at rest, and checks message latency while one machine loses its links
// and then recovers.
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
			a.announceAt(lost) // add publishers, because the existing ones may be blocked on the lost peer
			a.announceAt(lost)
		}
	}
	for _, s := range w.servers { // publishers on the other servers may be blocked too
		a.announceAt(s)
	}
	a.limitDelay(lossDelay, lost, 2*time.Second)

	w.net.lasting = false
	w.net.heal()
	w.pass(2 * mostWait)
	w.until(restWithin, w.unrest)
	a.check()
}

// resume reconnects the clients. It then publishes on every server and waits, so that no node is still waiting for a
// message that was lost during the random faults.
func (a *announcers) resume() {
	w := a.w
	for _, s := range w.servers { // a throttled link is only healthy again once its backlog has drained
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

// limitDelay applies limit to the messages that are sent and acknowledged within the next d. If lost is not nil, that
// server's clients are exempt, and all clients stop publishing afterwards.
func (a *announcers) limitDelay(limit time.Duration, lost *server, d time.Duration) {
	a.timing = &timing{a.w.Elapsed(), limit, lost}
	a.w.pass(d)
	if a.timing.limit = 0; lost != nil {
		a.timing = nil
	}
	a.w.pass(limit)
}

// think returns the maximum time between a client's messages.
func (a *announcers) think() time.Duration {
	if a.timing != nil {
		return 400 * time.Millisecond
	}
	return a.w.Plan.Think
}

// expectInTime fails the run if m, which the server has just acknowledged, is delivered late.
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

package requestgate

import (
	"container/list"
	"time"
)

const (
	// LargeBytes is the minimum size of a request that may have to wait.
	LargeBytes = 8 << 10

	// TickTime is the interval between calls to Gate.Tick.
	TickTime = 25 * time.Millisecond

	// A request that takes too long "lapses": it continues, but no longer counts toward Gate.Share. An upload, or a
	// running request that may wait for another server, lapses after slowTicks ticks.
	slowTicks  = 4
	stallTicks = 40 // all requests lapse if none has finished for this many ticks

	// The stallTicks timeout doubles for each Share of overdue requests, up to maxDoublings times. Otherwise a slow
	// disk or slow scripts would let another Share in every second.
	maxDoublings = 4

	// overheadBytes is the memory that a request needs in addition to its arguments, for its input buffer and its
	// execution state.
	overheadBytes = 40 << 10
)

type state uint8

const (
	idle state = iota
	waiting
	lapsed
	overdue  // lapsed through the stallTicks timeout while running
	admitted // this and the following states count toward the share
	uploading
	running
)

// Ticket tracks one client's request at a Gate. The zero value is idle.
type Ticket[C any] struct {
	Client C

	bytes     int64
	abandoned int64         // this ticket's contribution to Gate.abandoned
	place     *list.Element // element in Gate.queue, while waiting
	index     int32         // index in Gate.holders, while it counts toward the share
	state     state
	slow      bool  // depends on the client or another server, so it lapses after slowTicks
	ticks     uint8 // ticks since it became slow
	asked     bool  // the request went through Ask, whether or not it had to wait
}

// Waits reports whether the server must hold off reading the rest of the request.
func (t *Ticket[C]) Waits() bool { return t.state == waiting }

// Gate limits the memory used by a server's large requests. The zero value admits everything.
type Gate[C any] struct {
	Share int64 // memory budget for large requests, or 0 for no limit

	queue   list.List    // waiting *Tickets, at most one per client
	holders []*Ticket[C] // the tickets that count toward the share
	held    int64        // total bytes of holders
	slow    int64        // the part of held that belongs to slow tickets

	// lapses records how many bytes of slow tickets lapsed in each recent tick. Up to that many bytes of the current
	// slow tickets are exempt from the share, which lets more requests in. Otherwise a queue of stalled uploads would
	// advance by only one Share every slowTicks.
	lapses [slowTicks]int64

	// owed is the total size of the finished requests that bypassed the queue because they never called Ask. The same
	// amount is admitted from the queue even if the gate is full, so that such requests cannot starve it.
	owed int64

	abandoned int64 // see Figures
	overdue   int64 // total bytes of overdue tickets
	stalled   int   // ticks since a running request last finished, or since there were no holders
	delays    int64 // see Figures
}

// Figures holds a Gate's statistics.
type Figures struct {
	Bytes     int64 // total size of the requests that count toward the share
	Waiting   int   // number of requests waiting now
	Delays    int64 // number of requests that have ever had to wait
	Abandoned int64 // total size of the unfinished requests that Abandon admitted
}

// Figures returns the current statistics.
func (g *Gate[C]) Figures() Figures { return Figures{g.held, g.queue.Len(), g.delays, g.abandoned} }

// Congested reports whether the socket buffers of the waiting requests, plus the abandoned requests, may exceed share.
func (f Figures) Congested(share int64) bool {
	const socketBytes = 64 << 10 // roughly what Linux buffers for an unread request
	return int64(f.Waiting)*socketBytes+f.Abandoned > share
}

// Active reports whether the gate has anything to do on Tick.
func (g *Gate[C]) Active() bool {
	return len(g.holders) > 0 || g.queue.Len() > 0 || g.lapses != [slowTicks]int64{}
}

// Shut reports whether a new large request would have to wait.
func (g *Gate[C]) Shut() bool { return g.queue.Len() > 0 || g.full() }

func (g *Gate[C]) full() bool {
	var excused int64
	for _, bytes := range g.lapses {
		excused += bytes
	}
	return g.Share != 0 && g.held-min(g.slow, excused) >= g.Share
}

// weigh returns how much a request of the given length counts toward the share. The cap keeps a single request from
// filling the gate.
func (g *Gate[C]) weigh(length int) int64 { return min(int64(length)+overheadBytes, g.Share/2) }

// Ask announces an incomplete request, or updates its length. Once admitted, a request never waits again.
func (g *Gate[C]) Ask(t *Ticket[C], length int) {
	bytes := g.weigh(length)
	switch {
	case t.state >= admitted:
		g.hold(t, t.state, bytes, t.slow)
	case t.state == overdue: // leave t.bytes alone, because Gate.overdue includes it
	case t.state != idle:
		t.bytes = bytes
	case g.Shut():
		t.state, t.bytes = waiting, bytes
		t.place = g.queue.PushBack(t)
		g.delays++
	default:
		g.hold(t, admitted, bytes, false)
	}
	t.asked = true
}

// Admit returns the next waiting ticket that may proceed, or nil.
func (g *Gate[C]) Admit() *Ticket[C] {
	if g.queue.Len() == 0 {
		g.owed = 0
		return nil
	}
	t := g.queue.Front().Value.(*Ticket[C])
	if g.full() && g.owed < t.bytes {
		return nil
	}
	g.owed = max(0, g.owed-t.bytes)
	g.hold(t, admitted, t.bytes, false)
	return t
}

// Abandon immediately admits a waiting request whose client has closed the connection. The application considers that
// request finished, so it must not run after the commands that the application sends next. Such requests are only
// limited by Figures.Congested.
func (g *Gate[C]) Abandon(t *Ticket[C]) {
	if t.state == waiting {
		t.abandoned = t.bytes
		g.abandoned += t.bytes
		g.hold(t, admitted, t.bytes, false)
	}
}

// Upload records that the server is ready to read the rest of an admitted request, so any further delay is the
// client's.
func (g *Gate[C]) Upload(t *Ticket[C]) {
	if t.state == admitted {
		t.ticks = 0
		g.hold(t, uploading, t.bytes, true)
	}
}

// Run records that a request has been read completely. slow indicates that it may wait for another server, such as an
// origin.
func (g *Gate[C]) Run(t *Ticket[C], length int, slow bool) {
	t.ticks = 0
	g.hold(t, running, g.weigh(length), slow)
}

// Leave records that a request has finished, or has started a wait that could last indefinitely.
func (g *Gate[C]) Leave(t *Ticket[C]) {
	if t.state == running || t.state == overdue {
		g.stalled = 0
	}
	if t.state == running && !t.asked {
		g.owed += t.bytes
	}
	g.remove(t, idle)
	t.asked = false
	g.abandoned -= t.abandoned
	t.abandoned = 0
}

// Tick lapses the requests that are taking too long.
func (g *Gate[C]) Tick() {
	copy(g.lapses[1:], g.lapses[:])
	g.lapses[0] = 0
	g.stalled++
	stalled := g.stalled >= stallTicks<<min(g.overdue/max(g.Share, 1), maxDoublings)
	for i := len(g.holders) - 1; i >= 0; i-- { // iterate backwards, because remove swaps in the last ticket
		t := g.holders[i]
		if t.slow {
			t.ticks++
		}
		switch {
		case t.slow && t.ticks >= slowTicks:
			g.lapses[0] += t.bytes
			g.remove(t, lapsed)
		case stalled && t.state == running:
			g.remove(t, overdue)
			g.overdue += t.bytes
		case stalled:
			g.remove(t, lapsed)
		}
	}
	if len(g.holders) == 0 {
		g.stalled = 0
	}
}

// hold moves a ticket to a state that counts toward the share.
func (g *Gate[C]) hold(t *Ticket[C], next state, bytes int64, slow bool) {
	g.remove(t, next)
	t.bytes, t.slow = bytes, slow
	t.index = int32(len(g.holders))
	g.holders = append(g.holders, t)
	g.held += bytes
	if slow {
		g.slow += bytes
	}
}

// remove takes a ticket out of the queue or the holders, and sets its state to next.
func (g *Gate[C]) remove(t *Ticket[C], next state) {
	switch {
	case t.state == waiting:
		g.queue.Remove(t.place)
		t.place = nil
	case t.state == overdue:
		g.overdue -= t.bytes
	case t.state >= admitted:
		last := len(g.holders) - 1
		g.holders[t.index] = g.holders[last]
		g.holders[t.index].index = t.index
		g.holders[last] = nil
		g.holders = g.holders[:last]
		g.held -= t.bytes
		if t.slow {
			g.slow -= t.bytes
		}
	}
	t.state = next
}

package requestgate

import (
	"container/list"
	"time"
)

const (
	// LargeBytes is the length from which a request may have to wait.
	LargeBytes = 8 << 10

	// TickTime is the time between two calls of Gate.Tick.
	TickTime = 25 * time.Millisecond

	slowTicks  = 4  // after so many, an upload lapses
	stallTicks = 40 // after so many without the end of a request, all requests lapse

	// stallTicks doubles for each share that has lapsed in this way and still runs, but at most so often. Otherwise a
	// slow disk or slow scripts would let in another share in each second.
	mostDoublings = 4

	// overheadBytes is the memory of a request beside its arguments: a buffer for input, and its round.
	overheadBytes = 40 << 10
)

type state uint8

const (
	idle state = iota
	waiting
	lapsed
	overdue  // it has lapsed while it ran
	admitted // this state and the following ones count
	uploading
	running
)

// Ticket is the place of one client at a Gate. The zero value has no request.
type Ticket[C any] struct {
	Client C

	bytes     int64
	abandoned int64         // its part of Gate.abandoned
	place     *list.Element // in Gate.queue, while it waits
	index     int32         // in Gate.holders, while it counts
	state     state
	slow      bool  // it depends on a client or on another server, and lapses after slowTicks
	ticks     uint8 // since it became slow
	asked     bool  // the request has passed through the queue, or has found room
}

// Waits reports whether the server must not read the rest of the request yet.
func (t *Ticket[C]) Waits() bool { return t.state == waiting }

// Gate counts the large requests of one server. The zero value admits all of them.
type Gate[C any] struct {
	Share int64 // the memory for large requests; 0: no limit

	queue   list.List    // of *Ticket; at most one for each client
	holders []*Ticket[C] // the tickets that count
	held    int64        // their bytes
	slow    int64        // the part of held whose tickets are slow

	// lapses has the bytes of the slow tickets that have lapsed in each of the last ticks. As many more may be slow
	// without counting. Otherwise each few stalled uploads in the queue would delay the rest by another slowTicks.
	lapses [slowTicks]int64

	// owed has the bytes of requests that have ended without having asked. As many bytes of the queue are admitted even
	// if the gate is full, so that such requests cannot starve it.
	owed int64

	abandoned int64 // see Figures
	overdue   int64 // bytes of the overdue tickets
	stalled   int   // ticks since a running request has ended
	delays    int64 // see Figures
}

// Figures describe a Gate.
type Figures struct {
	Bytes     int64 // of the requests that count
	Waiting   int   // requests
	Delays    int64 // requests that have had to wait so far
	Abandoned int64 // bytes of the requests that Abandon has admitted, until they end
}

// Figures returns the present figures.
func (g *Gate[C]) Figures() Figures { return Figures{g.held, g.queue.Len(), g.delays, g.abandoned} }

// Congested reports whether the sockets of the waiting requests and the abandoned requests may exceed a share.
func (f Figures) Congested(share int64) bool {
	const socketBytes = 64 << 10 // Linux holds about that much of a request that nobody reads
	return int64(f.Waiting)*socketBytes+f.Abandoned > share
}

// Active reports whether any request counts or waits.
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

// weigh returns the bytes that a request of some length counts. No single request fills the gate.
func (g *Gate[C]) weigh(length int) int64 { return min(int64(length)+overheadBytes, g.Share/2) }

// Ask announces an incomplete request, or corrects its length. A request that was admitted never waits again.
func (g *Gate[C]) Ask(t *Ticket[C], length int) {
	bytes := g.weigh(length)
	switch {
	case t.state >= admitted:
		g.hold(t, t.state, bytes, t.slow)
	case t.state == overdue: // it keeps the bytes that Gate.overdue has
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

// Admit returns the next ticket that need not wait any longer, or nil.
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

// Abandon admits a waiting request whose client has closed its connection. The client takes the request for past, so it
// must not run after the commands that the application sends next. Only Figures.Congested limits such requests.
func (g *Gate[C]) Abandon(t *Ticket[C]) {
	if t.state == waiting {
		t.abandoned = t.bytes
		g.abandoned += t.bytes
		g.hold(t, admitted, t.bytes, false)
	}
}

// Upload reports that the server is ready for the rest of an admitted request, so that any delay is the client's.
func (g *Gate[C]) Upload(t *Ticket[C]) {
	if t.state == admitted {
		t.ticks = 0
		g.hold(t, uploading, t.bytes, true)
	}
}

// Run reports that a request is complete. slow says whether it may wait for another server, such as an origin.
func (g *Gate[C]) Run(t *Ticket[C], length int, slow bool) {
	t.ticks = 0
	g.hold(t, running, g.weigh(length), slow)
}

// Leave reports that a request has ended, or has begun a wait that may take any time.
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

// Tick lets the requests lapse that take too long.
func (g *Gate[C]) Tick() {
	copy(g.lapses[1:], g.lapses[:])
	g.lapses[0] = 0
	g.stalled++
	stalled := g.stalled >= stallTicks<<min(g.overdue/max(g.Share, 1), mostDoublings)
	for i := len(g.holders) - 1; i >= 0; i-- { // backwards, because remove moves the last ticket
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

// hold moves a ticket to a state that counts.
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

// remove takes a ticket from the queue or from the holders, and sets its state.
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

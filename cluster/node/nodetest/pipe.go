package nodetest

import (
	"slices"
	"time"
)

// pipe is one direction of a virtual connection. Bytes arrive in order, each piece after a delay of its own, and wait
// until the receiver reads them:
//
//	send --> in flight --> arrived --> read
//	         |<--- window bytes --->|
type pipe struct {
	w        *World
	window   int // largest number of unread bytes; the sender checks room before it sends
	delay    func() time.Duration
	inFlight []piece
	arrived  []byte
	unread   int // bytes in flight or arrived
	latest   time.Duration
	state    pipeState // as the receiver sees it

	onArrival, onRoom func()
}

// piece is a part of the bytes that arrives at once, or the end of the stream.
type piece struct {
	bytes []byte
	state pipeState // open: only bytes
}

// pipeState describes whether a direction of a connection is still open.
type pipeState uint8

const (
	open   pipeState = iota
	closed           // no more bytes follow, like FIN in TCP
	broken           // the connection was aborted and unread bytes are lost, like RST in TCP
)

func (p *pipe) room() int { return p.window - p.unread }

// send puts b into the pipe, which owns b from now on.
func (p *pipe) send(b []byte) {
	p.unread += len(b)
	p.deliver(piece{bytes: b})
}

// end closes or breaks the pipe after the bytes that were sent before.
func (p *pipe) end(how pipeState) { p.deliver(piece{state: how}) }

func (p *pipe) deliver(x piece) {
	now := p.w.Elapsed()
	p.latest = max(p.latest, now+p.delay())
	p.inFlight = append(p.inFlight, x)
	// Timers that end at the same instant fire in any order. So each timer delivers the first piece in flight, not its
	// own.
	p.w.After(p.latest-now, p.arrive)
}

func (p *pipe) arrive() {
	x := p.inFlight[0]
	p.inFlight = p.inFlight[1:]
	if p.state == broken {
		return
	}
	if len(p.arrived) == 0 {
		p.arrived = slices.Clip(x.bytes)
	} else {
		p.arrived = append(p.arrived, x.bytes...)
	}
	if x.state != open {
		p.state = x.state
	}
	if p.state == broken {
		p.arrived = nil
	}
	p.onArrival()
}

// read copies up to len(b) arrived bytes into b.
func (p *pipe) read(b []byte) int {
	n := copy(b, p.arrived)
	p.arrived = p.arrived[n:]
	if len(p.arrived) == 0 {
		p.arrived = nil
	}
	p.unread -= n
	if n > 0 {
		p.onRoom()
	}
	return n
}

// idle reports whether the receiver has read all bytes.
func (p *pipe) idle() bool { return len(p.inFlight) == 0 && len(p.arrived) == 0 }

package actor

import (
	"sync"
	"sync/atomic"
)

// Booking is a message that takes effect atomically with messages to other actors (see Book). The sender owns it, but
// must not touch it between calling Book and its delivery.
type Booking[M any] struct {
	To      Ref[M]
	Message M

	booking
}

func (b *Booking[M]) deliver() { b.To.a.receiver.Receive(b.Message) }

// booking is a Booking's node in a mailbox's linked list of booked messages.
type booking struct {
	next   *booking
	task   task
	number uint64 // sequence number of the Book call
}

// ledger assigns sequence numbers to the Book calls in a System. The padding keeps its writes off the cache lines that
// every sender reads.
type ledger struct {
	_    [64]byte
	mu   sync.Mutex    // held by Book, so that all mailboxes see bookings in the same order
	last atomic.Uint64 // bookings up to this number are fully queued and may run
	_    [48]byte
}

// Book atomically queues messages for several actors of one System. Every later turn (an actor's handling of one
// message), including a Hold, first runs its actors' booked messages. The messages therefore appear to have all run at
// the instant of the call, even though no actor waits for another.
//
// Book does not wake the actors, so send each of them another message afterwards. It may be called inside a turn, and
// does not allocate.
func Book[M any](all []Booking[M]) {
	l := &all[0].To.a.sys.ledger
	l.mu.Lock()
	number := l.last.Load() + 1
	for i := range all {
		b := &all[i]
		b.task, b.number = b, number
		b.To.a.book(&b.booking)
	}
	l.last.Store(number)
	l.mu.Unlock()
}

// CatchUp runs the messages that have been booked since the current turn began. Only the actor itself may call it.
func (r Ref[M]) CatchUp() { r.a.catchUp() }

func (b *mailbox) book(n *booking) {
	for {
		n.next = b.booked.Load()
		if b.booked.CompareAndSwap(n.next, n) {
			return
		}
	}
}

// catchUp runs the booked messages. The caller must hold the actor's run token, which grants exclusive access.
func (b *mailbox) catchUp() {
	if b.booked.Load() != nil || b.agenda != nil {
		b.runBooked(b.sys.ledger.last.Load())
	}
}

// catchUpHeld runs the booked messages of b and the other actors in its Hold, all up to the same sequence number.
func (b *mailbox) catchUpHeld() {
	for last := b.sys.ledger.last.Load(); b != nil; b = b.link {
		b.runBooked(last)
	}
}

// runBooked runs the bookings in order, up to and including the given sequence number.
func (b *mailbox) runBooked(last uint64) {
	for {
		if b.agenda == nil && b.booked.Load() != nil {
			for n := b.booked.Swap(nil); n != nil; {
				n, n.next, b.agenda = n.next, b.agenda, n
			}
		}
		n := b.agenda
		if n == nil || n.number > last {
			return
		}
		b.agenda = n.next
		n.task.deliver()
	}
}

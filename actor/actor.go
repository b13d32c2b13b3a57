package actor

import "sync"

// Receiver is the behaviour of an actor. The runtime calls Receive for one message at a time, and never while a Hold
// has the actor. Messages of the same sender arrive in order. Receive must not block: the actor would stand still, and
// the goroutine may belong to a client.
type Receiver[M any] interface{ Receive(m M) }

// Ref is the address of an actor that receives messages of type M. Refs are comparable. The zero Ref is not valid.
type Ref[M any] struct{ a *actor[M] }

// actor is a mailbox and the receiver behind it.
type actor[M any] struct {
	mailbox
	receiver Receiver[M]
	letters  sync.Pool // of *letter[M]
}

// Spawn creates an actor with the behaviour r. limit bounds the messages of Tell that wait in its mailbox; further ones
// are refused and counted. name appears in panics, Stats and traces.
func Spawn[M any](s *System, name string, limit int, r Receiver[M]) Ref[M] {
	if limit < 0 {
		panic("actor: negative mailbox limit for " + name)
	}
	a := &actor[M]{receiver: r}
	a.letters.New = func() any { return &letter[M]{to: a} }
	s.register(&a.mailbox, name, limit)
	return Ref[M]{a}
}

// Name returns the name given to Spawn.
func (r Ref[M]) Name() string { return r.a.name }

// Busy reports whether the actor was running or held a moment ago. A sender with messages for several actors can use
// this hint to start with the idle ones.
func (r Ref[M]) Busy() bool { return r.a.word.Load() != nil }

// Token returns the token with which a Hold takes this actor.
func (r Ref[M]) Token() Token { return Token{&r.a.mailbox} }

// Detach makes a worker run the messages that wait for the actor when the present turn ends, instead of a goroutine that has other duties,
// such as the reader of a socket. Only the actor itself may call it, in its turn. Before long work, it calls Detach and sends itself a message.
func (r Ref[M]) Detach() { r.a.detach = true }

// Envelope carries a message whose sender waits for its completion. The sender owns the envelope, but must not touch it
// from Post until the message is completed, usually by Join.Done. An envelope is in one mailbox at a time.
type Envelope[M any] struct {
	Message M

	node
	to *actor[M]
}

func (e *Envelope[M]) deliver() { e.to.receiver.Receive(e.Message) }

// Post sends e.Message. If the actor is idle, Post runs the message before it returns, and up to 64 messages of other
// senders that arrive meanwhile. Post must therefore not be called inside a turn. It does not allocate. After
// System.Stop it does nothing.
func (r Ref[M]) Post(e *Envelope[M]) {
	a := r.a
	direct := a.sys.mode.Load() == modeDirect
	if direct && a.word.CompareAndSwap(nil, &runningNode) {
		a.runNow(e)
		return
	}
	e.to, e.task = a, e
	if !direct {
		a.sys.hand(Delivery{&a.mailbox, &e.node, KindPost})
		return
	}
	if a.enter(&e.node) {
		a.runNow(e)
	}
}

// runNow runs e on the stack of the caller, which owns the token, and then the messages that have arrived meanwhile.
// This is the hot path: its own deferred function is cheaper than that of a runner.
func (a *actor[M]) runNow(e *Envelope[M]) {
	ended := false
	defer func() {
		if !ended {
			a.lost(recover())
		}
	}()
	a.catchUp()
	a.receiver.Receive(e.Message)
	ended = true
	a.count()
	if !a.idle() {
		a.drain(false)
	}
}

// letter carries a message sent by Tell or by a timer. The runtime owns it.
type letter[M any] struct {
	node
	to      *actor[M]
	message M
	timer   bool // does not count towards the limit
}

func (l *letter[M]) deliver() {
	a, m := l.to, l.message
	if !l.timer {
		a.tells.Add(-1)
	}
	*l = letter[M]{to: a}
	a.letters.Put(l)
	a.receiver.Receive(m)
}

// Tell sends m and returns at once, also inside a turn. An idle actor receives m on another goroutine. Tell drops the
// message, counts it and returns false if the mailbox is full or the System has stopped.
func (r Ref[M]) Tell(m M) bool { return r.tell(m, elsewhere) }

// TellHere does the same as Tell, but an idle actor receives m on the goroutine of the caller, like after Post. So it must
// not be called inside a turn. It saves the wake-up of a worker if the caller would only wait for its next input.
func (r Ref[M]) TellHere(m M) bool { return r.tell(m, here) }

// TellNext does the same as Tell, but must be called inside a turn, which should be about to end. An idle actor receives m on
// a goroutine that has just run a turn, usually the present one. If this turn belongs to a Post, that happens in Join.Wait.
// TellNext saves the wake-up of a worker, for which Go often wakes another thread of the process as well.
func (r Ref[M]) TellNext(m M) bool { return r.tell(m, next) }

// place says which goroutine runs an idle actor that receives a message.
type place uint8

const (
	elsewhere place = iota // a worker
	here                   // the goroutine of the sender
	hereOnly               // the same, but a worker runs the messages that arrive meanwhile
	next                   // a goroutine that has just run a turn
)

func (r Ref[M]) tell(m M, at place) bool {
	a := r.a
	if a.sys.Stopped() {
		a.dropped.Add(1)
		return false
	}
	if a.tells.Add(1) > a.limit {
		a.tells.Add(-1)
		a.dropped.Add(1)
		return false
	}
	a.send(m, false, at)
	return true
}

// send queues m in a letter. If the actor is idle, send also chooses the goroutine that runs it.
func (a *actor[M]) send(m M, timer bool, at place) {
	l := a.letters.Get().(*letter[M])
	l.task, l.message, l.timer = l, m, timer
	if a.sys.mode.Load() != modeDirect {
		kind := KindTell
		switch {
		case timer:
			kind = KindTimer
		case at == here:
			kind = KindTellHere
		}
		a.sys.hand(Delivery{&a.mailbox, &l.node, kind})
		return
	}
	if a.enter(&l.node) {
		a.pending = &l.node
		switch at {
		case here:
			a.drain(false)
		case hereOnly:
			a.run(runner{budget: 1})
		case next:
			a.sys.follow(&a.mailbox)
		default:
			a.sys.workers.start(&a.mailbox)
		}
	}
}

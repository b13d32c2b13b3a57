package cache

import (
	"iter"

	"duva/cache/module"
	"duva/cache/types"
	"duva/resp"
)

// slicedRead runs a function that reads a view of a container, one time slice at a time. Unlike a Job, it never has to
// start again, because a view does not change.
type slicedRead struct {
	store  *types.Store
	work   int // left in this slice
	resume func() (struct{}, bool)
	yield  func(struct{}) bool
	stop   func() // ends the function in its pause
}

// readStopped is the panic that unwinds the function of a slicedRead.
type readStopped struct{}

// start prepares the first slice, but doesn't run it.
func (r *slicedRead) start(store *types.Store, read func()) {
	r.store = store
	r.resume, r.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if p := recover(); p != nil && p != (readStopped{}) {
				panic(p)
			}
		}()
		r.yield = yield
		read()
	})
}

// step runs the next slice, and reports whether the function has returned.
func (r *slicedRead) step() (done bool) {
	r.work = jobWork
	_, more := r.resume()
	return !more
}

// pause implements module.Pause.
func (r *slicedRead) pause(work int) {
	if r.work -= work; r.work <= 0 && !r.store.Visiting() && !r.yield(struct{}{}) {
		panic(readStopped{})
	}
}

// scan implements module.MapValue.Scan. The read becomes the call's Remainder if the call may have one.
func (s *Space) scan(c *Call, k *Key, it item, read func(*module.Scan)) {
	if !c.Divisible {
		c.laborious = true
		s.scanInCall(c, it, read)
		return
	}
	var sliced slicedRead
	reply, maySend := &resp.Reply{Proto: c.Reply.Proto}, false
	v := it.container()
	s.remain(c, k, &v, 0, 1, 1, func(part *resp.Reply, _ *types.Container, _, _, _ int) int {
		done := sliced.step()
		if done || maySend {
			part.Swap(reply)
		}
		return int(oneIf(done))
	})
	rest := c.Remainder
	sliced.start(rest.from.Store, func() {
		read(&module.Scan{Map: rest.view.AsMap(), Reply: reply, Pause: sliced.pause, Send: func(work int) {
			if reply.Len() >= partBytes {
				work = jobWork
			}
			maySend = true
			sliced.pause(work)
			maySend = false
		}})
	})
	rest.stop = sliced.stop
}

// scanInCall is like scan, but has finished when it returns.
func (s *Space) scanInCall(c *Call, it item, read func(*module.Scan)) {
	v := s.source(c, it)
	pause := func(work int) {
		s.examined(c, work*copyWork)
		s.pause(c, work)
	}
	read(&module.Scan{Map: v.AsMap(), Reply: c.Reply, Pause: pause, Send: pause})
}

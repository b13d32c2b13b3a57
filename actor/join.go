package actor

import (
	"runtime"
	"sync/atomic"
)

// Join waits for work that its owner has given to actors. The owner calls Add before it sends a message, the receiver
// calls Done when the work is complete, and the owner calls Wait or OnZero. The zero value is ready. A Join can be used
// again after Wait returned true or the function given to OnZero was called. It must not be copied after its first use.
//
// A request to an idle actor costs only one atomic addition, in Done, because the owner counts its own work without
// one. Before the owner parks, it changes word from the completed work to the remaining work, so that Done notices the
// last one.
type Join struct {
	added int64 // the work added, times joinOne; belongs to the owner
	// word is the completed work, times joinOne, while no flag is set. With a flag it is the negative remaining work,
	// times joinOne, plus the flag.
	word   atomic.Int64
	sys    *System
	wake   chan struct{} // with room for one message; created when the owner first parks
	onZero func()
}

const (
	joinParked = 1 // the owner waits for wake
	joinCalls  = 2 // the last Done calls onZero
	joinFlags  = joinParked | joinCalls
	joinOne    = 4 // one unit of work
)

// yields is the number of times that Wait lets other goroutines run before it parks. Parking and waking cost 200 to 300
// ns, and most turns take less.
const yields = 4

// Bind makes Wait return when s stops. An unbound Join waits for ever if its work is lost because s has stopped or an
// actor has panicked.
func (j *Join) Bind(s *System) { j.sys = s }

// Add adds n units of work. Only the owner may call it, before it sends them.
func (j *Join) Add(n int) { j.added += int64(n) * joinOne }

// Done completes one unit of work. Any actor may call it at any later time. Afterwards the caller must not touch memory
// that belongs to the owner.
func (j *Join) Done() {
	if v := j.word.Add(joinOne); v&joinFlags != 0 {
		j.last(v)
	}
}

// last ends the wait if v, the value of word after a Done, shows that no work remains.
func (j *Join) last(v int64) {
	switch {
	case v < 0:
	case v == joinParked:
		j.word.Store(0)
		j.wake <- struct{}{}
	case v == joinCalls:
		f := j.onZero
		j.onZero = nil
		j.word.Store(0)
		f()
	default:
		panic("actor: Join.Done without Add")
	}
}

// Wait returns true when all work is complete. It yields a few times and then parks the goroutine. It must not be
// called inside a turn. Package sim describes Wait in a simulation.
//
// Wait returns false if the Join is bound and its System has stopped. Actors may then still use the Join and the
// messages, so the owner must never use them again.
func (j *Join) Wait() bool { return j.Ready() || j.wait(yields) }

// WaitLong is Wait for work that takes longer than a few turns, for example because it waits for a disk. It parks the
// goroutine at once: each yield would wake a thread of the process that finds nothing to do.
func (j *Join) WaitLong() bool { return j.Ready() || j.wait(0) }

// Ready is Wait for an owner that must not block. It runs the messages of TellNext and reports whether all work is complete. If it
// is not, the owner calls OnZero.
func (j *Join) Ready() bool {
	if j.sys != nil {
		j.sys.runReady()
	}
	return j.complete()
}

// complete reports whether all work is complete. Only the owner may call it, while no flag is set.
func (j *Join) complete() bool { return j.word.Load() == j.added }

func (j *Join) wait(yields int) bool {
	if j.sys != nil && j.sys.sched != nil {
		return j.sys.sched.Wait(j.complete)
	}
	for range yields {
		runtime.Gosched()
		if j.complete() {
			return true
		}
	}
	return j.park()
}

// park waits until the last Done or until the System stops. It reports whether all work is complete.
func (j *Join) park() bool {
	if j.wake == nil {
		j.wake = make(chan struct{}, 1)
	}
	if j.flag(joinParked) {
		return true
	}
	if j.sys == nil {
		<-j.wake
		return true
	}
	select {
	case <-j.wake:
		return true
	case <-j.sys.done:
		return false
	}
}

// OnZero is an alternative to Wait for an owner that must not block. The last Done calls f, or OnZero itself does if no
// work remains. f may run inside a turn, so it must be short and must not call Post, Start or Wait. If the work is
// lost, f is never called.
func (j *Join) OnZero(f func()) {
	j.onZero = f
	if j.flag(joinCalls) {
		j.onZero = nil
		f()
	}
}

// flag sets a flag in word, and changes word from the completed to the remaining work. If no work remains, it resets the
// Join and returns true.
func (j *Join) flag(bit int64) (complete bool) {
	lacking := bit - j.added
	j.added = 0
	switch v := j.word.Add(lacking); {
	case v == bit:
		j.word.Store(0)
		return true
	case v > bit:
		panic("actor: Join.Done without Add")
	}
	return false
}

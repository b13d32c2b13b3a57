package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim"
)

// echo records when it receives a message. It sends the message, less one, to another actor until it is zero.
type echo struct {
	w     *sim.World
	spend time.Duration
	to    actor.Ref[int]
	got   []time.Duration
}

func (e *echo) Receive(m int) {
	e.got = append(e.got, e.w.Elapsed())
	if m == 0 {
		return
	}
	e.w.Spend(e.spend)
	e.to.Tell(m - 1)
}

const ms = time.Millisecond

func TestLongTurnOccupiesItsActorAndDelaysItsMessages(t *testing.T) {
	for seed := range uint64(20) {
		w := sim.New(seed)
		n := w.Node("n")
		b := &echo{w: w}
		a := &echo{w: w, spend: 5 * ms, to: actor.Spawn(n.System(), "b", 9, b)}
		ref := actor.Spawn(n.System(), "a", 9, a)
		ref.Tell(1)
		ref.Tell(1)
		w.RunFor(time.Second)
		assert.Equal(t, []time.Duration{0, 5 * ms}, a.got)
		assert.Equal(t, []time.Duration{5 * ms, 10 * ms}, b.got)
	}
}

func TestPausedNodeRunsAllDueStepsAfterwards(t *testing.T) {
	w := sim.New(7)
	n := w.Node("n")
	a, b := &echo{w: w}, &echo{w: w}
	ref := actor.Spawn(n.System(), "a", 9, a)
	other := actor.Spawn(w.Node("m").System(), "b", 9, b)
	actor.After(n.System(), 3*ms, ref, 0)
	ref.Tell(0)
	other.Tell(0)
	n.Pause(10 * ms)
	w.RunFor(4 * ms)
	assert.Empty(t, a.got)
	assert.Equal(t, []time.Duration{0}, b.got)
	ref.Tell(0)
	w.RunFor(time.Second)
	assert.Equal(t, []time.Duration{10 * ms, 10 * ms, 10 * ms}, a.got)
	n.Pause(ms)
	n.Crash()
	assert.False(t, w.Step(), "no event of a crashed node may remain")
}

func TestASuspendedNodeLosesTimeOnItsMonotonicClock(t *testing.T) {
	w := sim.New(7)
	n := w.Node("n")
	sys := n.System()
	a := &echo{w: w}
	ref := actor.Spawn(sys, "a", 9, a)
	began := sys.Now()
	w.RunFor(ms)
	n.Suspend(10 * ms)
	ref.Tell(0)
	w.RunFor(4 * ms)
	assert.Equal(t, ms, sys.Elapsed())
	n.Suspend(10 * ms) // the two overlap
	w.RunFor(15 * ms)
	assert.Equal(t, []time.Duration{15 * ms}, a.got)
	assert.Equal(t, 6*ms, sys.Elapsed())
	assert.Equal(t, 20*ms, sys.Now().Sub(began))
}

func TestTimersOfANodeMayBeLateAndEarly(t *testing.T) {
	w := sim.New(7)
	n := w.Node("n")
	a := &echo{w: w}
	ref := actor.Spawn(n.System(), "a", 9, a)
	n.Timers = func(d time.Duration) time.Duration { return d*2 - 5*ms }
	actor.After(n.System(), 3*ms, ref, 0)
	actor.After(n.System(), 10*ms, ref, 0)
	n.Timers = nil
	actor.After(n.System(), 5*ms, ref, 0)
	w.RunFor(time.Second)
	assert.Equal(t, []time.Duration{ms, 5 * ms, 15 * ms}, a.got)
}

func TestDelayedMessagesArriveInOrder(t *testing.T) {
	w := sim.New(7)
	n := w.Node("n")
	b := &echo{w: w}
	refB := actor.Spawn(n.System(), "b", 9, b)
	a := actor.Spawn(n.System(), "a", 9, &echo{w: w, to: refB})
	other := actor.Spawn(n.System(), "c", 9, &echo{w: w, to: refB})
	release := n.Delay("a", "b")
	a.Tell(1)
	other.Tell(1)
	w.RunFor(time.Second)
	assert.Len(t, b.got, 1, "the message from c is not delayed")
	a.Tell(1)
	w.RunFor(time.Second)
	release()
	w.RunFor(time.Second)
	assert.Equal(t, []time.Duration{0, 2 * time.Second, 2 * time.Second}, b.got)
}

// between is an actor whose turn lets other actors run.
type between struct {
	w      *sim.World
	to     actor.Ref[int]
	inTurn bool
	during func() int
	seen   []int
}

func (b *between) Receive(int) {
	if b.inTurn {
		panic("two turns run at once")
	}
	b.inTurn = true
	b.to.Tell(0)
	b.seen = append(b.seen, b.during())
	b.w.Yield(10)
	b.seen = append(b.seen, b.during())
	b.to.Tell(0)
	b.inTurn = false
}

func TestOtherActorsRunWhenATurnYields(t *testing.T) {
	w := sim.New(7)
	n, m := w.Node("n"), w.Node("m")
	other, far := &echo{w: w}, &echo{w: w}
	b := &between{w: w, to: actor.Spawn(n.System(), "other", 9, other), during: func() int { return len(other.got) }}
	ref := actor.Spawn(n.System(), "between", 9, b)
	farRef := actor.Spawn(m.System(), "far", 9, far)
	w.Yield(10)
	ref.Tell(0)
	ref.Tell(0)
	w.Step()
	farRef.Tell(0)
	assert.Equal(t, []int{0, 1}, b.seen)
	assert.Empty(t, far.got, "actors of another node must not run")
	w.Run()
	require.Len(t, b.seen, 4)
	assert.Equal(t, 3, b.seen[3], "the other actor has received all earlier messages")
	assert.Len(t, other.got, 4)
	assert.Len(t, far.got, 1)
}

// asker is an actor that counts the steps of others before and after it reads a clock.
type asker struct {
	sys    *actor.System
	others func() int
	seen   [][2]int
}

func (a *asker) Receive(int) {
	before := a.others()
	a.sys.Elapsed()
	a.seen = append(a.seen, [2]int{before, a.others()})
}

func TestOthersRunWhereAStepAsksItsNode(t *testing.T) {
	w := sim.New(7)
	n := w.Node("n")
	other, lane := &echo{w: w}, 0
	a := &asker{sys: n.System(), others: func() int { return len(other.got) + lane }}
	ref := actor.Spawn(n.System(), "asker", 9, a)
	otherRef := actor.Spawn(n.System(), "other", 9, other)
	round := func() {
		ref.Tell(0)
		otherRef.Tell(0)
		n.Schedule("lane", func() { lane++ })
		w.Run()
	}
	round()
	require.Len(t, a.seen, 1)
	assert.Equal(t, a.seen[0][0], a.seen[0][1], "a step is not interrupted by itself")

	n.Interrupt = func() int { return 9 }
	between := 0
	for range 20 {
		round()
		last := a.seen[len(a.seen)-1]
		between += last[1] - last[0]
	}
	assert.Len(t, a.seen, 21, "no actor has two turns at once")
	assert.NotZero(t, between)
	assert.Equal(t, 42, a.others())
}

func TestAStepThatPanicsWithinAnotherLeavesTheWorldInOrder(t *testing.T) {
	w := sim.New(7)
	n := w.Node("n")
	n.Interrupt = func() int { return 9 }
	ran := 0
	n.Schedule("a", func() {
		n.Schedule("b", func() { panic("fault") })
		ran++
	})
	assert.PanicsWithValue(t, "fault", w.Run)
	n.Schedule("c", func() { ran++ })
	w.Run()
	assert.Equal(t, 1, ran, "only c counts, because the panic of b also ended a")
}

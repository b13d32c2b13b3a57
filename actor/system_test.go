package actor_test

import (
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
)

// failure holds the arguments of a call of OnPanic.
type failure struct {
	actor string
	value any
	stack string
}

// newFailing returns a System, and a channel that receives its panics.
func newFailing(t *testing.T) (*actor.System, chan failure) {
	failures := make(chan failure, 8)
	sys := actor.New(actor.Options{OnPanic: func(name string, value any, stack []byte) {
		failures <- failure{name, value, string(stack)}
	}})
	t.Cleanup(sys.Stop)
	return sys, failures
}

func theFault() { panic("fault") }

func TestPanicStaysOutOfTheGoroutineThatRanTheTurn(t *testing.T) {
	sys, failures := newFailing(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	a.Post(envelope(theFault)) // must return
	f := <-failures
	assert.Equal(t, "a", f.actor)
	assert.Equal(t, "fault", f.value)
	assert.Contains(t, f.stack, "theFault")

	a.Post(envelope(func() { t.Error("ran after a panic") }))
	a.Tell(func() { t.Error("ran after a panic") })
	ran := false
	b.Post(envelope(func() { ran = true }))
	assert.True(t, ran, "other actors must continue")
}

func TestPanicInATellIsReported(t *testing.T) {
	sys, failures := newFailing(t)
	spawn(sys, "a").Tell(theFault)
	assert.Equal(t, "a", (<-failures).actor)
}

func TestPanicLeavesTheRunnersOtherActorsAlive(t *testing.T) {
	for _, faulty := range []string{"a", "b", "c"} {
		sys, failures := newFailing(t)
		refs := []actor.Ref[call]{spawn(sys, "a"), spawn(sys, "b"), spawn(sys, "c")}
		free := occupy(refs[2])
		var hold actor.Hold
		var join actor.Join
		hold.Start(func() {}, tokens(refs...)...) // takes a and b, and waits for c
		for _, r := range refs {
			if r.Name() == faulty {
				r.Post(envelope(theFault))
			} else {
				join.Add(1)
				r.Post(envelope(join.Done))
			}
		}
		free() // one goroutine runs the Hold, and then the messages of all three actors
		assert.Equal(t, faulty, (<-failures).actor)
		join.Wait()
	}
}

func TestPanicLeavesTheReceiverOfTellNextAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sys, _ := newFailing(t)
		a, b := spawn(sys, "a"), spawn(sys, "b")
		ran := false
		a.Tell(func() { b.TellNext(func() { ran = true }); theFault() })
		synctest.Wait()
		assert.True(t, ran)
	})
}

func TestPanicInAHoldLosesEveryHeldActor(t *testing.T) {
	sys, failures := newFailing(t)
	a, b, c := spawn(sys, "a"), spawn(sys, "b"), spawn(sys, "c")
	var hold actor.Hold
	hold.Start(theFault, tokens(a, b)...)
	f := <-failures
	assert.Equal(t, "hold of a, b", f.actor)
	assert.Contains(t, f.stack, "theFault")
	for _, r := range []actor.Ref[call]{a, b} {
		r.Post(envelope(func() { t.Error("ran after a panic") }))
	}
	ran := false
	c.Post(envelope(func() { ran = true }))
	assert.True(t, ran)
}

func TestGoexitInATurnIsReported(t *testing.T) {
	sys, failures := newFailing(t)
	spawn(sys, "a").Tell(runtime.Goexit)
	assert.EqualError(t, (<-failures).value.(error), "runtime.Goexit in a turn")
}

// Without OnPanic the process exits with status 2 and logs the stack.
func TestPanicEndsTheProcessByDefault(t *testing.T) {
	if os.Getenv("ACTOR_TEST_PANIC") != "" {
		spawn(actor.New(actor.Options{}), "doomed").Post(envelope(theFault))
		os.Exit(0)
	}
	cmd := exec.Command(os.Args[0], "-test.run", t.Name()+"$")
	cmd.Env = append(os.Environ(), "ACTOR_TEST_PANIC=1")
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	require.True(t, errors.As(err, &exit), "%v: %s", err, out)
	assert.Equal(t, 2, exit.ExitCode())
	assert.Contains(t, string(out), "actor=doomed")
	assert.Contains(t, string(out), "theFault")
}

func TestOptionsExitEndsTheProcessAfterAPanic(t *testing.T) {
	ended := make(chan int, 1)
	log := slog.New(slog.DiscardHandler)
	spawn(actor.New(actor.Options{Logger: log, Exit: func(status int) { ended <- status }}), "doomed").Post(envelope(theFault))
	assert.Equal(t, 2, <-ended)
}

func TestStopReleasesSendersThatWaitForALostActor(t *testing.T) {
	sys, failures := newFailing(t)
	a := spawn(sys, "a")
	a.Post(envelope(theFault))
	<-failures
	var join actor.Join
	join.Bind(sys)
	join.Add(1)
	a.Post(envelope(join.Done))
	waited := make(chan bool)
	go func() { waited <- join.Wait() }()
	sys.Stop()
	assert.False(t, <-waited)
}

func TestNothingIsDeliveredAfterStop(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	begun, gate, returned := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		a.Post(envelope(func() { close(begun); <-gate }))
		close(returned)
	}()
	<-begun
	fail := func() { t.Error("delivered after Stop") }
	var before, after actor.Hold
	a.Post(envelope(fail)) // these messages wait until after Stop
	a.Tell(fail)
	before.Start(fail, tokens(a, b)...)
	sys.Stop()
	sys.Stop() // a second call has no effect
	assert.True(t, sys.Stopped())
	b.Post(envelope(fail))
	assert.False(t, b.Tell(fail))
	after.Start(fail, tokens(b)...)
	close(gate)
	<-returned
}

func TestAfterSendsWhenTheTimeHasPassed(t *testing.T) {
	sys := newSystem(t)
	a := spawn(sys, "a")
	const wait = 2 * time.Millisecond
	begun := sys.Now()
	fired := make(chan time.Time)
	actor.After(sys, wait, a, func() { fired <- sys.Now() })
	assert.GreaterOrEqual(t, (<-fired).Sub(begun), wait)
}

func TestTimersReachAFullMailbox(t *testing.T) {
	sys := newSystem(t)
	a := actor.Spawn(sys, "a", 0, caller{})
	fired := make(chan struct{})
	actor.After(sys, 0, a, func() { close(fired) })
	<-fired
	assert.Equal(t, 0, sys.Stats(nil)[0].Waiting)
}

func TestABusyActorDelaysNoOtherMessageOfItsInstant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sys := newSystem(t)
		a, b := spawn(sys, "a"), spawn(sys, "b")
		fired := make(chan time.Duration, 2)
		release := make(chan struct{})
		defer close(release)
		actor.AtMultiple(sys, time.Minute, a, func() {
			fired <- sys.Elapsed()
			a.Tell(func() { <-release })
		})
		actor.AtMultiple(sys, time.Minute, b, func() { fired <- sys.Elapsed() })
		assert.Equal(t, []time.Duration{time.Minute, time.Minute}, []time.Duration{<-fired, <-fired})
		actor.AtMultiple(sys, time.Minute, b, func() { fired <- sys.Elapsed() })
		assert.Equal(t, 2*time.Minute, <-fired)
	})
}

func TestStoppedTimerDoesNotFire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // uses a virtual clock
		sys := newSystem(t)
		a := spawn(sys, "a")
		stop := actor.After(sys, time.Hour, a, func() { t.Error("fired") })
		later := make(chan struct{})
		actor.After(sys, 2*time.Hour, a, func() { close(later) })
		stop()
		stop()
		<-later
	})
}

func TestTimersEndWithStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sys, other := newSystem(t), newSystem(t)
		actor.After(sys, time.Hour, spawn(sys, "a"), func() { t.Error("fired") })
		later := make(chan struct{})
		actor.After(other, 2*time.Hour, spawn(other, "a"), func() { close(later) })
		sys.Stop()
		<-later
	})
}

func TestSystemUsesTheMachinesClockAndRandomness(t *testing.T) {
	sys := newSystem(t)
	before := time.Now()
	assert.False(t, sys.Now().Before(before))
	assert.GreaterOrEqual(t, sys.NowMillis(), before.UnixMilli())
	assert.NotEqual(t, sys.Uint64(), sys.Uint64())
}

func TestWorkersEndWithTheSystem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // fails if a goroutine remains
		sys := newSystem(t)
		hold := make(chan struct{})
		for range 50 {
			spawn(sys, "a").Tell(func() { <-hold })
		}
		close(hold)
		synctest.Wait()
		for range 50 {
			spawn(sys, "a").Tell(func() {})
		}
	})
}

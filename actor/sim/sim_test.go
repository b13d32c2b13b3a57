package sim_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim"
)

type call func()

type caller struct{}

func (caller) Receive(f call) { f() }

func spawn(sys *actor.System, name string) actor.Ref[call] {
	return actor.Spawn(sys, name, 1000, caller{})
}

func envelope(f call) *actor.Envelope[call] { return &actor.Envelope[call]{Message: f} }

// bank is a world with every kind of event: lanes that use Post and Hold, actors that use Tell and answer late, timers
// and crashes.
type bank struct {
	w       *sim.World
	node    *sim.Node
	balance []int
	refs    []actor.Ref[call]
	served  int
	order   strings.Builder
}

func newBank(seed uint64) *bank {
	b := &bank{w: sim.New(seed)}
	b.node = b.w.Node("n1")
	b.open(b.node.System())
	return b
}

const accounts = 4

func (b *bank) open(sys *actor.System) {
	b.balance = []int{100, 100, 100, 100}
	b.refs = nil
	for i := range accounts {
		ref := spawn(sys, fmt.Sprintf("account/%d", i))
		b.refs = append(b.refs, ref)
		var tick call
		tick = func() {
			fmt.Fprintf(&b.order, "t%d ", i)
			actor.After(sys, time.Duration(1+sys.Uint64()%10)*time.Millisecond, ref, tick)
		}
		tick()
	}
}

// client makes the given number of transfers. Each one uses a Hold of two accounts, and a message to one account that
// the other account answers.
func (b *bank) client(lane string, times int) {
	if times == 0 {
		return
	}
	i := int(b.w.Uint64() % (accounts - 1))
	j := i + 1 + int(b.w.Uint64()%uint64(accounts-1-i))
	join, hold := new(actor.Join), new(actor.Hold)
	join.Add(2)
	refs := b.refs
	refs[i].Post(envelope(func() {
		refs[j].Tell(join.Done)
	}))
	hold.Start(func() {
		b.balance[i]--
		b.balance[j]++
		fmt.Fprintf(&b.order, "%s ", lane)
		join.Done()
	}, refs[i].Token(), refs[j].Token())
	join.OnZero(func() {
		b.served++
		b.node.Schedule(lane, func() { b.client(lane, times-1) })
	})
}

func (b *bank) run() {
	for c := range 5 {
		lane := fmt.Sprintf("c%d", c)
		b.node.Schedule(lane, func() { b.client(lane, 20) })
	}
	b.w.RunFor(50 * time.Millisecond)
}

func TestActorsRunUnchangedInASimulation(t *testing.T) {
	for seed := range uint64(100) {
		b := newBank(seed)
		b.run()
		require.Equal(t, 100, b.served, "seed %d", seed)
		require.Equal(t, 400, b.balance[0]+b.balance[1]+b.balance[2]+b.balance[3], "seed %d", seed)
	}
}

func TestSameSeedSameTrace(t *testing.T) {
	seen := map[uint64]uint64{}
	for seed := range uint64(50) {
		var hashes, steps [2]uint64
		var orders [2]string
		for i := range 2 {
			b := newBank(seed)
			b.run()
			b.node.Crash()
			b.open(b.node.Restart())
			b.run()
			hashes[i], steps[i], orders[i] = b.w.TraceHash(), b.w.Steps(), b.order.String()
		}
		require.Equal(t, hashes[0], hashes[1], "seed %d", seed)
		require.Equal(t, steps[0], steps[1], "seed %d", seed)
		require.Equal(t, orders[0], orders[1], "seed %d", seed)
		other, twice := seen[hashes[0]]
		require.False(t, twice, "seeds %d and %d have the same trace", seed, other)
		seen[hashes[0]] = seed
	}
}

func TestTraceHashCoversNameKindAndTime(t *testing.T) {
	hash := func(setUp func(w *sim.World)) uint64 {
		w := sim.New(1)
		setUp(w)
		for w.Step() {
		}
		return w.TraceHash()
	}
	f := func() {}
	hashes := map[uint64]bool{}
	for _, setUp := range []func(w *sim.World){
		func(w *sim.World) {},
		func(w *sim.World) { w.Schedule("a", f) },
		func(w *sim.World) { w.Schedule("b", f) },
		func(w *sim.World) { w.Schedule("a", f); w.Schedule("a", f) },
		func(w *sim.World) { w.After(1, f) },
		func(w *sim.World) { w.After(2, f) },
		func(w *sim.World) { w.Node("a").After(2, f) },
		func(w *sim.World) { spawn(w.Node("n").System(), "a").Tell(f) },
		func(w *sim.World) { spawn(w.Node("n").System(), "a").Post(envelope(f)) },
		func(w *sim.World) { spawn(w.Node("m").System(), "a").Post(envelope(f)) },
	} {
		hashes[hash(setUp)] = true
	}
	assert.Len(t, hashes, 10)
}

// Two lanes send three messages each to one actor. Over all seeds every interleaving occurs, and the messages of each
// lane always keep their order.
func TestOnlyMessagesOfTheSameSenderKeepTheirOrder(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(500) {
		w := sim.New(seed)
		ref := spawn(w.Node("n").System(), "a")
		got := ""
		for _, lane := range []string{"a", "b"} {
			w.Schedule(lane, func() {
				ref.Post(envelope(func() { got += lane + "1" }))
				ref.Tell(func() { got += lane + "2" })
				var hold actor.Hold
				hold.Start(func() { got += lane + "3" }, ref.Token())
			})
		}
		w.Run()
		seen[got] = true
		for _, lane := range []string{"a", "b"} {
			i, j, k := strings.Index(got, lane+"1"), strings.Index(got, lane+"2"), strings.Index(got, lane+"3")
			require.True(t, 0 <= i && i < j && j < k, "seed %d: %s", seed, got)
		}
	}
	assert.Len(t, seen, 20, "there are 20 interleavings of three and three messages")
}

func TestLanesKeepTheirOrder(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(100) {
		w := sim.New(seed)
		got := ""
		for i := range 2 {
			w.Schedule("a", func() { got += fmt.Sprint("a", i) })
			w.Schedule("b", func() { got += fmt.Sprint("b", i) })
		}
		w.Run()
		require.Less(t, strings.Index(got, "a0"), strings.Index(got, "a1"))
		require.Less(t, strings.Index(got, "b0"), strings.Index(got, "b1"))
		seen[got] = true
	}
	assert.Len(t, seen, 6)
}

// A message to the second actor of a Hold arrives before the Hold if the same sender sent it earlier. Messages to the
// first actor wait while the Hold has it.
func TestHoldKeepsItsSendersOrderAndItsTokens(t *testing.T) {
	overtook := 0
	for seed := range uint64(200) {
		w := sim.New(seed)
		sys := w.Node("n").System()
		a, b := spawn(sys, "a"), spawn(sys, "b")
		var events []string
		w.Observe = func(e sim.Event) { events = append(events, e.Kind+" "+e.Name) }
		var order []string
		w.Schedule("client", func() {
			b.Post(envelope(func() { order = append(order, "before") }))
			new(actor.Hold).Start(func() { order = append(order, "held") }, a.Token(), b.Token())
			a.Post(envelope(func() { order = append(order, "after") }))
		})
		w.Schedule("other", func() {
			a.Post(envelope(func() {}))
		})
		w.Run()
		require.Equal(t, []string{"before", "held", "after"}, order, "seed %d", seed)
		trace := strings.Join(events, ", ")
		first, last := strings.Index(trace, "hold n/a"), strings.Index(trace, "hold n/b")
		require.Less(t, first, last)
		require.NotContains(t, trace[first:last], "post n/a", "seed %d", seed)
		if strings.Contains(trace[first:last], "post n/b") {
			overtook++
		}
	}
	assert.NotZero(t, overtook, "the Hold never had to wait")
}

func TestHoldMayBeStartedInsideATurnForLater(t *testing.T) {
	w := sim.New(1)
	sys := w.Node("n").System()
	a := spawn(sys, "a")
	var hold actor.Hold
	held := false
	a.Tell(func() { hold.StartAfter(sys, time.Second, func() { held = true }, a.Token()) })
	w.RunFor(999 * time.Millisecond)
	assert.False(t, held)
	w.RunFor(time.Millisecond)
	assert.True(t, held)
}

func TestClockMovesFromTimerToTimer(t *testing.T) {
	w := sim.New(1)
	n := w.Node("n")
	sys := n.System()
	ref := spawn(sys, "a")
	begun := w.Now()
	var at []time.Duration
	note := func() { at = append(at, sys.Now().Sub(begun)) }
	actor.After(sys, 3*time.Second, ref, note)
	actor.After(sys, time.Hour, ref, note)
	stop := actor.After(sys, 2*time.Second, ref, func() { t.Error("a stopped timer fired") })
	w.After(time.Second, func() { note(); stop() })
	ref.Tell(note)

	w.Run()
	assert.Equal(t, []time.Duration{0}, at)
	w.RunFor(10 * time.Second)
	assert.Equal(t, []time.Duration{0, time.Second, 3 * time.Second}, at)
	assert.Equal(t, 10*time.Second, w.Now().Sub(begun))
	assert.Equal(t, w.Now().UnixMilli(), sys.NowMillis())
	for w.Step() {
	}
	assert.Equal(t, time.Hour, w.Now().Sub(begun))
}

func TestTimersOfOneInstantFireInRandomOrder(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(100) {
		w := sim.New(seed)
		got := ""
		for _, name := range []string{"a", "b", "c"} {
			w.After(time.Second, func() { got += name })
		}
		w.RunFor(time.Second)
		seen[got] = true
	}
	assert.Len(t, seen, 6)
}

func TestTimerStoppedAtItsInstantDoesNotFire(t *testing.T) {
	fired := 0
	for seed := range uint64(50) {
		w := sim.New(seed)
		var stops [2]func() bool
		for i := range 2 {
			stops[i] = w.After(time.Second, func() {
				fired++
				assert.True(t, stops[1-i]())
				assert.False(t, stops[1-i]())
			})
		}
		w.RunFor(time.Second)
	}
	assert.Equal(t, 50, fired)
}

func TestRunUntilStopsAtItsLimit(t *testing.T) {
	w := sim.New(1)
	done := false
	w.After(time.Minute, func() { done = true })
	isDone := func() bool { return done }
	assert.False(t, w.RunUntil(isDone, time.Second))
	assert.True(t, w.RunUntil(isDone, time.Hour))
	assert.False(t, w.RunUntil(func() bool { return false }, time.Hour), "no step is left")
}

func TestCrashDeletesMailboxesTimersAndLanes(t *testing.T) {
	w := sim.New(1)
	n, other := w.Node("n"), w.Node("other")
	old, far := spawn(n.System(), "a"), spawn(other.System(), "a")
	fail := func() { t.Error("happened after the crash") }
	arrived := 0
	n.Schedule("lane", func() {
		far.Tell(func() { arrived++ }) // leaves the node before the crash
		old.Tell(fail)
		old.Post(envelope(fail))
		new(actor.Hold).Start(fail, old.Token())
		actor.After(n.System(), time.Second, old, fail)
		n.After(time.Second, fail)
		n.Schedule("lane", fail)
		n.Crash()
		old.Tell(fail)
		n.Schedule("lane", fail)
		n.After(time.Second, fail)
	})
	w.After(2*time.Second, func() { arrived++ })
	w.RunFor(time.Minute)
	assert.Equal(t, 2, arrived)
	assert.False(t, n.Up())
	assert.False(t, old.Tell(fail))
	assert.True(t, n.System().Stopped())

	sys := n.Restart()
	assert.True(t, n.Up())
	assert.Same(t, sys, n.System())
	assert.Empty(t, sys.Stats(nil))
	fresh := spawn(sys, "a")
	fresh.Tell(func() { arrived++ })
	n.Schedule("lane", func() { arrived++ })
	assert.False(t, old.Tell(fail), "a Ref of the old life stays invalid")
	w.RunFor(time.Minute)
	assert.Equal(t, 4, arrived)
}

func TestTimersOfOthersSurviveACrash(t *testing.T) {
	w := sim.New(1)
	n := w.Node("n")
	fired := ""
	var stops []func() bool
	for i := range 8 {
		n.After(time.Duration(i)*time.Second, func() { t.Error("fired after the crash") })
		stops = append(stops, w.After(time.Duration(8-i)*time.Second, func() { fired += fmt.Sprint(i) }))
	}
	n.Crash()
	assert.True(t, stops[3]())
	assert.True(t, stops[6]())
	w.RunFor(time.Minute)
	assert.Equal(t, "754210", fired)
}

func TestCrashInsideATurnOfTheNode(t *testing.T) {
	w := sim.New(1)
	n := w.Node("n")
	ref := spawn(n.System(), "a")
	ref.Tell(func() { n.Restart(); ref.Tell(func() { t.Error("the old life received a message") }) })
	w.Run()
	assert.True(t, n.Up())
	assert.Same(t, n, w.Node("n"))
}

func TestNodesHaveTheirOwnRandomNumbersFromTheSeed(t *testing.T) {
	draw := func(seed uint64) [4]uint64 {
		w := sim.New(seed)
		n := w.Node("n")
		return [4]uint64{w.Uint64(), n.System().Uint64(), w.Node("m").System().Uint64(), n.Restart().Uint64()}
	}
	first := draw(1)
	assert.Equal(t, first, draw(1))
	seen := map[uint64]bool{}
	for _, x := range append(first[:], func() []uint64 { d := draw(2); return d[:] }()...) {
		seen[x] = true
	}
	assert.Len(t, seen, 8)
}

func TestWaitRunsTheWorld(t *testing.T) {
	w := sim.New(1)
	n := w.Node("n")
	sys := n.System()
	ref := spawn(sys, "a")
	var join actor.Join
	join.Bind(sys)
	join.Add(1)
	ref.Post(envelope(func() { actor.After(sys, time.Second, ref, call(join.Done)) }))
	begun := w.Now()
	assert.True(t, join.Wait())
	assert.Equal(t, time.Second, w.Now().Sub(begun))

	join.Add(1)
	assert.PanicsWithValue(t, "sim: seed 1: Join.Wait can never return, because no event is left", func() { join.Wait() })
	w.Schedule("crash", n.Crash)
	assert.False(t, join.Wait())
}

func TestForbiddenCallsInsideATurnPanic(t *testing.T) {
	for message, do := range map[string]func(sys *actor.System, a, b actor.Ref[call]){
		"sim: post to b inside a turn": func(_ *actor.System, _, b actor.Ref[call]) {
			b.Post(envelope(func() {}))
		},
		"sim: tell here to b inside a turn": func(_ *actor.System, _, b actor.Ref[call]) {
			b.TellHere(func() {})
		},
		"sim: hold to b inside a turn": func(_ *actor.System, _, b actor.Ref[call]) {
			new(actor.Hold).Start(func() {}, b.Token())
		},
		"sim: Join.Wait called inside a step of n/a": func(sys *actor.System, a, b actor.Ref[call]) {
			var join actor.Join
			join.Bind(sys)
			join.Add(1)
			join.Wait()
		},
	} {
		for _, underHold := range []bool{false, true} {
			w := sim.New(1)
			var got []sim.Panic
			w.OnPanic = func(p sim.Panic) { got = append(got, p) }
			sys := w.Node("n").System()
			a, b := spawn(sys, "a"), spawn(sys, "b")
			turn := func() { do(sys, a, b) }
			if underHold {
				new(actor.Hold).Start(turn, a.Token())
			} else {
				a.Tell(turn)
			}
			w.Run()
			require.Len(t, got, 1, message)
			assert.Contains(t, got[0].Value, message)
		}
	}
	w := sim.New(1)
	w.Schedule("a", func() { w.Step() })
	assert.PanicsWithValue(t, "sim: Step called inside a step of a", func() { w.Run() })
}

func TestPanicIsReportedWithSeedNodeAndActor(t *testing.T) {
	w := sim.New(7)
	sys := w.Node("n").System()
	a, b := spawn(sys, "a"), spawn(sys, "b")
	var got []sim.Panic
	w.OnPanic = func(p sim.Panic) { got = append(got, p) }
	actor.After(sys, time.Second, a, theFault)
	w.RunFor(time.Second)
	require.Len(t, got, 1)
	p := got[0]
	assert.Contains(t, string(p.Stack), "theFault")
	assert.True(t, strings.HasPrefix(p.String(), "sim: seed 7, at 1s: n/a panicked: fault\n"), p.String())

	ran := 0
	a.Tell(func() { t.Error("ran after a panic") })
	b.Tell(func() { ran++ })
	w.RunFor(time.Second)
	assert.Equal(t, 1, ran, "other actors must continue")
}

func TestPanicWithoutOnPanicEndsTheStep(t *testing.T) {
	w := sim.New(7)
	spawn(w.Node("n").System(), "a").Tell(theFault)
	assert.Panics(t, func() { w.Step() })
	assert.False(t, w.Step(), "the world must stay usable")
}

func theFault() { panic("fault") }

func TestEndlessTellsAtOneInstantPanic(t *testing.T) {
	w := sim.New(1)
	ref := spawn(w.Node("n").System(), "a")
	var again call
	again = func() { ref.Tell(again) }
	ref.Tell(again)
	assert.PanicsWithValue(t, "sim: seed 1: more than 1000000 steps at 0s, the next for n/a", w.Run)
}

func TestTheStopOfAFiredTimerStopsNoOther(t *testing.T) {
	w, fired := sim.New(1), 0
	stop := w.After(time.Second, func() { fired++ })
	w.RunFor(time.Second)
	w.After(time.Second, func() { fired++ }) // uses the memory of the first timer
	assert.False(t, stop())
	w.RunFor(time.Second)
	assert.Equal(t, 2, fired)
}

package actor_test

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor"
)

func tokens(refs ...actor.Ref[call]) (on []actor.Token) {
	for _, r := range refs {
		on = append(on, r.Token())
	}
	return on
}

func TestHoldOfIdleActorsRunsOnTheCaller(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	var hold actor.Hold
	for range 3 { // each Hold leaves the actors idle
		ran := 0
		hold.Start(func() { ran = goid() }, tokens(a, b)...)
		assert.Equal(t, goid(), ran)
	}
}

func TestHoldRunsInTheOrderOfArrival(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	free := occupy(b)
	var join actor.Join
	join.Add(4)
	var onA, onB []string // each used only by its actor
	note := func(list *[]string, text string) func() {
		return func() { *list = append(*list, text); join.Done() }
	}
	var hold actor.Hold
	b.Post(envelope(note(&onB, "before")))
	hold.Start(func() {
		onA, onB = append(onA, "held"), append(onB, "held")
		join.Done()
	}, tokens(a, b)...)
	a.Post(envelope(note(&onA, "after"))) // the Hold already has a, and waits for b
	b.Post(envelope(note(&onB, "after")))
	free()
	join.Wait()
	assert.Equal(t, []string{"held", "after"}, onA)
	assert.Equal(t, []string{"before", "held", "after"}, onB)
}

func TestHoldLeavesLaterActorsAloneWhileItWaits(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	free := occupy(a)
	var hold actor.Hold
	var join actor.Join
	join.Add(1)
	hold.Start(join.Done, tokens(a, b)...)
	ran := false
	b.Post(envelope(func() { ran = true }))
	assert.True(t, ran)
	free()
	join.Wait()
}

func TestHoldMayBeStartedAgainAfterDone(t *testing.T) {
	sys := newSystem(t)
	refs := make([]actor.Ref[call], 4)
	for i := range refs {
		refs[i] = spawn(sys, "a")
	}
	var wg sync.WaitGroup
	for g := range 4 {
		wg.Go(func() {
			var hold actor.Hold
			var join actor.Join
			on := make([]actor.Token, 2)
			for i := range 500 {
				at := (g + i) % 3
				on[0], on[1] = refs[at].Token(), refs[at+1].Token()
				join.Add(1)
				hold.Start(join.Done, on...)
				join.Wait()
			}
		})
	}
	wg.Wait()
}

func TestHoldMayBeStartedAgainBeforeItsFunctionReturns(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	free := occupy(a)
	var hold actor.Hold
	var join actor.Join
	again := make(chan struct{})
	join.Add(1)
	hold.Start(func() { join.Done(); <-again }, a.Token())
	free()
	join.Wait()
	freeB := occupy(b)
	join.Add(1)
	hold.Start(join.Done, b.Token()) // the previous function has not returned yet
	close(again)
	join.Add(1)
	a.Post(envelope(join.Done))
	freeB()
	join.Wait()
}

func TestWaitingHoldCannotBeStarted(t *testing.T) {
	a := spawn(newSystem(t), "a")
	free := occupy(a)
	defer free()
	var hold actor.Hold
	hold.Start(func() {}, a.Token())
	assert.PanicsWithValue(t, "actor: Hold started again before its function was called", func() {
		hold.Start(func() {}, a.Token())
	})
}

// One goroutine runs two mailboxes, and the first never becomes empty.
func TestBusyActorDoesNotStarveAnotherOfTheSameRunner(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	begun, gate := make(chan struct{}), make(chan struct{})
	b.Tell(func() { close(begun); <-gate })
	<-begun
	var hold actor.Hold
	var join actor.Join
	join.Add(2)
	hold.Start(func() {}, tokens(a, b)...)
	var other atomic.Bool
	var again call
	again = func() {
		if other.Load() {
			join.Done()
			return
		}
		a.Tell(again)
	}
	a.Post(envelope(again))
	b.Post(envelope(func() { other.Store(true); join.Done() }))
	close(gate)
	join.Wait()
}

func TestTokensOutOfOrderPanic(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	var hold actor.Hold
	for _, on := range [][]actor.Token{tokens(b, a), tokens(a, a), nil} {
		assert.Panics(t, func() { hold.Start(func() {}, on...) })
	}
}

// account is the state of an actor in TestHoldsAndPostsTogether. It has no lock.
type account struct{ balance, visits int }

// Many goroutines transfer money between accounts with Holds of two or three actors, and visit single accounts with
// Post. There must be no deadlock, no lost change and no data race.
func TestHoldsAndPostsTogether(t *testing.T) {
	const accounts, senders, rounds = 5, 12, 400
	sys := newSystem(t)
	state := make([]account, accounts)
	refs := make([]actor.Ref[call], accounts)
	for i := range refs {
		state[i].balance = 1000
		refs[i] = spawn(sys, "account")
	}
	var wg sync.WaitGroup
	for s := range senders {
		wg.Go(func() {
			r := rand.New(rand.NewPCG(1, uint64(s)))
			var hold actor.Hold
			var join actor.Join
			join.Bind(sys)
			for range rounds {
				picked := r.Perm(accounts)[:2+r.IntN(2)]
				slices.Sort(picked)
				var on []actor.Token
				for _, i := range picked {
					on = append(on, refs[i].Token())
				}
				from, to := &state[picked[0]], &state[picked[len(picked)-1]]
				join.Add(3)
				hold.Start(func() {
					from.balance--
					to.balance++
					join.Done()
				}, on...)
				for _, i := range r.Perm(accounts)[:2] {
					refs[i].Post(envelope(func() { state[i].visits++; join.Done() }))
				}
				join.Wait()
			}
		})
	}
	wg.Wait()
	var all account
	for _, a := range state {
		all.balance += a.balance
		all.visits += a.visits
	}
	assert.Equal(t, account{accounts * 1000, senders * rounds * 2}, all)
}

func TestHoldReleasedByAPosterRespectsItsBudget(t *testing.T) {
	const waiting = 100
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	begun, gate, returned := make(chan int), make(chan struct{}), make(chan struct{})
	go func() {
		b.Post(envelope(func() { begun <- goid(); <-gate }))
		close(returned)
	}()
	poster := <-begun
	var hold actor.Hold
	var join actor.Join
	join.Add(1 + 2*waiting)
	hold.Start(join.Done, tokens(a, b)...) // takes a and waits for b
	ranA, ranB := map[int]int{}, map[int]int{}
	for range waiting {
		a.Post(envelope(func() { ranA[goid()]++; join.Done() }))
		b.Post(envelope(func() { ranB[goid()]++; join.Done() }))
	}
	close(gate)
	<-returned
	join.Wait()
	assert.Equal(t, 63, ranA[poster]+ranB[poster], "the budget of 64 includes the Hold")
	assert.Equal(t, 2*waiting, sum(ranA)+sum(ranB))
}

func TestHoldMayBeStartedInsideATurnForLater(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	var join actor.Join
	join.Add(1)
	var hold actor.Hold
	inside := false
	b.Post(envelope(func() {
		inside = true
		hold.StartAfter(sys, 0, func() {
			assert.False(t, inside, "the turn must end first")
			join.Done()
		}, tokens(a, b)...)
		inside = false
	}))
	join.Wait()
}

func TestTryHoldTakesOnlyAnIdleActorAndRunsNoMessage(t *testing.T) {
	sys := newSystem(t)
	busy, idle := spawn(sys, "busy"), spawn(sys, "idle")
	defer occupy(busy)()
	assert.False(t, busy.Token().TryHold(func() { t.Error("the function ran beside a turn") }))
	ranOn := make(chan int, 1)
	assert.True(t, idle.Token().TryHold(func() {
		idle.TellHere(func() { ranOn <- goid() })
		assert.Empty(t, ranOn)
	}))
	assert.NotEqual(t, goid(), <-ranOn)
}

func TestSlicesInTheBackgroundLeaveACoreToTheRequests(t *testing.T) {
	sys, cores := newSystem(t), min(runtime.NumCPU(), runtime.GOMAXPROCS(0))
	var running atomic.Int64
	var all sync.WaitGroup
	for range 4 * cores {
		all.Add(1)
		new(actor.Hold).StartInBackground(sys, 0, func() {
			defer all.Done()
			assert.LessOrEqual(t, running.Add(1), int64(max(1, cores-1)))
			for range 100 {
				sys.Yield()
			}
			running.Add(-1)
		}, spawn(sys, "a").Token())
	}
	all.Wait()
}

package actor_test

import (
	"bytes"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
)

// newSystem returns a System on which a panic of an actor fails the test.
func newSystem(t testing.TB) *actor.System {
	sys := actor.New(actor.Options{OnPanic: func(name string, value any, stack []byte) {
		t.Errorf("%s panicked: %v\n%s", name, value, stack)
	}})
	t.Cleanup(sys.Stop)
	return sys
}

// call is a message that is a function. It lets a test show the work of a turn beside its purpose.
type call func()

type caller struct{}

func (caller) Receive(f call) { f() }

func spawn(sys *actor.System, name string) actor.Ref[call] {
	return actor.Spawn(sys, name, 1000, caller{})
}

func envelope(f call) *actor.Envelope[call] { return &actor.Envelope[call]{Message: f} }

// goid returns the number of the calling goroutine.
func goid() int {
	buf := make([]byte, 64)
	fields := bytes.Fields(buf[:runtime.Stack(buf, false)])
	id, _ := strconv.Atoi(string(fields[1]))
	return id
}

// occupy runs a turn of the actor on another goroutine. The turn ends when free is called.
func occupy(r actor.Ref[call]) (free func()) {
	begun, gate := make(chan struct{}), make(chan struct{})
	go r.Post(envelope(func() { close(begun); <-gate }))
	<-begun
	return func() { close(gate) }
}

func TestPostRunsAnIdleActorOnTheCaller(t *testing.T) {
	r := spawn(newSystem(t), "a")
	ran := 0
	r.Post(envelope(func() { ran = goid() }))
	assert.Equal(t, goid(), ran)
}

func TestTellNeverRunsTheReceiverOnTheCaller(t *testing.T) {
	r := spawn(newSystem(t), "a")
	ran := make(chan int)
	require.True(t, r.Tell(func() { ran <- goid() })) // would block for ever on this goroutine
	assert.NotEqual(t, goid(), <-ran)
}

func TestDetachFreesTheCallerFromTheNextMessage(t *testing.T) {
	r, ran := spawn(newSystem(t), "a"), make(chan int, 1)
	r.TellHere(func() {
		r.Detach()
		r.TellNext(func() { ran <- goid() })
	})
	assert.NotEqual(t, goid(), <-ran)
}

func TestTellHereRunsAnIdleActorOnTheCaller(t *testing.T) {
	sys := newSystem(t)
	r := spawn(sys, "a")
	ran := 0
	assert.True(t, r.TellHere(func() { ran = goid() }))
	assert.Equal(t, goid(), ran)

	free := occupy(r)
	got := make(chan int, 1)
	assert.True(t, r.TellHere(func() { got <- goid() }), "the busy actor runs it later")
	free()
	assert.NotEqual(t, goid(), <-got)
}

func TestTellNextRunsAnIdleActorAfterTheTurn(t *testing.T) {
	sys := newSystem(t)
	a, b, c := spawn(sys, "a"), spawn(sys, "b"), spawn(sys, "c")
	var order []string
	ran := 0
	a.TellHere(func() {
		b.TellNext(func() {
			order, ran = append(order, "b"), goid()
			c.TellNext(func() { order = append(order, "c") })
		})
		order = append(order, "a")
	})
	assert.Equal(t, []string{"a", "b", "c"}, order)
	assert.Equal(t, goid(), ran)

	var join actor.Join
	join.Bind(sys)
	join.Add(1)
	a.Post(envelope(func() { b.TellNext(join.Done) }))
	assert.True(t, join.Wait(), "the waiting goroutine runs the message")
}

func TestTellNextRunsSeveralActors(t *testing.T) {
	sys := newSystem(t)
	a := spawn(sys, "a")
	const others = 100
	var join actor.Join
	join.Bind(sys)
	join.Add(others)
	a.TellHere(func() {
		for range others {
			spawn(sys, "b").TellNext(join.Done)
		}
	})
	assert.True(t, join.Wait())
}

func TestActorMayTellItself(t *testing.T) {
	r := spawn(newSystem(t), "a")
	left, done := 1000, make(chan struct{})
	var next call
	next = func() {
		left--
		if left == 0 {
			close(done)
			return
		}
		r.Tell(next)
	}
	r.Tell(next)
	<-done
}

type numbered struct{ sender, number int }

// auditor checks that only one turn runs at a time, and that the numbers of each sender ascend.
type auditor struct {
	t      *testing.T
	inside atomic.Int32
	last   map[int]int
	join   *actor.Join
}

func (a *auditor) Receive(m numbered) {
	if a.inside.Add(1) != 1 {
		a.t.Error("two turns run at once")
	}
	if m.number != a.last[m.sender]+1 {
		a.t.Errorf("sender %d: message %d arrived after %d", m.sender, m.number, a.last[m.sender])
	}
	a.last[m.sender] = m.number // not atomic, so the race detector notices a second turn too
	a.inside.Add(-1)
	if a.join != nil {
		a.join.Done()
	}
}

func TestMessagesRunOneAtATimeInEachSendersOrder(t *testing.T) {
	const senders, rounds, perRound = 16, 200, 5
	sys := newSystem(t)
	var all actor.Join
	all.Add(senders * rounds * perRound)
	a := &auditor{t: t, last: map[int]int{}, join: &all}
	r := actor.Spawn(sys, "auditor", senders*perRound, a)
	var wg sync.WaitGroup
	for s := range senders {
		wg.Go(func() {
			n := 0
			for range rounds {
				posts := make([]actor.Envelope[numbered], perRound-1)
				for i := range posts {
					n++
					posts[i].Message = numbered{s, n}
					r.Post(&posts[i])
				}
				n++
				for !r.Tell(numbered{s, n}) { // the mailbox is full
					runtime.Gosched()
				}
			}
		})
	}
	wg.Wait()
	all.Wait()
	for s := range senders {
		assert.Equal(t, rounds*perRound, a.last[s])
	}
}

func TestFullMailboxRefusesTells(t *testing.T) {
	sys := newSystem(t)
	r := actor.Spawn(sys, "small", 3, caller{})
	free := occupy(r)
	var join actor.Join
	join.Add(4)
	for range 3 {
		assert.True(t, r.Tell(join.Done))
	}
	assert.False(t, r.Tell(join.Done))
	assert.Equal(t, []actor.Stats{{Actor: "small", Dropped: 1, Waiting: 3}}, sys.Stats(nil))

	e := envelope(join.Done) // the limit applies to Tell only
	r.Post(e)
	free()
	join.Wait()
	join.Add(1)
	assert.True(t, r.Tell(join.Done), "the mailbox has room again")
	join.Wait()
}

func TestMailboxWithLimitZeroAcceptsOnlyPosts(t *testing.T) {
	r := actor.Spawn(newSystem(t), "a", 0, caller{})
	ran := false
	assert.False(t, r.Tell(func() {}))
	r.Post(envelope(func() { ran = true }))
	assert.True(t, ran)
}

func TestTokenPassesToAGoroutineAfter64ForeignMessages(t *testing.T) {
	const foreign = 200
	r := spawn(newSystem(t), "a")
	begun, gate := make(chan int), make(chan struct{})
	poster := make(chan struct{})
	go func() {
		r.Post(envelope(func() { begun <- goid(); <-gate }))
		close(poster)
	}()
	first := <-begun

	var join actor.Join
	join.Add(foreign)
	ran := map[int]int{} // messages by goroutine; only the actor uses it
	for range foreign {
		r.Post(envelope(func() { ran[goid()]++; join.Done() }))
	}
	close(gate)
	<-poster
	join.Wait()
	assert.Equal(t, 64, ran[first])
	assert.Equal(t, foreign-64, sum(ran)-ran[first])
}

func sum(m map[int]int) (n int) {
	for _, v := range m {
		n += v
	}
	return n
}

func TestPostingAnEnvelopeTwicePanics(t *testing.T) {
	r := spawn(newSystem(t), "a")
	free := occupy(r)
	defer free()
	e := envelope(func() {})
	r.Post(e)
	assert.PanicsWithValue(t, "actor: envelope posted to a while it is still in a mailbox", func() { r.Post(e) })
}

func TestStatsCountEveryMessage(t *testing.T) {
	sys := newSystem(t)
	a, b := spawn(sys, "a"), spawn(sys, "b")
	for range 100 {
		a.Post(envelope(func() {}))
	}
	var hold actor.Hold
	hold.Start(func() {}, a.Token(), b.Token())
	assert.Equal(t, []actor.Stats{{Actor: "a", Ran: 101}, {Actor: "b", Ran: 1}}, sys.Stats(nil))

	free := occupy(a)
	defer free()
	assert.Equal(t, uint64(64), sys.Stats(nil)[0].Ran, "the number for a busy actor is a multiple of 64")
}

func TestStatsDoNotDisturbActors(t *testing.T) {
	sys := newSystem(t)
	a := spawn(sys, "a")
	done := make(chan struct{})
	go func() {
		defer close(done)
		var join actor.Join
		e := envelope(join.Done)
		for range 20_000 {
			join.Add(1)
			a.Post(e)
			join.Wait()
		}
	}()
	var stats []actor.Stats
	for running := true; running; {
		select {
		case <-done:
			running = false
		default:
		}
		stats = sys.Stats(stats[:0])
	}
	assert.Equal(t, uint64(20_000), stats[0].Ran)
}

// Messages arrive just when the actor becomes idle. None may be lost or run twice.
func TestTellReachesAnActorThatBecomesIdle(t *testing.T) {
	const rounds, perRound = 3000, 8
	r := spawn(newSystem(t), "a")
	var join actor.Join
	ran := 0
	for range rounds {
		join.Add(perRound)
		for range perRound {
			r.Tell(func() { ran++; join.Done() })
		}
		join.Wait()
	}
	assert.Equal(t, rounds*perRound, ran)
}

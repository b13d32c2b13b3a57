package turn

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// world is a socket in the kernel, a node, and a loop that serves one client. Each byte of its script is a choice.
type world struct {
	c       Client
	action  Action // the last one, without a result yet
	blocked bool   // until the next Tell
	waits   bool   // Run waits for an actor

	input, edges  int  // bytes that the client has sent and the loop has not read; reports that the loop has not seen
	ended         bool // the client has closed
	calls, untold int  // calls that the loop has not seen; messages that were not written
	trace         []string
}

// bufferBytes is the most that a read returns.
const bufferBytes = 2

func (w *world) step(e Event) {
	w.trace = append(w.trace, fmt.Sprintf("event %d", e))
	if a := w.c.Step(e); a != None {
		if w.action != None {
			panic(fmt.Sprintf("action %d begins during %d: %v", a, w.action, w.trace))
		}
		w.trace = append(w.trace, fmt.Sprintf("action %d", a))
		w.action = a
		if a == Rest {
			w.action = None
		}
	}
}

func (w *world) choose(b byte) {
	switch b % 8 {
	case 0, 1:
		if !w.ended {
			w.input += 1 + int(b/8)%3
			w.edges++
		}
	case 2:
		if b > 200 {
			w.ended = true
			w.edges++
		}
	case 3:
		w.calls++
		w.untold++
	case 4:
		w.report()
	default:
		w.act(b / 8)
	}
}

// report passes on everything that happened outside of the loop, as one event.
func (w *world) report() {
	if w.edges > 0 {
		w.edges = 0
		if w.ended {
			w.step(HungUp)
		} else {
			w.step(Readable)
		}
	}
	if w.calls > 0 {
		w.calls = 0
		w.step(Called)
	}
}

// act carries out the present action. b chooses its result.
func (w *world) act(b byte) {
	a := w.action
	if a == Leave || a == Close {
		return
	}
	w.action = None
	switch a {
	case Later:
		w.step(Next)
	case Read:
		if w.blocked {
			w.step(Deferred)
			return
		}
		n := min(w.input, bufferBytes)
		w.input -= n
		switch {
		case n == bufferBytes:
			w.step(Filled)
		case n > 0:
			w.step(Input)
		case w.ended:
			w.step(Ended)
		default:
			w.step(Empty)
		}
	case Run:
		switch {
		case w.waits:
			w.waits = false
			w.step(Done)
		case b == 1 || b == 2:
			w.waits = true
			w.step(Waits)
			w.action = Run
		case b == 3 || b == 4: // the call for the reply may be reported at any time
			w.blocked = true
			w.calls++
			w.step(Answered)
		case b == 31:
			w.step(Special)
		case b == 30:
			w.step(Ended)
		default:
			w.step(Answered)
		}
	case Tell:
		result := Answered
		if w.blocked && b%2 == 1 {
			result = Resumed
		}
		w.untold, w.blocked = w.calls, false
		w.step(result)
	}
}

// play runs a script, and then lets the loop finish its work. It returns an error if the loop has missed anything.
func play(script []byte) error {
	w := &world{}
	for _, b := range script {
		w.choose(b)
	}
	for range 10*len(script) + 100 {
		w.report()
		w.act(0)
	}
	switch gone := w.action == Leave || w.action == Close; {
	case gone && !w.c.Gone():
		return fmt.Errorf("the client is not gone: %v", w.trace)
	case gone:
		return nil
	case w.action != None || w.c.doing != None:
		return fmt.Errorf("the loop does not come to rest: %v", w.trace)
	case w.input > 0 || w.ended || w.untold > 0:
		return fmt.Errorf("the client rests, but %d bytes are unread, %d messages are not written, and its end is %t: %v", w.input, w.untold, w.ended, w.trace)
	}
	return nil
}

func TestNothingIsMissed(t *testing.T) {
	for seed := range uint64(5000) {
		random := rand.New(rand.NewPCG(seed, 0))
		script := make([]byte, random.IntN(100))
		for i := range script {
			script[i] = byte(random.Uint32())
		}
		if err := play(script); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func FuzzClient(f *testing.F) {
	f.Add([]byte{0, 4, 5, 5, 202, 4, 5, 5})
	f.Fuzz(func(t *testing.T, script []byte) {
		if err := play(script); err != nil {
			t.Fatal(err)
		}
	})
}

func TestAnImpossibleEventPanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("a read without Read must panic")
		}
	}()
	new(Client).Step(Input)
}

func TestAStreamOfMessagesDoesNotHoldInputBack(t *testing.T) {
	var c Client
	for _, e := range []Event{Called, Readable, Called, Answered} {
		c.Step(e)
	}
	if a := c.Step(Next); a != Read {
		t.Errorf("action %d follows a Tell, although there is input", a)
	}
}

package lua

import "cmp"

// coroutine is the state of a thread that is a coroutine.
type coroutine struct {
	status  string
	body    Value // until the first resume
	waiting struct {
		at, want int // the call of yield that has not returned
	}
	yielded []Value
}

const (
	suspended = "suspended"
	running   = "running"
	normal    = "normal" // it has resumed another one
	dead      = "dead"
)

// waits remembers the call of yield whose results the next resume brings.
func (t *Thread) waits(at, want int) { t.waiting.at, t.waiting.want = at, want }

var coroutineLibrary = []Function{
	{"create", func(t *Thread, a Arguments) error {
		co, err := t.newCoroutine(&a)
		t.Return(threadValue(co))
		return err
	}},
	{"resume", func(t *Thread, a Arguments) error {
		co := a.thread(0)
		if a.err != nil {
			return a.err
		}
		results, err := t.resume(co, a.Values[1:])
		if v, ok := catchable(err); ok {
			t.Return(False, v)
			return nil
		} else if err != nil {
			return err
		}
		t.Return(True)
		t.results = append(t.results, results...)
		return nil
	}},
	{"running", func(t *Thread, _ Arguments) error {
		if t != &t.state.main {
			t.Return(threadValue(t))
		} else {
			t.Return(Nil)
		}
		return nil
	}},
	{"status", func(t *Thread, a Arguments) error {
		co := a.thread(0)
		if a.err != nil {
			return a.err
		}
		return t.returnOne(t.NewString(co.status))
	}},
	{"wrap", func(t *Thread, a Arguments) error {
		co, err := t.newCoroutine(&a)
		t.Return(t.state.native(func(t *Thread, a Arguments) error {
			results, err := t.resume(co, a.Values)
			if v, ok := catchable(err); ok && v.n == kindString {
				return t.Errorf("%s", v.str().s)
			}
			t.Return(results...)
			return err
		}))
		if err == nil {
			t.results[0].native().holds = []Value{threadValue(co)}
		}
		return err
	}},
	{"yield", func(t *Thread, a Arguments) error {
		if t == &t.state.main || t.nested > 0 {
			return t.fault("attempt to yield across metamethod/C-call boundary")
		}
		t.yielded = append(t.yielded[:0], a.Values...)
		return errYield
	}},
}

// newCoroutine returns a coroutine whose body is the first argument.
func (t *Thread) newCoroutine(a *Arguments) (*Thread, error) {
	body := a.at(0)
	if body.n != kindFunction {
		return nil, a.wrong(0, "Lua function expected")
	}
	t.state.ids++
	co := &Thread{state: t.state, id: t.state.ids}
	co.status, co.body = suspended, body
	return co, t.state.charge(threadSize)
}

// resume runs a coroutine until it yields or ends. It returns the values that the coroutine yields or returns.
func (t *Thread) resume(co *Thread, arguments []Value) ([]Value, error) {
	if co.status != suspended {
		text, err := t.NewString("cannot resume " + co.status + " coroutine")
		return nil, cmp.Or(err, error(&Error{Value: text}))
	}
	if t.state.depth++; t.state.depth >= maxNested {
		t.state.depth--
		return nil, t.fault("C stack overflow")
	}
	defer func() { t.state.depth-- }()
	before := t.status
	t.status, co.status = normal, running
	defer func() { t.status = before }()
	err := co.advance(arguments)
	if cap(co.results) > kept { // the budget does not count this buffer
		co.results = nil
	}
	switch {
	case err == errYield:
		co.status = suspended
		return co.yielded, nil
	case err != nil:
		co.status = dead
		return nil, err
	}
	co.status = dead
	return co.stack[:co.top], nil
}

// advance begins the body of a coroutine, or continues it with the results of yield.
func (t *Thread) advance(arguments []Value) error {
	if t.body.n == kindNil {
		if err := t.deliver(arguments, t.waiting.at, t.waiting.want); err != nil {
			return err
		}
		return t.run()
	}
	body := t.body
	t.body = Nil
	if err := t.reserve(0, len(arguments)+1); err != nil {
		return err
	}
	t.stack[0] = body
	copy(t.stack[1:], arguments)
	if err := t.enter(body.function(), 0, len(arguments), -1); err != nil {
		return err
	}
	t.frames[0].outside = true
	return t.run()
}

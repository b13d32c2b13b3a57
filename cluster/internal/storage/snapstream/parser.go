package snapstream

import (
	"io"
	"iter"
	"runtime"

	"duva/persist/rdb"
)

// Parser is an rdb.Reader whose input may return ErrWait. The call then returns that too, and continues when it is
// repeated. No other call but Offset may come between.
type Parser struct {
	from    io.Reader
	routine *routine
	resume  func() (struct{}, bool)
}

// routine runs the rdb.Reader as a coroutine, which can pause in the middle of a value. It refers neither to the
// Parser nor to the input, so that the garbage collector can end it.
type routine struct {
	reader *rdb.Reader
	yield  func(struct{}) bool

	wantsElement bool
	event        rdb.Event
	element      rdb.Element

	into []byte // of the read for which it has paused; nil: the call has ended
	n    int    // the result of that read
	err  error  // of the read or the call
}

// NewParser is rdb.NewReader.
func NewParser(from io.Reader, o rdb.Options) *Parser {
	r := new(routine)
	r.reader = rdb.NewReader(r, o)
	resume, stop := iter.Pull(r.run)
	p := &Parser{from, r, resume}
	runtime.AddCleanup(p, func(stop func()) { stop() }, stop)
	return p
}

// Next is rdb.Reader.Next.
func (p *Parser) Next() (rdb.Event, error) {
	if err := p.call(false); err != nil {
		return rdb.Event{}, err
	}
	return p.routine.event, nil
}

// Element is rdb.Reader.Element.
func (p *Parser) Element() (rdb.Element, error) {
	if err := p.call(true); err != nil {
		return rdb.Element{}, err
	}
	return p.routine.element, nil
}

// Offset is rdb.Reader.Offset.
func (p *Parser) Offset() int64 { return p.routine.reader.Offset() }

// call begins or continues a call, and serves its reads.
func (p *Parser) call(element bool) error {
	defer runtime.KeepAlive(p)
	r := p.routine
	if r.into == nil {
		r.wantsElement = element
		p.resume()
	}
	for r.into != nil {
		r.n, r.err = p.from.Read(r.into)
		if r.err == ErrWait {
			break
		}
		p.resume()
	}
	return r.err
}

func (r *routine) run(yield func(struct{}) bool) {
	r.yield = yield
	for more := true; more; more = yield(struct{}{}) {
		if r.wantsElement {
			r.element, r.err = r.reader.Element()
		} else {
			r.event, r.err = r.reader.Next()
		}
	}
}

// Read implements io.Reader for the rdb.Reader.
func (r *routine) Read(p []byte) (int, error) {
	r.into = p
	if !r.yield(struct{}{}) {
		return 0, errClosed
	}
	r.into = nil
	return r.n, r.err
}

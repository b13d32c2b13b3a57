package snapstream

import (
	"io"
	"iter"
	"runtime"

	"duva/persist/rdb"
)

// Parser is like rdb.Reader, but its input may return ErrWait. The current call then returns ErrWait too, and resumes
// when it is retried. Only Offset may be called in between.
type Parser struct {
	from    io.Reader
	routine *routine
	resume  func() (struct{}, bool)
}

// routine runs the rdb.Reader as a coroutine, so that it can pause in the middle of a value. It holds no reference to
// the Parser or the input, so that it is stopped when the Parser is garbage collected.
type routine struct {
	reader *rdb.Reader
	yield  func(struct{}) bool

	wantsElement bool
	event        rdb.Event
	element      rdb.Element

	into []byte // the buffer of the read that it is paused in; nil once the call has ended
	n    int    // the result of that read
	err  error  // the error from the read or the call
}

// NewParser is like rdb.NewReader.
func NewParser(from io.Reader, o rdb.Options) *Parser {
	r := new(routine)
	r.reader = rdb.NewReader(r, o)
	resume, stop := iter.Pull(r.run)
	p := &Parser{from, r, resume}
	runtime.AddCleanup(p, func(stop func()) { stop() }, stop)
	return p
}

// Next is like rdb.Reader.Next.
func (p *Parser) Next() (rdb.Event, error) {
	if err := p.call(false); err != nil {
		return rdb.Event{}, err
	}
	return p.routine.event, nil
}

// Element is like rdb.Reader.Element.
func (p *Parser) Element() (rdb.Element, error) {
	if err := p.call(true); err != nil {
		return rdb.Element{}, err
	}
	return p.routine.element, nil
}

// Offset is like rdb.Reader.Offset.
func (p *Parser) Offset() int64 { return p.routine.reader.Offset() }

// call starts or resumes a call to the rdb.Reader, and serves its reads.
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

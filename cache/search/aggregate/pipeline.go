package aggregate

import (
	"bytes"
	"slices"
	"unsafe"
)

// Row has a value for each column.
type Row struct {
	Order  []byte // unique sort key that defines the input order, such as the document's key
	Values []Value
}

// Bytes returns the memory used by the row.
func (r *Row) Bytes() int {
	n := int(unsafe.Sizeof(*r)) + len(r.Order) + len(r.Values)*valueBytes
	for i := range r.Values {
		n += len(r.Values[i].Text)
	}
	return n
}

// Step is one stage of a pipeline. It cannot be shared between pipelines.
type Step interface {
	// take processes a row, which it may modify but not retain. It reports whether the row passes on to the next step.
	take(m *meter, r *Row) bool
}

// holder is a blocking step: it emits nothing until it has seen all rows.
type holder interface {
	// release does a small amount of work, and may return a row for the next step. more is false if there was nothing
	// left to do.
	release(m *meter) (r *Row, more bool)
}

// meter tracks a pipeline's work and memory, and records its first error.
type meter struct {
	left  int // work remaining in this call to Advance
	bytes int
	err   error
}

func (m *meter) fail(err error) {
	if m.err == nil {
		m.err = err
	}
}

func (m *meter) spend(work int) {
	m.left -= work
	if m.left < -maxRowWork {
		m.fail(errWork)
	}
}

// hold accounts for bytes of additional memory in a step that now holds the given number of rows, and enforces the
// limits.
func (m *meter) hold(bytes, rows int) {
	m.bytes += bytes
	switch {
	case rows > maxRows:
		m.fail(errRows)
	case m.bytes > maxBytes:
		m.fail(errSize)
	}
}

// Pipeline passes rows through a sequence of steps, a slice of work at a time.
type Pipeline struct {
	meter
	steps   []Step
	fed     int // the steps before this index have received all their rows
	counted int // index of the step whose input rows are counted in total
	total   int
	output  output
}

// New returns a pipeline that takes ownership of steps.
func New(steps []Step) *Pipeline {
	p := new(Pipeline)
	var sorted *Sort // the step that ordered the rows, or nil if they are unordered
	complete := true // no rows have been dropped since that step
	for _, step := range append(slices.Clip(steps), &p.output) {
		limit, limits := step.(*Limit)
		if sorted == nil && (limits || step == &p.output) {
			sorted, complete = &Sort{MaxRows: All}, true
			p.steps = append(p.steps, sorted)
		}
		if limits && complete {
			sorted.MaxRows = min(sorted.MaxRows, limit.Offset+limit.Count)
		}
		p.steps = append(p.steps, step)
		switch step := step.(type) {
		case *Sort:
			sorted, complete = step, true
		case *Group:
			sorted, p.counted = nil, len(p.steps)
		case *Filter:
			complete, p.counted = false, len(p.steps)
		case *Limit:
			complete = false
		}
	}
	return p
}

// Advance does about the given amount of work, in nanoseconds, and reports whether the pipeline is complete. The
// callback must return the next input row, or nil after the last one. It may reuse the Row, but not the bytes that the
// Row refers to.
func (p *Pipeline) Advance(work int, next func() *Row) (done bool) {
	for p.left = work; p.err == nil && p.fed < len(p.steps); {
		if p.left <= 0 {
			return false
		}
		switch r, more := p.produce(next); {
		case !more:
			p.fed++
		case r != nil:
			p.pass(r)
		}
	}
	return true
}

// produce returns the next row for step p.fed, from the input or from the preceding step. Its results have the same
// meaning as those of holder.release.
func (p *Pipeline) produce(next func() *Row) (r *Row, more bool) {
	if p.fed == 0 {
		r = next()
		return r, r != nil
	}
	h, holds := p.steps[p.fed-1].(holder)
	if !holds {
		return nil, false
	}
	return h.release(&p.meter)
}

func (p *Pipeline) pass(r *Row) {
	p.spend(valueWork * (1 + len(r.Values)))
	for i := p.fed; p.err == nil; i++ {
		if i == p.counted {
			p.total++
		}
		if !p.steps[i].take(&p.meter, r) {
			return
		}
	}
}

// Result returns the rows of a complete pipeline. Every Number in them has its Text set. total is the number of rows
// output by the last Filter or Group, or the number of input rows if there is neither.
func (p *Pipeline) Result() (rows []*Row, total int, err error) { return p.output.rows, p.total, p.err }

// Bytes returns the memory used by the result.
func (p *Pipeline) Bytes() int { return p.output.bytes }

// output is the last step. It copies the strings, so that the result does not keep the other rows' memory alive.
type output struct {
	rows  []*Row
	bytes int
}

func (o *output) take(m *meter, r *Row) bool {
	kept, size := &Row{Values: slices.Clone(r.Values)}, r.Bytes()
	m.hold(size, len(o.rows)+1)
	for i := 0; i < len(r.Values) && m.err == nil; i++ {
		kept.Values[i].Text = bytes.Clone(r.Values[i].asText())
	}
	m.left -= 4*valueWork*len(r.Values) + size/4
	o.rows, o.bytes = append(o.rows, kept), o.bytes+kept.Bytes()
	return false
}

// Apply sets a column to the value of an expression.
type Apply struct {
	Expression *Expression
	Column     int
}

func (a *Apply) take(m *meter, r *Row) bool {
	r.Values[a.Column] = a.Expression.evaluate(m, r).orNull()
	return true
}

// Filter passes the rows for which an expression is true.
type Filter struct{ Expression *Expression }

func (f *Filter) take(m *meter, r *Row) bool { return f.Expression.evaluate(m, r).isTrue() }

// Limit passes Count rows after the first Offset.
type Limit struct {
	Offset, Count int
	seen          int
}

func (l *Limit) take(*meter, *Row) bool {
	l.seen++
	return l.Offset < l.seen && l.seen <= l.Offset+l.Count
}

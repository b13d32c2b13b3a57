package resp

import "slices"

// RecycledBytes is the length of the longest value whose buffer is reused.
const RecycledBytes = 4 << 20

// Recycler is a pool of buffers for large values, from OwnedBytes to RecycledBytes in length. It must be safe for
// concurrent use.
type Recycler interface {
	// Make returns an empty slice with capacity for n bytes. The memory is not necessarily zeroed.
	Make(n int) []byte
	// Clone returns a copy of b.
	Clone(b []byte) []byte
	// Free returns a buffer from Make or Clone to the pool. The buffer must no longer be in use. The result is the
	// number of bytes, from this buffer or others, that the pool dropped for the garbage collector.
	Free(b []byte) (dropped int)
}

// loan is a buffer borrowed from the Recycler for a large argument.
type loan struct {
	buf      []byte
	returned bool // see Parser.Return
}

// maxLoans limits the number of loans per round, which lasts from one call to Parser.Buffer or Parser.Release until the
// next. Any further arguments get ordinary garbage-collected buffers.
const maxLoans = 32

// HasLoans reports whether Return may have an effect in this round.
func (p *Parser) HasLoans() bool { return p.foreign && p.table != nil && len(p.table.loans) > 0 }

// Return declares that the caller will not retain arg, a large argument of the current round. arg then becomes invalid
// at the same time as the short arguments, and its buffer goes back to the Recycler. Return ignores any other slice.
func (p *Parser) Return(arg []byte) {
	if len(arg) < OwnedBytes || !p.HasLoans() {
		return
	}
	for i := range p.table.loans {
		if l := &p.table.loans[i]; &l.buf[0] == &arg[0] {
			l.returned = true
		}
	}
}

// moveOwned allocates the next buffer for the large argument being read, and copies b into it.
func (p *Parser) moveOwned(b []byte) {
	size := p.nextOwned()
	if p.Recycler == nil || size < p.bulk || size > RecycledBytes || p.table == nil || len(p.table.loans) == maxLoans {
		p.own = newOwned(p.bulk, size, b)
		return
	}
	p.own = append(p.Recycler.Make(size), b...)
	p.table.loans = append(p.table.loans, loan{buf: p.own[:size]})
}

// endLoans gives the returned buffers back to the Recycler, and stops tracking the rest.
func (p *Parser) endLoans() {
	for _, l := range p.table.loans {
		if l.returned {
			p.Recycler.Free(l.buf)
		}
	}
	p.table.loans = slices.Delete(p.table.loans, 0, len(p.table.loans))
}

package resp

import "slices"

// RecycledBytes is the length of the longest value whose memory is used again.
const RecycledBytes = 4 << 20

// Recycler keeps the memory of large values for later ones. Their lengths are from OwnedBytes to RecycledBytes. It
// must be safe for concurrent use.
type Recycler interface {
	// Make returns an empty slice with room for n bytes, which may not be zeros.
	Make(n int) []byte
	// Clone returns a copy of b.
	Clone(b []byte) []byte
	// Free takes a result of Make or Clone that nobody uses any more. It returns the number of bytes, of this slice or
	// of others, that it has left to the garbage collector.
	Free(b []byte) (dropped int)
}

// loan is the buffer of a large argument that has come from the Recycler.
type loan struct {
	buf      []byte
	returned bool // see Parser.Return
}

// mostLoans limits the loans of a round. The buffers of further arguments are left to the garbage collector.
const mostLoans = 32

// HasLoans reports whether Return may have an effect in this round.
func (p *Parser) HasLoans() bool { return p.foreign && p.table != nil && len(p.table.loans) > 0 }

// Return gives up the right to keep a large argument of this round. It then becomes invalid together with the short
// ones, and its memory goes to the Recycler. Return ignores all other slices.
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

// moveOwned gives the large argument its next buffer, which begins with a copy of b.
func (p *Parser) moveOwned(b []byte) {
	size := p.nextOwned()
	if p.Recycler == nil || size < p.bulk || size > RecycledBytes || p.table == nil || len(p.table.loans) == mostLoans {
		p.own = newOwned(p.bulk, size, b)
		return
	}
	p.own = append(p.Recycler.Make(size), b...)
	p.table.loans = append(p.table.loans, loan{buf: p.own[:size]})
}

// endLoans frees the buffers that were returned, and forgets the others.
func (p *Parser) endLoans() {
	for _, l := range p.table.loans {
		if l.returned {
			p.Recycler.Free(l.buf)
		}
	}
	p.table.loans = slices.Delete(p.table.loans, 0, len(p.table.loans))
}

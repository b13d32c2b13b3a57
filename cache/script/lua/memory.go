package lua

import "unsafe"

// memory has the strings, tables and functions of the script that runs. They are parts of larger pieces, because Go takes longer to
// allocate a string than most scripts to run. The first pieces serve one script after the other, so short scripts allocate nothing.
//
// A script cannot free a part, but the garbage collector frees a piece without used parts. The budget of a script counts all
// parts that it has ever created, so it limits the pieces too: see live.go.
type memory struct {
	strings   pool[str]
	bytes     pool[byte]
	tables    pool[Table]
	places    pool[place]
	values    pool[Value]
	functions pool[function]
}

// release forgets all values.
func (m *memory) release() {
	m.strings.release()
	m.bytes.release()
	m.tables.release()
	m.places.release()
	m.values.release()
	m.functions.release()
}

// stopSharing gives each further value of the run memory of its own.
func (m *memory) stopSharing() {
	m.strings.close()
	m.bytes.close()
	m.tables.close()
	m.places.close()
	m.values.close()
	m.functions.close()
}

// separate reports whether stopSharing was called.
func (m *memory) separate() bool { return m.strings.closed }

const pieceBytes = 8 << 10

// pool hands out parts of pieces.
type pool[T any] struct {
	piece []T
	used  int // elements of the piece that belong to values
	taken int // elements of spare that belong to values
	first []T // the first piece

	further [][]T
	closed  bool // the pool hands out no more parts

	spare [8][]T // the first allocations of a run serve the next one, too
}

// close also drops the spare memory, which would keep garbage alive.
func (p *pool[T]) close() {
	p.used, p.closed, p.taken = len(p.piece), true, 0
	clear(p.spare[:])
}

// pieces visits all pieces of the run.
func (p *pool[T]) pieces(yield func([]T) bool) {
	for i, more := 0, yield(p.first); more && i < len(p.further); i++ {
		more = yield(p.further[i])
	}
}

// one returns memory for an element, which is zero.
func (p *pool[T]) one() *T { return &p.some(1)[0] }

// some returns memory for n elements, which are zero.
func (p *pool[T]) some(n int) []T {
	end := p.used + n
	if end > len(p.piece) {
		return p.more(n)
	}
	part := p.piece[p.used:end:end]
	p.used = end
	return part
}

// more is some if the piece has no room.
func (p *pool[T]) more(n int) []T {
	size := len(p.first)
	if n > size/8 || p.closed {
		return p.allocate(n)
	}
	p.piece, p.used = p.allocate(size), n
	p.further = append(p.further, p.piece)
	return p.piece[:n:n]
}

// allocate returns memory of their own for n elements, which are zero.
func (p *pool[T]) allocate(n int) []T {
	if p.closed || n > len(p.first) || p.taken == len(p.spare) {
		return make([]T, n)
	}
	spare := &p.spare[p.taken]
	if cap(*spare) < n {
		*spare = make([]T, n)
	}
	*spare = (*spare)[:n]
	p.taken++
	return (*spare)[:n:n]
}

// release begins again with the first piece.
func (p *pool[T]) release() {
	if p.used|p.taken != 0 || p.first == nil {
		p.reset()
	}
}

// reset is release for a pool that is new or has been used.
func (p *pool[T]) reset() {
	if p.first == nil {
		p.first = make([]T, pieceBytes/int(unsafe.Sizeof(*new(T))))
		p.piece = p.first
	}
	for ; p.taken > 0; p.taken-- {
		clear(p.spare[p.taken-1])
	}
	if p.used == 0 {
		return
	}
	if &p.piece[0] != &p.first[0] {
		p.piece, p.used = p.first, len(p.first)
	}
	clear(p.first[:p.used])
	p.used, p.closed = 0, false
	if len(p.further) > len(p.spare) {
		p.further = nil
	} else if len(p.further) > 0 {
		clear(p.further)
		p.further = p.further[:0]
	}
}

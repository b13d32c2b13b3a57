package aggregate

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
)

// All is the value of Sort.MaxRows that keeps every row.
const All = math.MaxInt

// Sort orders the rows and passes on the first MaxRows. Equal rows keep their order, or reverse it if the last key is
// descending.
type Sort struct {
	Keys    []SortKey
	MaxRows int

	rows     heap[*Row] // the row that sorts last is on top
	count    int        // number of rows; popping sorts them in place, past the end of the heap
	released int
}

// SortKey is a column with a direction. Rows without a value come last in both directions.
type SortKey struct {
	Column     int
	Descending bool
}

func (k SortKey) compare(a, b Value) int {
	if k.Descending || !a.exists() || !b.exists() {
		return compare(b, a)
	}
	return compare(a, b)
}

// reversed compares rows in reverse order: it is negative if b sorts before a.
func (s *Sort) reversed(a, b *Row) int {
	for _, k := range s.Keys {
		order := k.compare(b.Values[k.Column], a.Values[k.Column])
		if order != 0 {
			return order
		}
	}
	if len(s.Keys) > 0 && s.Keys[len(s.Keys)-1].Descending {
		a, b = b, a
	}
	return bytes.Compare(b.Order, a.Order)
}

func (s *Sort) take(m *meter, r *Row) bool {
	m.spend(valueWork * (1 + len(s.Keys)))
	if len(s.rows) == s.MaxRows {
		if s.MaxRows == 0 || s.reversed(r, s.rows[0]) < 0 {
			return false
		}
		m.bytes -= s.rows.pop(s.reversed).Bytes()
	}
	s.rows.push(&Row{r.Order, slices.Clone(r.Values)}, s.reversed)
	s.count = len(s.rows)
	m.spend(heapWork)
	m.hold(r.Bytes(), s.count)
	return false
}

func (s *Sort) release(m *meter) (r *Row, more bool) {
	switch {
	case len(s.rows) > 0:
		m.spend(heapWork * (1 + len(s.Keys)))
		s.rows.pop(s.reversed)
		return nil, true
	case s.released == s.count:
		s.rows = nil
		return nil, false
	}
	sorted := s.rows[:s.count]
	r, sorted[s.released] = sorted[s.released], nil
	m.bytes -= r.Bytes()
	r.Order = Position(s.released)
	s.released++
	return r, true
}

// Position returns the Row.Order for the row at index n of an already sorted sequence.
func Position(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

package types

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// marking is a Memory and a Compressor whose leaves only count as compressed. A write to such a leaf is lost.
type marking struct {
	*cells
	store   *Store
	filters map[uint32][]byte // of all compressed leaves
	prefix  []byte
}

func newMarkingStore(leaf, children int) (*Store, *marking) {
	s, c := newStore(leaf, children)
	m := &marking{cells: c, store: s, filters: map[uint32][]byte{}}
	s.memories[0] = m
	return s, m
}

// compressSome compresses n random leaves of a stored container. Like a sweep, it ignores views and drafts.
func (m *marking) compressSome(r *rand.Rand, value []byte, n int, isList bool) {
	for t := m.store.Open(bytes.Clone(value)); n > 0 && t.Large(); n-- {
		m.store.UseCompressor(m)
		leaf, filter := t.LeafAt(r.IntN(t.Len())), make([]byte, r.IntN(9))
		m.filters[leaf.Block] = filter
		if isList {
			m.store.BuildFilters(leaf, leaf.Bytes(), filter)
		}
	}
}

func (m *marking) At(block uint32) []byte {
	if m.filters[block] != nil {
		return bytes.Clone(m.cells.At(block))
	}
	return m.cells.At(block)
}

func (m *marking) Free(block uint32) {
	delete(m.filters, block)
	m.cells.Free(block)
}

func (m *marking) Swap(a, b uint32) {
	m.filters[a], m.filters[b] = m.filters[b], m.filters[a]
	m.cells.Swap(a, b)
}

func (m *marking) Measure(_ Memory, block uint32) (length, raw, stored int) {
	if m.filters[block] == nil {
		return 0, 0, 0
	}
	b := m.blocks[block]
	return used(b), len(b), len(b)
}

func (m *marking) Expand(_ Memory, block uint32) bool {
	defer delete(m.filters, block)
	return m.filters[block] != nil
}

func (m *marking) Prefix(_ Memory, block uint32, need func([]byte) int) []byte {
	clear(m.prefix)
	b, n := m.blocks[block], 0
	for n < min(need(b[:n:n]), used(b)) {
		n++
	}
	m.prefix = slices.Clip(bytes.Clone(b[:n]))
	return m.prefix
}

func (m *marking) Copy(_, _ Memory, _ uint32) uint32    { return 0 }
func (m *marking) Filter(_ Memory, block uint32) []byte { return m.filters[block] }
func (m *marking) Fit(_ Memory, block uint32)           { m.Resize(block, used(m.blocks[block])) }

// requireSearchable checks that no filter hides an element.
func requireSearchable(t *testing.T, l *List, want []string) {
	for rank, e := range want {
		found := false
		l.Search([]byte(e), rank, 1, rank%2 == 0, func(at int) bool {
			found = at == rank
			return true
		})
		if !found {
			t.Fatalf("a search misses %q at rank %d", e, rank)
		}
	}
}

// requireOutlined checks what a hash tells without its values.
func requireOutlined(t *testing.T, h *Hash, want map[string]string) {
	h.flush()
	names := *h
	names.SkipValues()
	got := fields(&names)
	require.Len(t, got, len(want))
	for field := range got {
		length, ok := h.ValueLength([]byte(field))
		require.True(t, ok && length == len(want[field]), field)
	}
}

func TestOutlinesHaveNamesAndValuesOfAnyLength(t *testing.T) {
	s, memory := newMarkingStore(0, 0)
	h, want := openHash(s, nil), map[string]string{}
	lengths := []int{0, 1, 127, 128, 253, 254, 255, 300, 2000}
	for _, name := range lengths {
		for i, value := range lengths {
			field := strings.Repeat(string(rune('a'+i)), name)
			want[field] = strings.Repeat("v", value)
			h.Set([]byte(field), []byte(want[field]))
		}
	}
	memory.compressSome(rand.New(rand.NewPCG(1, 2)), h.Value(), 500, false)
	requireOutlined(t, &h, want)
}

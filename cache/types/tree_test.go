package types

import (
	"flag"
	"fmt"
	"hash/crc32"
	"math/bits"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

var (
	from  = flag.Uint64("types.from", 0, "the first seed of the random operations")
	steps = flag.Int("types.steps", 700, "random operations for each seed")
)

// histories runs random operations with n seeds. -types.from repeats the seed in the name of a failed test.
func histories(t *testing.T, n int, run func(t *testing.T, r *rand.Rand, steps int)) {
	for seed := *from; seed < *from+uint64(n); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { run(t, rand.New(rand.NewPCG(seed, 0)), simtest.Rounds(*steps)) })
	}
}

// cells is a memory for tests. It has the cell sizes of the cache, so its figures are those of a server. With moving
// set, each call that may move blocks moves all that were used since the last one, and overwrites their old memory.
// So a slice that is used for too long has wrong bytes.
type cells struct {
	blocks [][]byte
	unused []uint32
	bytes  int
	moving bool
	seen   []uint32         // since the last call that may move blocks
	spare  map[int][][]byte // freed cells by size, if moving is not set
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func newStore(leaf, children int) (*Store, *cells) {
	c := &cells{blocks: [][]byte{nil}, moving: leaf > 0, spare: map[int][][]byte{}}
	hash := func(b []byte) uint32 { return crc32.Update(0, castagnoli, b) }
	if leaf > 0 {
		hash = func(b []byte) uint32 { return crc32.Update(0, castagnoli, b) % 100 } // many are equal
	}
	s := NewStore(c, hash, hash)
	if leaf > 0 {
		s.leaf, s.children, s.fields, s.members, s.removed = leaf, children, 12, 12, 4
	}
	return s, c
}

func cell(n int) int {
	if n <= 128 {
		return max(16, (n+7)&^7)
	}
	step := 1 << (bits.Len(uint(n-1)) - 4)
	return (n + step - 1) &^ (step - 1)
}

func (c *cells) move() {
	for _, block := range c.seen {
		old := c.blocks[block]
		c.blocks[block] = append([]byte(nil), old...)
		for i := range old {
			old[i] = 0xdd
		}
	}
	c.seen = c.seen[:0]
}

func (c *cells) make(n int) []byte {
	if n > 1<<20 {
		panic("a block of more than a megabyte")
	}
	n = cell(n)
	c.bytes += n
	if spare := c.spare[n]; len(spare) > 0 {
		c.spare[n] = spare[:len(spare)-1]
		return spare[len(spare)-1]
	}
	return make([]byte, n)
}

func (c *cells) drop(b []byte) {
	c.bytes -= len(b)
	if !c.moving {
		c.spare[len(b)] = append(c.spare[len(b)], b)
	}
}

func (c *cells) Alloc(n int) uint32 {
	c.move()
	b := c.make(n)
	if last := len(c.unused) - 1; last >= 0 {
		block := c.unused[last]
		c.unused = c.unused[:last]
		c.blocks[block] = b
		return block
	}
	c.blocks = append(c.blocks, b)
	return uint32(len(c.blocks) - 1)
}

func (c *cells) At(block uint32) []byte {
	if c.blocks[block] == nil {
		panic("a free block is used")
	}
	if c.moving {
		c.seen = append(c.seen, block)
	}
	return c.blocks[block]
}

func (c *cells) Resize(block uint32, n int) {
	c.move()
	old := c.blocks[block]
	if cell(n) == len(old) {
		return
	}
	b := c.make(n)
	copy(b, old)
	c.blocks[block] = b
	c.drop(old)
}

func (c *cells) Free(block uint32) {
	old := c.At(block)
	c.move()
	c.drop(old)
	c.blocks[block] = nil
	c.unused = append(c.unused, block)
}

func (c *cells) Swap(a, b uint32) {
	c.move()
	c.blocks[a], c.blocks[b] = c.blocks[b], c.blocks[a]
}

// check compares counts, sizes, separators and order with the elements below a block, and returns their number.
func (t *Container) check(r require.TestingT, block uint32, height int, low, high uint64) int {
	must := func(ok bool, what string, got int) {
		if !ok {
			require.Fail(r, what, "block %d, height %d: %d", block, height, got)
		}
	}
	b := t.at(block)
	n, total := count(b), 0
	if height == 0 {
		must(used(b) == offset(b, t.width, n), "size of a leaf", used(b))
		must(t.root == 0 || n > 0, "empty leaf", n)
		must(t.root == 0 || n == 1 || used(b) <= t.s.leaf, "leaf too large", used(b))
		for i := range n {
			if k := key(b, t.width, i); t.width > 1 {
				must(low <= k && k <= high, "key out of order", i)
				low = k
			}
		}
		return n
	}
	must(used(b) == headBytes+n*itemBytes, "size of an inner block", used(b))
	must(n <= t.s.children, "too many children", n)
	for i := range n {
		b = t.at(block)
		it, end := itemAt(b, i), high
		if i > 0 {
			low = it.key
		}
		if i < n-1 {
			end = itemAt(b, i+1).key
		}
		must(t.check(r, it.child, height-1, low, end) == int(it.below), "elements below child", i)
		total += int(it.below)
	}
	return total
}

// valid checks a whole tree.
func (t *Container) valid(r require.TestingT) {
	require.Equal(r, t.check(r, t.root, t.height, 0, 1<<64-1), t.size, "elements of the container")
}

// empty frees everything and checks that no block is left.
func (c *cells) empty(r require.TestingT, s *Store) {
	for s.Free(3) {
	}
	require.Zero(r, c.bytes, "bytes that nobody freed")
}

// The following tests have the cases in which an earlier version lost members.

// allFound checks that a set has exactly the members from 0 to n for which f is true.
func allFound(t *testing.T, m *Set, n int, f func(i int) bool) {
	t.Helper()
	m.valid(t)
	found := 0
	for i := range n {
		require.Equal(t, f(i), m.Has(fmt.Appendf(nil, "m%03d", i)), "member %d", i)
		if f(i) {
			found++
		}
	}
	require.Equal(t, found, m.Len())
}

// oneHash returns a set in which all members have the same hash.
func oneHash() *Set {
	s, _ := newStore(60, 4)
	s.hash = func([]byte) uint32 { return 7 }
	m := openSet(s, nil)
	return &m
}

func TestEqualHashesFillManyLeaves(t *testing.T) {
	m := oneHash()
	for i := range 500 {
		m.Add(fmt.Appendf(nil, "m%03d", i*7%500))
	}
	require.Greater(t, m.height, 2)
	allFound(t, m, 500, func(int) bool { return true })
}

func TestFirstMembersOfLeavesMayBeRemoved(t *testing.T) {
	m := oneHash()
	for i := range 500 {
		m.Add(fmt.Appendf(nil, "m%03d", i))
	}
	gone := map[int]bool{}
	for rank := 0; rank < m.Len(); {
		var p path
		m.seek(&p, rank)
		b := m.at(p[0].block)
		var i int
		_, err := fmt.Sscanf(string(entry(b, 4, 0)), "m%d", &i)
		require.NoError(t, err)
		rank += count(b)
		gone[i] = true
	}
	for i := range gone {
		require.True(t, m.Delete(fmt.Appendf(nil, "m%03d", i)))
	}
	allFound(t, m, 500, func(i int) bool { return !gone[i] })
	for i := range gone {
		require.True(t, m.Add(fmt.Appendf(nil, "m%03d", i)))
	}
	allFound(t, m, 500, func(int) bool { return true })
}

// TestNewLastLeafLeavesRoomBefore adds members between the last full leaf and the one that a greater member has begun.
func TestNewLastLeafLeavesRoomBefore(t *testing.T) {
	m := oneHash()
	for i := 0; i < 500; i += 5 {
		m.Add(fmt.Appendf(nil, "m%03d", i))
		if i > 0 {
			m.Add(fmt.Appendf(nil, "m%03d", i-2))
			m.Add(fmt.Appendf(nil, "m%03d", i-4))
		}
	}
	allFound(t, m, 496, func(i int) bool { return i%5 == 0 || i%5 == 3 || i%5 == 1 })
}

// TestMovedBlocksAreNotUsed shows that the memory of the other tests finds a slice that is used for too long.
func TestMovedBlocksAreNotUsed(t *testing.T) {
	s, memory := newStore(60, 4)
	l := openList(s, nil)
	for range 100 {
		l.Insert(0, []byte("element"))
	}
	e := l.Get(50)
	memory.Free(memory.Alloc(10))
	require.NotEqual(t, "element", string(e))
	require.Equal(t, "element", string(l.Get(50)))
}

// TestArgumentsMayBeElements copies elements between containers without a buffer in between, although each change may
// move the blocks in which they lie.
func TestArgumentsMayBeElements(t *testing.T) {
	for _, format := range []string{"element %d", "%d"} {
		s, _ := newStore(60, 4)
		l, l2, h, m, z := openList(s, nil), openList(s, nil), openHash(s, nil), openSet(s, nil), openSortedSet(s, nil)
		for i := range 600 {
			l.Insert(i, fmt.Appendf(nil, format, i))
			l2.Insert(i, l.Get(i))
			h.Set(l.Get(i), l.Get(i))
			m.Add(l.Get(i))
			z.Set(l.Get(i), 1)
		}
		for i := range 600 {
			want := fmt.Sprintf(format, i)
			require.Equal(t, want, string(l2.Get(i)))
			value, _ := h.Get([]byte(want))
			require.Equal(t, want, string(value))
			require.True(t, m.Has([]byte(want)), want)
			_, ok := z.Score([]byte(want))
			require.True(t, ok, want)
		}
	}
}

func TestMemoryIsFreedInSlices(t *testing.T) {
	s, memory := newStore(60, 4)
	l := openList(s, nil)
	for i := range 1000 {
		l.Insert(i, []byte("element"))
	}
	blocks := func() int { return len(memory.blocks) - 1 - len(memory.unused) }
	view := List{l.Pin()}
	for i := range 1000 {
		l.Set(i, []byte("changed"))
	}
	for _, free := range []func(){view.Release, l.Clear} {
		before := blocks()
		free()
		require.Equal(t, before, blocks())
		s.Free(10)
		require.Equal(t, before-10, blocks())
	}
	memory.empty(t, s)
}

func openList(s *Store, value []byte) List           { v := s.Open(value); return *v.AsList() }
func openHash(s *Store, value []byte) Hash           { v := s.Open(value); return *v.AsHash() }
func openSet(s *Store, value []byte) Set             { v := s.Open(value); return *v.AsSet() }
func openSortedSet(s *Store, value []byte) SortedSet { v := s.Open(value); return *v.AsSortedSet() }
func openMap(s *Store, value []byte) Map             { v := s.Open(value); return *v.AsMap() }

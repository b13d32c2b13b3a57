package slab

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestCellsWasteAnEighthAtMost(t *testing.T) {
	for n := 1; n <= MaxCell; n++ {
		class := classOf(n)
		cell := cellBytes(class)
		switch {
		case cell < n || cell%unitBytes != 0:
			t.Fatalf("class %d for %d bytes has cells of %d", class, n, cell)
		case n > minCell && cell-n >= max(8, (n+7)/8):
			t.Fatalf("a cell of %d wastes too much for %d bytes", cell, n)
		case n > minCell && cellBytes(class-1) >= n:
			t.Fatalf("%d bytes fit the class below", n)
		}
	}
	for class := range classCount {
		require.LessOrEqual(t, fullChunk%cellBytes(class), fullChunk/10, "end of a chunk of cells of %d", cellBytes(class))
	}
	assert.Equal(t, classCount-1, classOf(MaxCell))
	assert.Equal(t, MaxCell, cellBytes(classCount-1))
	assert.Equal(t, 88, cellBytes(classOf(8+16+64)), "the cell of a key of 16 bytes with a value of 64")
}

// cells is an Allocator that keeps track of its records and of their moves.
type cells struct {
	Allocator
	t     *testing.T
	byRef map[Ref]int // number of the record in this cell
	refs  []Ref       // by number; noRef: deleted
	sizes []int
}

func newCells(t *testing.T) *cells {
	c := &cells{t: t, byRef: map[Ref]int{}}
	c.Init(func(from, to Ref) {
		n, ok := c.byRef[from]
		require.True(t, ok, "moved record %#x is in use", from)
		delete(c.byRef, from)
		c.byRef[to], c.refs[n] = n, to
	})
	return c
}

func (c *cells) add(size int) {
	n := len(c.refs)
	r := c.AllocFitted(size)
	_, taken := c.byRef[r]
	require.False(c.t, taken, "cell %#x is free", r)
	b := c.At(r)
	binary.LittleEndian.PutUint32(b, uint32(n))
	binary.LittleEndian.PutUint32(b[4:], uint32(size))
	c.byRef[r] = n
	c.refs, c.sizes = append(c.refs, r), append(c.sizes, size)
}

func (c *cells) delete(n int) {
	r := c.refs[n]
	delete(c.byRef, r)
	c.refs[n] = noRef
	c.Release(r)
	c.Settle()
}

func (c *cells) check() {
	records := map[Ref]bool{}
	for n, r := range c.refs {
		if r != noRef {
			records[r] = true
			b := c.At(r)
			require.Equal(c.t, []uint32{uint32(n), uint32(c.sizes[n])}, []uint32{binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:])}, "record %d", n)
		}
	}
	checkSlabs(c.t, &c.Allocator, records)
}

func TestChunksGrowAndAreReturned(t *testing.T) {
	c := newCells(t)
	c.add(256)
	assert.Equal(t, firstChunk, c.Allocated, "a class starts small")
	for range 7000 {
		c.add(256)
	}
	c.check()
	assert.Less(t, c.Allocated, c.Used+2*fullChunk, "allocated when nothing was freed")
	for n := range c.refs {
		c.delete(n)
	}
	c.check()
	assert.Zero(t, c.Used)
	assert.LessOrEqual(t, c.Allocated, spareChunks*fullChunk+keptChunk, "memory that remains of %d chunks", len(c.memory))
	before := c.Allocated
	for range 2*fullChunk/288 + 1 {
		c.add(288)
	}
	assert.Less(t, c.Allocated-before, 2*fullChunk, "another class uses the spare chunks")
	c.check()
}

// This is the worst case for a slab: it grows, and then nine of ten records are deleted at random.
func TestFragmentationIsBounded(t *testing.T) {
	simtest.Slow(t)
	r := rand.New(rand.NewPCG(5, 5))
	c := newCells(t)
	for range 100_000 {
		c.add(80 + r.IntN(9))
	}
	order := r.Perm(len(c.refs))
	for i, n := range order[:90_000] {
		c.delete(n)
		if k := &c.classes[classOf(88)]; i%1000 == 0 && k.bytes > loose.From {
			require.LessOrEqual(t, k.cells*100, k.live*165+100*2*fullChunk/88, "cells for %d records", k.live)
		}
	}
	c.check()
	assert.Less(t, c.Allocated, c.Used*8/5+2*loose.From)
	assert.NotZero(t, c.Moved)
	assert.Less(t, c.Moved, uint64(2*90_000+1), "two moves for each free at most")
}

// The values change their sizes all the time. The test writes 1 GB in total, and 6 MB are in use.
func TestChurnDoesNotGrow(t *testing.T) {
	r := rand.New(rand.NewPCG(6, 6))
	c := newCells(t)
	for range 20_000 {
		c.add(16 + r.IntN(600))
	}
	peak := 0
	for round := range simtest.Rounds(200_000) {
		n := r.IntN(20_000)
		if c.refs[n] == noRef {
			continue
		}
		c.delete(n)
		// The mean size changes slowly, so that some classes become empty while others fill up.
		size := 16 + r.IntN(300) + round/700
		cell := c.AllocFitted(size)
		b := c.At(cell)
		binary.LittleEndian.PutUint32(b, uint32(n))
		binary.LittleEndian.PutUint32(b[4:], uint32(size))
		c.refs[n], c.sizes[n], c.byRef[cell] = cell, size, n
		peak = max(peak, c.Allocated-c.Used*3/2)
	}
	c.check()
	assert.Less(t, peak, 40*loose.From, "allocated memory beyond 1.5 times the used memory, in 40 classes")
}

func TestFreeingTwicePanics(t *testing.T) {
	c := newCells(t)
	c.add(88)
	c.add(88)
	r := c.refs[0]
	c.delete(0)
	assert.PanicsWithValue(t, "slab: cell 0 of chunk 0 freed twice", func() { c.Release(r) })
}

// If memory is limited, free cells take at most an eighth of the allocated memory, apart from small classes.
func TestDenseFragmentationIsBounded(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	c := newCells(t)
	c.SetDense(true)
	for n := range 40_000 {
		c.add(16 + r.IntN(2000))
		if n == 6000 {
			assert.Less(t, c.Allocated, c.Used*5/4, "a class grows by an eighth")
		}
	}
	order := r.Perm(len(c.refs))
	for i, n := range order[:36_000] {
		c.delete(n)
		if i%1000 == 999 {
			free := c.Allocated - c.spareBytes - c.Used
			require.LessOrEqual(t, free, c.Used/7+classCount*dense.From, "free after %d of 40,000", i)
		}
	}
	c.check()
}

func checkSlabs(t testing.TB, s *Allocator, records map[Ref]bool) {
	used, allocated := 0, 0
	for _, m := range s.spare {
		allocated += len(m)
		require.GreaterOrEqual(t, len(m), min(s.Full/2+1, maxCells*minCell))
	}
	require.Equal(t, allocated, s.spareBytes)
	require.LessOrEqual(t, len(s.spare), spareChunks)
	require.LessOrEqual(t, s.spareBytes, spareChunks*s.Full)
	var bytes, cells, live [classCount * (1 + fittedEach)]int
	for number, e := range s.memory {
		if e.start == nil {
			require.Contains(t, s.numbers, uint32(number))
			continue
		}
		c, m := &s.chunks[number], e.bytes()
		k := &s.classes[c.class]
		allocated += len(m)
		bytes[c.class] += len(m)
		cells[c.class] += int(c.cells)
		live[c.class] += int(c.live)
		used += int(c.live) * int(k.cell)
		n := 0
		for index := range c.fresh {
			r := Ref(uint32(number)<<indexBits | index)
			isFree := binary.LittleEndian.Uint32(s.At(r)[4:]) == freeMark
			if records[r] == isFree {
				require.Equal(t, records[r], !isFree, "record in cell %#x", r)
			}
			if !isFree {
				n++
			}
		}
		require.Equal(t, n, int(c.live), "cells in use of chunk %d", number)
		require.Equal(t, c.live < c.cells && int32(number) != k.victim, c.listed, "chunk %d has room", number)
	}
	n := 0
	for i := range s.classes {
		k := &s.classes[i]
		require.Equal(t, []int{bytes[i], cells[i], live[i]}, []int{k.bytes, k.cells, k.live}, "class of %d bytes", k.cell)
		n += k.live
	}
	require.Equal(t, len(records), n, "records")
	require.Equal(t, n, s.Live)
	require.Equal(t, used, s.Used)
	require.Equal(t, allocated, s.Allocated)
}

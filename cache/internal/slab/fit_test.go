package slab

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestManyRecordsOfOneSizeWasteLittle(t *testing.T) {
	for _, size := range []int{1032, 1548, 5128, 20048} {
		var s Allocator
		s.Init(nil)
		n := 32 << 20 / size
		for range n {
			s.AllocFitted(size)
		}
		assert.Less(t, float64(s.Allocated)/float64(n*size), 1.015, "records of %d bytes", size)
	}
}

func TestACellSuitsOnlyRecordsThatFitIt(t *testing.T) {
	c := newCells(t)
	for range 400 {
		c.add(1548)
	}
	regular, fitted := c.refs[0], c.refs[399]
	assert.True(t, c.Suits(regular, 1553))
	assert.False(t, c.Suits(fitted, 1553))
	assert.True(t, c.Suits(fitted, 1552))
	assert.False(t, c.Suits(fitted, 1536), "a smaller class has room")
	assert.Equal(t, CellFor(1548), c.Size(c.Alloc(1548)), "a record that may grow")
}

func TestFittedClassesReturnTheirMemory(t *testing.T) {
	for _, compacts := range []bool{false, true} {
		r, c := rand.New(rand.NewPCG(8, 8)), newCells(t)
		for range 4000 {
			c.add(4100 + r.IntN(500))
		}
		for _, n := range r.Perm(len(c.refs))[20:] {
			require.GreaterOrEqual(t, c.Size(c.refs[n]), c.sizes[n])
			if !compacts {
				c.delete(n)
				continue
			}
			c.Release(c.refs[n])
			delete(c.byRef, c.refs[n])
			c.refs[n] = noRef
		}
		c.FreeReleased()
		for compacts && c.Compact(8) {
		}
		c.check()
		for _, k := range c.classes[classCount:] {
			assert.LessOrEqual(t, k.cells, 4*k.live, "cells of %d bytes; compacts: %t", k.cell, compacts)
		}
	}
}

func TestASmallCacheHasOnlyRegularClasses(t *testing.T) {
	r, c := rand.New(rand.NewPCG(9, 9)), newCells(t)
	c.SetDense(true)
	for c.Used < 16<<20 {
		c.add(100 + r.IntN(20_000))
	}
	assert.Equal(t, classCount, len(c.classes))
}

func TestAFewRecordsOfManySizesWasteLittleUnderMaxmemory(t *testing.T) {
	var s Allocator
	s.Init(func(from, to Ref) {})
	s.SetDense(true)
	for size := 100; size < 20_000; size += size / 30 {
		s.Alloc(size)
	}
	assert.Less(t, s.Allocated, s.Used*5/4)
}

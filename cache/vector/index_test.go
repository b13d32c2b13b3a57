package vector

import (
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestBytesFollowTheHeap(t *testing.T) {
	heap := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // pools keep their values for two collections
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	const dim, count = 250, 4000
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: dim, Metric: L2, Detailed: true})
	empty := o.Bytes()
	for id := range uint32(count) {
		o.keep(id, gaussian(r, dim))
	}
	before := heap()
	for id, v := range o.vectors {
		o.Set(uint32(id), v, o.loader)
	}
	assert.InEpsilon(t, heap()-before, o.Bytes(), 0.15)

	full := o.Bytes()
	for id := uint32(count - 1); id >= count/10; id-- {
		o.delete(id)
	}
	o.check(t)
	assert.Less(t, o.Bytes(), full/5, "cells are dissolved")
	for id := range uint32(count / 10) {
		o.delete(id)
	}
	assert.Equal(t, empty, o.Bytes())
}

func TestRestoredVectorsAreFoundBeforeAndAfterTidying(t *testing.T) {
	const dim, count = 40, 3000
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: dim, Metric: Cosine})
	for id := range uint32(count) {
		o.restore(id, gaussian(r, dim))
	}
	q := Query{Vector: gaussian(r, dim), K: 10, Radius: Anywhere, Mode: Exact}
	require.Len(t, o.all, 2)
	assert.Equal(t, o.truth(q), o.find(q))
	o.tidy()
	o.check(t)
	assert.Greater(t, len(o.all), count/maxResidents)
	assert.Equal(t, o.truth(q), o.find(q))
}

func TestRenumberingKeepsTheSketches(t *testing.T) {
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: 8, Metric: L2, PartitionFrom: 1, Detailed: true})
	for id := range uint32(800) {
		o.set(id, gaussian(r, 8))
	}
	for last := uint32(799); last > 0; last-- {
		hole := uint32(r.IntN(int(last)))
		o.delete(hole)
		o.vectors[hole], o.vectors[last] = o.vectors[last], nil
		o.Renumber(last, hole)
		require.Equal(t, []Match{{hole, 0}}, o.find(Query{Vector: o.vectors[hole], K: All}))
		if last%100 == 0 {
			o.check(t)
		}
	}
	assert.Len(t, o.ids.pages, 1)
}

// A split cannot divide some of these shapes, and must not be tried again and again.
func TestWritesStayCheapOnAwkwardVectors(t *testing.T) {
	simtest.Slow(t)
	const dim, count = 16, 3000
	for _, shape := range shapes(rand.New(rand.NewPCG(1, 1)), dim) {
		o, loads := newOwner(Spec{Dim: dim, Metric: L2, PartitionFrom: 1}), 0
		load := func(id uint32, dst []float32) bool {
			loads++
			return o.loader(id, dst)
		}
		for id := range uint32(count) {
			before := loads
			o.Set(id, o.keep(id, shape.next()), load)
			require.LessOrEqual(t, loads-before, maxMoves+2*maxSample, shape.name)
		}
		for o.Untidy() {
			o.Tidy(load)
		}
		assert.Less(t, loads, 10*count, shape.name)
		assert.Less(t, len(o.all), count/minResidents, shape.name)
	}
}

func TestVectorsWithoutGroupsStayWhereTheyAre(t *testing.T) {
	const dim, count = 64, 2000
	r, o, loads := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: dim, Metric: L2}), 0
	for id := range uint32(count) {
		o.Set(id, o.keep(id, gaussian(r, dim)), func(id uint32, dst []float32) bool {
			loads++
			return o.loader(id, dst)
		})
	}
	assert.Greater(t, len(o.all), 2)
	assert.Less(t, loads, count/3, "only samples are loaded")
}

func TestOverwritingEqualVectorsLeavesNoCellsBehind(t *testing.T) {
	const count = maxResidents + 50
	for _, from := range []int{0, 1} {
		o := newOwner(Spec{Dim: 1, Metric: L2, PartitionFrom: from})
		for n := range uint32(8 * count) {
			o.set(n%count, []float32{1})
		}
		o.tidy()
		o.check(t)
		assert.LessOrEqual(t, len(o.all), 5)
	}
}

func TestAnIndexIsPartitionedOnceSearchesOutweighWrites(t *testing.T) {
	const dim, count = 8, 3000
	r, o := rand.New(rand.NewPCG(1, 1)), newOwner(Spec{Dim: dim, Metric: L2, PartitionFrom: 100, PartitionAfter: 3})
	for id := range uint32(count) {
		o.set(id, gaussian(r, dim))
	}
	q := Query{Vector: gaussian(r, dim), K: 1, Radius: Anywhere}
	for id := range uint32(20) {
		o.set(id, gaussian(r, dim))
		o.find(q)
	}
	require.Equal(t, count, o.sketches)
	for range 20 {
		o.find(q)
	}
	o.tidy()
	o.check(t)
	assert.Equal(t, 2*count, o.sketches)
}

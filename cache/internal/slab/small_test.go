package slab

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRareLargeRecordsOfAFullCacheLeaveNoGarbage(t *testing.T) {
	const share = 4 << 20
	var s Allocator
	s.Init(func(_, _ Ref) {})
	s.SetDense(true)
	s.SetShare(share)
	comeAndGo := func(records int) {
		for range records {
			r := s.Alloc(20_000)
			clear(s.At(r)[:8])
			s.Release(r)
		}
		s.Settle()
	}
	for range 100 {
		comeAndGo(3)
	}
	assert.Zero(t, s.Dropped)

	comeAndGo(12)
	_, spare := s.Chunks()
	assert.Equal(t, s.Allocated, spare)
	assert.LessOrEqual(t, spare, share/smallPart)
	s.LimitSpare(0)
	assert.Zero(t, s.Allocated)
}

func TestMostChunksOfASmallShareAreWholePages(t *testing.T) {
	var s Allocator
	s.Init(func(_, _ Ref) {})
	s.SetDense(true)
	s.SetShare(3 << 20)
	for i := range 1000 {
		s.Alloc(1100 + 3*i)
	}
	inSharedSpans := 0
	for _, e := range s.memory {
		if e.size%pageBytes != 0 {
			inSharedSpans += int(e.size)
		}
	}
	assert.Less(t, inSharedSpans, s.Allocated/2)
	assert.Less(t, s.Allocated, s.Used+s.Used/7)
}

func TestTheCompactionOfEachClassEnds(t *testing.T) {
	for _, share := range []int{256 << 10, 1 << 20, 3 << 20, 16 << 20} {
		for size := 64; size < 20_000; size += size / 16 {
			for _, kept := range []int{1, 3} {
				var s Allocator
				s.Init(func(_, _ Ref) {})
				s.SetDense(true)
				s.SetShare(share)
				var records []Ref
				for range 100 {
					records = append(records, s.Alloc(size))
					clear(s.At(records[len(records)-1])[:8])
				}
				for _, r := range records[:len(records)-kept] {
					s.Release(r)
				}
				s.FreeReleased()
				for calls := 0; s.Compact(256); calls++ {
					require.Less(t, calls, 100, "%d records of %d bytes in a share of %d", kept, size, share)
				}
			}
		}
	}
}

func TestAFullCacheReusesChunksOfMediumSize(t *testing.T) {
	var s Allocator
	s.Init(func(_, _ Ref) {})
	s.SetDense(true)
	s.SetShare(1 << 30)
	for range 20 {
		r := s.Alloc(20_000)
		clear(s.At(r)[:8])
	}
	for range 100 {
		var refs []Ref
		for range 8 {
			refs = append(refs, s.Alloc(20_000))
		}
		for _, r := range refs {
			clear(s.At(r)[:8])
			s.Release(r)
		}
		s.Settle()
	}
	assert.Zero(t, s.Dropped)
}

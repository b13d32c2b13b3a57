package bufpool

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/internal/bufpool/bulk"
)

func TestEachLengthHasAClassThatWastesAQuarterAtMost(t *testing.T) {
	var capacities [classes]int
	for n := range bulk.RecycledBytes + 1 {
		class, capacity := classOf(n)
		known := capacities[class]
		if capacity < n || capacity > max(minBytes, n+n/4) || known != 0 && known != capacity {
			t.Fatalf("%d bytes get class %d with %d bytes", n, class, capacity)
		}
		capacities[class] = capacity
	}
	assert.NotContains(t, capacities, 0)
}

func TestAFreedSliceIsUsedAgainOnce(t *testing.T) {
	first := Own([]byte("one"))
	Free(first)
	second, third := Own([]byte("two")), Own([]byte("three"))
	assert.Same(t, &first[0], &second[0])
	assert.Equal(t, "two three", string(second)+" "+string(third))
}

func TestFreeSlicesAreBounded(t *testing.T) {
	for range 300 {
		Free(make([]byte, 16<<10))
	}
	Free(make([]byte, 2*bulk.RecycledBytes))
	Free(nil)
	kept := 0
	for _, list := range free.lists {
		for _, b := range list {
			kept += cap(b)
		}
	}
	assert.Equal(t, kept, free.bytes)
	assert.LessOrEqual(t, kept, keptBytes)
}

func TestMakeHasRoomWhateverWasFreed(t *testing.T) {
	for n := range 300 {
		Free(make([]byte, n))
		assert.Greater(t, cap(Make(n+1)), n)
	}
}

func TestOwnCopiesExactlyTheFramesThatMayChange(t *testing.T) {
	frame := make([]byte, bulk.RecycledBytes+1)
	assert.Same(t, &frame[0], &Own(frame)[0])
	assert.NotSame(t, &frame[0], &Own(frame[:bulk.RecycledBytes])[0])
}

func TestScrubOverwritesAFreedSlice(t *testing.T) {
	Scrub()
	defer scrubbing.Store(false)
	b := Own([]byte("one"))
	Free(b)
	assert.Equal(t, []byte{0, 0, 0}, b)
}

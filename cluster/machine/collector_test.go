package machine

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheLimitOfTheHeapIsFarAboveTheLiveHeap(t *testing.T) {
	const mb = 1 << 20
	for _, tt := range []struct{ maxMemory, live, other, want int64 }{
		{0, 500 * mb, 0, math.MaxInt64},
		{math.MaxInt64, 500 * mb, 0, math.MaxInt64},
		{800 * mb, 10 * mb, 5 * mb, 912 * mb},
		{800 * mb, 800 * mb, 5 * mb, math.MaxInt64},
		{100 * mb, 400 * mb, 20 * mb, math.MaxInt64}, // for example because of clients that have not authenticated
	} {
		got := heapLimit(tt.maxMemory, tt.live, tt.other)
		assert.Equal(t, tt.want, got)
		assert.Greater(t, float64(got), float64(tt.live)*(1+float64(garbagePercent(tt.live, tt.maxMemory))/100)+float64(tt.other), "the percentage must start a collection before the limit does: %v", tt)
	}
}

func TestTheCollectorFollowsTheLiveHeap(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	const live = 64 << 20
	memory := make([]byte, live)
	runtime.GC()
	setMemory(t, 0)
	c := new(Collector)
	c.pace(1, 1<<20)
	assert.Greater(t, debug.SetMemoryLimit(-1), int64(live+live/4), "the limit must be far above the live heap")
	runtime.KeepAlive(memory)
	c.pace(1, 0)
	assert.Equal(t, int64(math.MaxInt64), debug.SetMemoryLimit(-1))
}

func TestGarbageStaysWithinTheMemoryOfTheProcess(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	c := new(Collector)
	for _, tt := range []struct{ memory, want int64 }{
		{1<<30 + 32<<20, 1 << 30},
		{2<<30 + 32<<20, 2 << 30},
		{0, 2 << 30}, // the limit cannot be read for a moment
		{2, math.MaxInt64},
	} {
		setMemory(t, tt.memory)
		c.pace(1, 0)
		assert.Equal(t, tt.want, debug.SetMemoryLimit(-1))
	}
}

func TestLittleGarbageRemainsWhenTheLiveHeapExceedsItsRoom(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	memory := make([]byte, 128<<20)
	runtime.GC()
	setMemory(t, 132<<20)
	c := new(Collector)
	c.pace(1, 0)
	assert.Equal(t, 100/tightPart, debug.SetGCPercent(100))
	runtime.KeepAlive(memory)
}

// setMemory changes the size of the container until the end of the test.
func setMemory(t *testing.T, bytes int64) {
	before := Memory
	t.Cleanup(func() { Memory = before })
	Memory = func() int64 { return bytes }
}

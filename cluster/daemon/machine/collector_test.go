package machine

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestTheLimitIsBelowTheContainerAndAboveTheNeededMemory(t *testing.T) {
	const mb = 1 << 20
	for _, tt := range []struct{ memory, dataLimit, needed, want int64 }{
		{0, 0, 500 * mb, math.MaxInt64},
		{1000 * mb, 0, 10 * mb, 974 * mb},
		{1000 * mb, 0, 900 * mb, 974 * mb},
		{1000 * mb, 0, 960 * mb, 1020 * mb},
		{1000 * mb, 992 * mb, 10 * mb, 700 * mb},
		{2, 0, 10 * mb, 14 * mb},
	} {
		assert.Equal(t, tt.want, memoryLimit(tt.memory, tt.dataLimit, tt.needed), "%+v", tt)
	}
}

func TestGarbageStaysWithinTheMemoryOfTheProcess(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	c := new(Collector)
	for _, tt := range []struct{ memory, want int64 }{
		{1000 << 20, 974 << 20},
		{2000 << 20, 1954 << 20},
		{0, 1954 << 20}, // the limit cannot be read for a moment
	} {
		setMemory(t, tt.memory)
		c.pace(1, 0)
		assert.Equal(t, tt.want, debug.SetMemoryLimit(-1))
	}
}

func TestTheLimitFollowsALiveHeapThatOutgrowsIt(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	setMemory(t, 100<<20)
	c := NewCollector()
	memory := make([]byte, 128<<20)
	assert.Eventually(t, func() bool {
		runtime.GC()
		return debug.SetMemoryLimit(-1) > 136<<20
	}, time.Minute, time.Millisecond)
	assert.Less(t, debug.SetMemoryLimit(-1), int64(170<<20))
	runtime.KeepAlive(memory)
	c.mutex.Lock() // for good, so that it changes no setting during later tests
}

// setMemory changes the size of the container until the end of the test.
func setMemory(t *testing.T, bytes int64) {
	before := Memory
	t.Cleanup(func() { Memory = before })
	Memory = func() int64 { return bytes }
	setMemoryHigh(t, bytes)
}

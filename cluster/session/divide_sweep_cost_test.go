package session

import (
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// flushGroup is the sweep of WordPress.
const flushGroup = `local at, n = 0, 0
	repeat
		local page = redis.call('SCAN', at, 'MATCH', ARGV[1])
		at = tonumber(page[1])
		for _, k in ipairs(page[2]) do n = n + redis.call('DEL', k) end
	until at == 0
	return n`

// guardedFlush needs a trial, because its text does not prove that it deletes all its keys.
var guardedFlush = strings.Replace(flushGroup, "until at == 0", "until at == 0 or n > 500000", 1)

func TestALargeSweepWithoutAConditionNeedsNoTrial(t *testing.T) {
	const keys = 9000
	w := newSweepWorld(t)
	w.fill("c:", keys)
	w.fill("job:", 10)
	assert.Equal(t, ":9000", w.eval(flushGroup, "c:*"))
	assert.Equal(t, []string{"ask", "sweep"}, slices.Compact(w.anchors))
	assert.Equal(t, ":10", w.other("DBSIZE"))

	w.fill("c:", 1000)
	assert.Equal(t, ":1000", w.eval(flushGroup, "c:*"))
	assert.Equal(t, []string{"ask", "write"}, w.anchors, "for a few keys, the replicas need not scan")

	w.fill("c:", keys)
	assert.Equal(t, ":-1", w.eval(findKeys+"if #all > 8999 then return -1 end "+deleteKeys+"return n", "c:*"))
}

func TestALargeSweepAllocatesLittleForEachKey(t *testing.T) {
	const keys = 10_000
	w := newSweepWorld(t)
	w.fill("c:", keys)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	assert.Equal(t, ":10000", w.eval(guardedFlush, "c:*"))
	runtime.ReadMemStats(&after)
	assert.Equal(t, []string{"ask", "write"}, slices.Compact(w.anchors))
	assert.Less(t, (after.Mallocs-before.Mallocs)/keys, uint64(8))
	assert.Less(t, (after.TotalAlloc-before.TotalAlloc)/keys, uint64(1000))
}

func TestASweepThatOnlyDeletesNeedsNoRoomForCopies(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 800)
	w.bounds.Most.Store(64 << 10)
	assert.Equal(t, ":-1", w.eval(findKeys+"if #all > 799 then return -1 end "+deleteKeys+"return n", "c:*"))
	assert.Equal(t, `"800 gone"`, w.eval(findKeys+deleteKeys+"return n .. ' gone'", "c:*"))
}

func TestASweepWithoutRoomForItsCopiesRunsInEachShardUnlessThatIsWrong(t *testing.T) {
	const expire = "for i = ARGV[2], #all do n = n + redis.call('EXPIRE', all[i], 100) end return n"
	w := newSweepWorld(t)
	w.fill("c:", 800)
	w.bounds.Most.Store(64 << 10)
	assert.Contains(t, w.eval(findKeys+expire, "c:*", "5"), "nothing has changed")
	assert.Equal(t, ":800", w.eval(findKeys+expire, "c:*", "1"))
	assert.Equal(t, ":800", w.eval(findKeys+deleteOnes+"return n", "c:*"))
}

// tightSweeps is the SweepMemory of a node that has room to list about 400 keys.
type tightSweeps struct{ unbookedSweeps }

func (tightSweeps) ListRoom() int64 { return 56 << 10 }

func TestASweepWithoutRoomForItsListsRunsInEachShardUnlessThatIsWrong(t *testing.T) {
	w := newSweepWorld(t)
	w.world.shared.Sweeps = tightSweeps{}
	w.fill("c:", 1200)
	assert.Contains(t, w.eval(findKeys+guardKeys+deleteKeys+"return n", "c:*"), "nothing has changed")
	assert.Len(t, w.value("EVAL", findKeys+deleteOnes+"return all", "0", "c:*").List, 1200)
	assert.Equal(t, []string{"ask", "sweep"}, slices.Compact(w.anchors))
	assert.Equal(t, ":0", w.other("DBSIZE"))
}

func TestASweepListsAnyNameAndCountsEachKeyOnce(t *testing.T) {
	w := newSweepWorld(t)
	w.value("MSET", "", "1", "c: 1 2", "1", "c:\x00\r\n", "1", "c:a", "1")
	assert.Equal(t, `"4 0"`, w.eval(findKeys+`redis.call('EXPIRE', 'c:a', 100)
		return redis.call('DEL', '', unpack(all)) .. ' ' .. redis.call('EXISTS', unpack(all))`, "*"))
	assert.Equal(t, ":0", w.other("DBSIZE"))
}

func TestASweepLimitsTheWritesThatItSendsAtOnce(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("job:", 5000)
	w.fill("c:", 1)
	assert.Equal(t, ":5001", w.eval(guardedFlush, "*"))
	assert.Equal(t, []string{"ask", "write", "write", "write", "write"}, w.anchors)
	w.fill("c:", 5500)
	assert.Equal(t, ":5500", w.eval(guardedFlush, "*"))
	assert.Equal(t, []string{"ask", "write", "write", "write"}, w.anchors, "shards share their cores")
}

func BenchmarkLargeSweep(b *testing.B) {
	for _, keys := range []int{100_000, 420_000} {
		b.Run(strconv.Itoa(keys), func(b *testing.B) {
			w := newSweepWorld(b)
			b.ReportAllocs()
			for range b.N {
				b.StopTimer()
				for i := range keys / 1000 {
					w.fill("c:"+strconv.Itoa(i)+":", 1000)
				}
				b.StartTimer()
				require.Equal(b, ":"+strconv.Itoa(keys), w.eval(flushGroup, "c:*"))
			}
		})
	}
}

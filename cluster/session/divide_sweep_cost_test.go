package session

import (
	"runtime"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/level"
)

// flushGroup is the sweep of WordPress.
const flushGroup = `local at, n = 0, 0
	repeat
		local page = redis.call('SCAN', at, 'MATCH', ARGV[1])
		at = tonumber(page[1])
		for _, k in ipairs(page[2]) do n = n + redis.call('DEL', k) end
	until at == 0
	return n`

func TestALargeSweepAllocatesLittleForEachKey(t *testing.T) {
	const keys = 10_000
	w := newSweepWorld(t)
	w.fill("c:", keys)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	assert.Equal(t, ":10000", w.eval(flushGroup, "c:*"))
	runtime.ReadMemStats(&after)
	assert.Equal(t, []string{"ask", "write"}, w.anchors)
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

func TestASweepListsAnyNameAndCountsEachKeyOnce(t *testing.T) {
	w := newSweepWorld(t)
	w.value("MSET", "", "1", "c: 1 2", "1", "c:\x00\r\n", "1", "c:a", "1")
	assert.Equal(t, `"4 0"`, w.eval(findKeys+`redis.call('EXPIRE', 'c:a', 100)
		return redis.call('DEL', '', unpack(all)) .. ' ' .. redis.call('EXISTS', unpack(all))`, "*"))
	assert.Equal(t, ":0", w.other("DBSIZE"))
}

func TestASweepGivesAShardOneLongRequestAtATime(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("job:", 5000)
	w.fill("c:", 1)
	assert.Equal(t, ":5001", w.eval(flushGroup, "*"))
	assert.Equal(t, []string{"ask", "write", "write", "write"}, w.anchors)
}

func BenchmarkLargeSweep(b *testing.B) {
	for _, keys := range []int{100_000, 420_000} {
		for _, at := range []int{level.Sweeps, level.SingleSweeps} {
			b.Run(strconv.Itoa(keys)+"/level"+strconv.Itoa(at), func(b *testing.B) {
				w := newSweepWorld(b)
				w.route(Route{Led: true, Held: true}).Level = at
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
}

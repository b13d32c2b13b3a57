package perfcliffs

import (
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"duva/cache"
)

// The limit of a row: see the package comment. A unit is the result of unitTime.
const (
	directFactor    = 10
	scanFactor      = 3
	unitsPerCommand = 2
	bytesPerUnit    = 1000
)

const (
	rounds    = 5 // a row is a cliff if it exceeds its limit in each
	mostDraws = 100
	roundTime = 30 * time.Millisecond // ends a round before mostDraws
)

func BenchmarkCliffs(b *testing.B) {
	// The collector would charge one row for the garbage of others, so it runs between the rows.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 30))
	for _, shape := range shapes {
		b.Run(shape.name, func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			full := newServer(b, shape, cache.CompressLearned)
			if shape.bytes >= 8000 && full.space.Compressed().Raw == 0 {
				b.Fatal("no long text has been compressed, so the search would find nothing")
			}
			if len(shape.rows.scans) > 0 {
				raw := newServer(b, shape, cache.CompressNone)
				scans := comparison{full: full, reference: raw, factor: scanFactor}
				if reason := knownCliffs[shape.rows]; reason != "" {
					b.Logf("known cliff: %s: %s", shape.name, reason)
					scans.excusedBytes = shape.elements * shape.bytes / 4
				}
				scans.search(b, shape.rows.scans)
			}
			small := newServer(b, shape.small(), cache.CompressNone)
			direct := comparison{full: full, reference: small, factor: directFactor}
			direct.search(b, slices.Concat(anyRows.direct, shape.rows.direct))
		})
	}
}

// comparison judges the times of a full server by those of another one.
type comparison struct {
	full, reference *server
	factor          time.Duration
	excusedBytes    int // that each command may cost as if its reply had them
}

// search fails for each row that takes too long.
func (c comparison) search(b *testing.B, rows []string) {
	for _, row := range rows {
		runtime.GC()
		spent, limit := c.compare(row)
		if spent > limit {
			b.Errorf("cliff: %s: %s takes %v, but may take %v", c.full.shape.name, row, spent, limit)
		} else if testing.Verbose() {
			b.Logf("%3d %% of its limit: %s: %s takes %v", 100*spent/limit, c.full.shape.name, row, spent)
		}
	}
}

// compare returns the time of a row and its limit, from the first round that keeps the limit, or else from the last.
func (c comparison) compare(row string) (spent, limit time.Duration) {
	commands := 1 + strings.Count(row, ";")
	for range rounds {
		c.full.rest()
		var bytes int
		spent, bytes = c.full.measure(row)
		base, _ := c.reference.measure(row)
		bytes += commands * (unitsPerCommand*bytesPerUnit + c.excusedBytes)
		limit = c.factor*base + time.Duration(bytes)*unitTime()/bytesPerUnit
		if spent <= limit {
			break
		}
	}
	return spent, limit
}

// measure returns the mean time of a row, and the mean bytes of its requests and replies.
func (s *server) measure(row string) (spent time.Duration, bytes int) {
	draws := 0
	for ; draws < mostDraws && spent < roundTime; draws++ {
		calls := s.draw(row)
		began := threadTime()
		bytes += s.run(calls)
		spent += threadTime() - began
	}
	return spent / time.Duration(draws), bytes / draws
}

// unitTime returns the time for shuffling and sorting 1,000 numbers, which is about 80 µs.
func unitTime() time.Duration {
	const repeats = 10
	random, began := rand.New(rand.NewPCG(1, 2)), threadTime()
	for range repeats {
		slices.Sort(random.Perm(1000))
	}
	return (threadTime() - began) / repeats
}

// threadTime returns the CPU time of the thread. That of getrusage is too coarse for one command.
func threadTime() time.Duration {
	const clock = 3 // CLOCK_THREAD_CPUTIME_ID
	var now syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clock, uintptr(unsafe.Pointer(&now)), 0)
	if errno != 0 {
		panic("cliffs: read the clock of the thread: " + errno.Error())
	}
	return time.Duration(now.Nano())
}

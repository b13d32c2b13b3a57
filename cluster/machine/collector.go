package machine

import (
	"cmp"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"

	"duva/cluster/node"
)

// Limits of the garbage that the process keeps.
const (
	leastGarbage = 16 << 20 // bytes; collecting less is not worth the time
	tightGarbage = 4 << 20  // ... unless maxmemory is so low that leastGarbage would be a large part of the process
	garbagePart  = 8        // an eighth of the memory in use
	tightPart    = 32       // ... or a 32nd, if the process has no room for more
	heapMargin   = 12 << 20 // bytes beyond maxmemory for the process's own data, and free cells between records
)

// Collector adjusts the garbage collector. Changes of its settings wait until the present collection has ended. That takes seconds
// on a busy machine, so they run on goroutines of their own.
type Collector struct {
	percent, limit  int64        // the present settings; 0: those of the start
	memory          atomic.Int64 // the last known result of the function Memory
	purging, pacing background
}

// NewCollector returns a Collector that also keeps garbage within the memory of the process. It does so at once,
// because a script in the log can fill the memory before the first call of Pace.
func NewCollector() *Collector {
	c := new(Collector)
	c.pace(0, 0)
	return c
}

// Memory implements node.Ports.MemoryNow. Pace reads the limits in the background, because the kernel may be slow.
func (c *Collector) Memory(wait bool) int64 {
	if wait {
		c.memory.Store(cmp.Or(Memory(), c.memory.Load()))
	}
	return c.memory.Load()
}

// Purge returns free memory to the operating system. It waits for the end, or else returns at once.
func (c *Collector) Purge(wait bool) {
	if wait {
		debug.FreeOSMemory()
	} else {
		c.purging.run(debug.FreeOSMemory)
	}
}

// Pace adjusts the collector to the memory in use and to maxmemory. The node calls it once a second. GOGC and GOMEMLIMIT in the
// environment take precedence.
func (c *Collector) Pace(used, maxMemory int64) {
	c.pacing.run(func() { c.pace(used, maxMemory) })
}

func (c *Collector) pace(used, maxMemory int64) {
	if c.percent == 0 {
		c.percent, c.limit = 100, math.MaxInt64
	}
	live, other := heapInUse()
	percent, next := garbagePercent(max(used, live), maxMemory), heapLimit(maxMemory, live, other)
	switch room := node.HeapRoom(c.Memory(true), dataLimit()); {
	case room > live+live/tightPart+other: // else the collector would run all the time, as for heapLimit
		next = min(next, room)
	case room != 0: // scripts and commands count on the memory beyond the room, so garbage must not fill it
		percent = min(percent, max(100/tightPart, 100*tightGarbage/max(1, live)))
	}
	// Every change stops the program for a moment, so ignore small ones.
	if differs(percent, c.percent) && os.Getenv("GOGC") == "" {
		c.percent = percent
		debug.SetGCPercent(int(percent))
	}
	if differs(next, c.limit) && os.Getenv("GOMEMLIMIT") == "" {
		c.limit = next
		debug.SetMemoryLimit(next)
	}
}

// background runs a task on a goroutine of its own.
type background struct{ running atomic.Bool }

// run begins a task, unless the last one has not ended yet: the node asks again after some seconds.
func (b *background) run(task func()) {
	if b.running.CompareAndSwap(false, true) {
		go func() {
			defer b.running.Store(false)
			task()
		}()
	}
}

// differs reports whether two numbers differ by more than a tenth.
func differs(a, b int64) bool { return math.Abs(float64(a)-float64(b)) > float64(b)/10 }

// garbageFor returns the least garbage that may accumulate under a setting maxmemory.
func garbageFor(maxMemory int64) int64 {
	if maxMemory == 0 {
		return leastGarbage
	}
	return min(leastGarbage, max(tightGarbage, maxMemory/garbagePart))
}

// garbagePercent returns how much garbage may accumulate before a collection, in percent of the memory in
// use: an eighth, or garbageFor if that is more. A collection is cheap, because the collector does not
// look into records.
func garbagePercent(used, maxMemory int64) int64 {
	return min(100, max(100/garbagePart, 100*garbageFor(maxMemory)/max(1, used)))
}

// heapLimit returns the size at which the collector runs regardless of the percentage. It keeps the process
// near maxmemory if more garbage is made within a second than the percentage expects.
//
// With a limit below the live heap, the collector would run all the time without effect. So there is no
// limit if the live heap comes close to it; the percentage suffices then. live is the size that the last
// collection found in use. other is the memory of the process beside the heap.
func heapLimit(maxMemory, live, other int64) int64 {
	limit := maxMemory + maxMemory/8 + heapMargin
	if maxMemory == 0 || maxMemory >= 1<<60 || limit < live+live/garbagePart+garbageFor(maxMemory)+other {
		return math.MaxInt64
	}
	return limit
}

// heapInUse returns the bytes that the last collection found in use, and the bytes that the runtime needs
// beside objects and free memory: stacks, its own tables, unused parts of spans.
func heapInUse() (live, other int64) {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
	}
	metrics.Read(samples)
	value := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	return value(0), value(1) - value(2) - value(3) - value(4)
}

package machine

import (
	"cmp"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"weak"

	"duva/cluster/node/ledger"
)

// Limits of the garbage that the process keeps.
const (
	leastGarbage = 16 << 20 // bytes; collecting less is not worth the time
	tightGarbage = 4 << 20  // ... unless maxmemory is so low that leastGarbage would be a large part of the process
	garbagePart  = 8        // an eighth of the memory in use
)

// Collector adjusts the garbage collector. Changes of its settings wait until the present collection has ended. That takes seconds
// on a busy machine, so they run on goroutines of their own.
type Collector struct {
	memory          atomic.Int64 // the last known result of the function Memory
	high            atomic.Int64 // the last known result of memoryHigh
	exhausted       atomic.Bool
	purging, pacing background

	mutex           sync.Mutex // guards the rest
	used, maxMemory int64      // the last arguments of Pace
	percent, limit  int64      // the present settings; 0: those of the start
}

// NewCollector returns a Collector that also keeps garbage within the memory of the process. It does so at once,
// because a script in the log can fill the memory before the first call of Pace.
func NewCollector() *Collector {
	c := new(Collector)
	c.pace(0, 0)
	adjustAfterCollections(weak.Make(c))
	return c
}

// adjustAfterCollections calls adjust after each collection, for as long as the Collector is in use. Once a second is
// too seldom: a live heap that has grown to the limit would keep the collector running until then.
func adjustAfterCollections(collector weak.Pointer[Collector]) {
	adjust := func() {
		if c := collector.Value(); c != nil {
			c.adjust()
			adjustAfterCollections(collector)
		}
	}
	// The next collection frees this object. It has a pointer, because Go frees tiny objects without one in groups.
	runtime.AddCleanup(new(*byte), func(struct{}) { go adjust() }, struct{}{})
}

// Memory implements node.Ports.MemoryNow. Pace reads the limits in the background, because the kernel may be slow.
func (c *Collector) Memory(wait bool) int64 {
	if wait {
		c.memory.Store(cmp.Or(Memory(), c.memory.Load()))
		c.high.Store(cmp.Or(memoryHigh(), c.high.Load()))
	}
	return c.memory.Load()
}

// UnthrottledMemory implements node.Ports.UnthrottledMemory.
func (c *Collector) UnthrottledMemory() int64 { return unthrottled(c.memory.Load(), c.high.Load()) }

// Exhausted reports whether the last collection found more live memory than the hard limit allows, which means that the
// operating system is about to kill the process.
func (c *Collector) Exhausted() bool { return c.exhausted.Load() }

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
	c.Memory(true)
	c.mutex.Lock()
	c.used, c.maxMemory = used, maxMemory
	c.mutex.Unlock()
	c.adjust()
}

// adjust derives the settings from the result of the last collection.
func (c *Collector) adjust() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	live, other := heapInUse()
	percent := garbagePercent(max(c.used, live), c.maxMemory)
	limit := memoryLimit(c.UnthrottledMemory(), dataLimit(), live+other)
	c.exhausted.Store(live+other > ledger.Machine{RAM: c.Memory(false), DataLimit: dataLimit()}.RuntimeLimit())
	// Every change stops the program for a moment, so ignore small ones.
	if differs(percent, c.percent, 0.1) && os.Getenv("GOGC") == "" {
		c.percent = percent
		debug.SetGCPercent(int(percent))
	}
	if differs(limit, c.limit, 0.005) && os.Getenv("GOMEMLIMIT") == "" {
		c.limit = limit
		debug.SetMemoryLimit(limit)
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

// differs reports whether a differs from b by more than a share of b.
func differs(a, b int64, share float64) bool {
	return math.Abs(float64(a)-float64(b)) > float64(b)*share
}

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

// headroomPart keeps the limit a sixteenth above the needed memory. Go aims 3 % below its limit, so half of that is for
// garbage.
const headroomPart = 16

// memoryLimit returns the size at which Go collects garbage regardless of the percentage, and returns free pages to the
// system. It follows from the memory of the container and from ulimit -d, each of which is 0 if it is not known.
//
// needed is the memory that no collection can free. The limit stays above it, or the collector would run without pause.
func memoryLimit(memory, dataLimit, needed int64) int64 {
	limit := ledger.Machine{RAM: memory, DataLimit: dataLimit}.RuntimeLimit()
	return max(limit, needed+max(needed/headroomPart, tightGarbage))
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

package simtest

import (
	"runtime/debug"
	"sync"
)

// collectorPercent is the GOGC of expensive tests. Most have a small heap, so with the default of 100, the garbage
// collector takes a third of their CPU time.
const collectorPercent = 400

// collectorLimit is their GOMEMLIMIT. A sync.Pool keeps the world that contains it alive for one more collection. So
// the longer a cycle is, the more worlds survive it, and with collectorPercent alone the heap would grow without end.
const collectorLimit = 3 << 30

// relaxCollector raises GOGC once the first expensive test begins. Unlike the environment variable, this affects
// neither benchmarks nor the servers that a test starts, which must pace their own collectors.
var relaxCollector = sync.OnceFunc(func() {
	debug.SetGCPercent(collectorPercent)
	debug.SetMemoryLimit(collectorLimit)
})

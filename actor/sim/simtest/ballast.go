package simtest

import (
	"os"
	"runtime"
	"slices"
	"strings"
)

// ballast counts as live heap, but is never touched. Most tests have a heap of a few megabytes, so without it the garbage collector runs
// hundreds of times a second, and takes a quarter of their time. A higher GOGC would multiply the memory of the tests with large values too.
//
//lint:ignore U1000 it only has to stay reachable
var ballast []byte

// Benchmarks get no ballast, because they measure the collector and the heap as well.
func init() {
	if !slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench") }) {
		ballast = make([]byte, 32<<20)
		runtime.GC() // or else the collection that this causes would disturb a first test that counts allocations
	}
}

// Package bulk copies long byte slices in steps. Go cannot interrupt a single copy, and one of 64 MiB into new memory takes 50 ms of
// processor time. Meanwhile no other goroutine runs on that processor, and none at all once the garbage collector waits for it. On a
// busy machine, a few such copies delay the heartbeats of a node until the others elect new leaders.
//
// The target of such a copy is rarely in a cache of the processor, and the processor does not prefetch across the end
// of a page. So on amd64 the steps prefetch by themselves, which saves up to half of the time: see BenchmarkCopy.
package bulk

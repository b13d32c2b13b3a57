// Package bulk copies long byte slices in steps. Go cannot preempt a single copy, and copying 64 MiB into fresh memory
// takes 50 ms of CPU time. During that time no other goroutine runs on that processor, and once the garbage collector
// is waiting for it, none runs at all. On a busy machine, a few such copies delay a node's heartbeats until the other
// nodes elect new leaders.
//
// The destination of such a copy is rarely in the CPU cache, and the CPU doesn't prefetch across page boundaries. On
// amd64, the steps therefore prefetch explicitly, which saves up to half the time; see BenchmarkCopy.
package bulk

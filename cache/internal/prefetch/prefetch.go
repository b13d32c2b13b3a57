// Package prefetch asks the CPU to load memory into its cache. It never changes a result.
//
// In a large keyspace, most of a command's time goes to cache misses, and a miss that overlaps with others costs a
// fraction of one that doesn't. An ordinary read also starts a load, but the CPU can only run a few hundred
// instructions past it, and discards the reads that follow a mispredicted branch. A prefetch instruction doesn't wait
// for its data, and can't fault.
//
// On architectures other than amd64 and arm64, the functions do nothing.
package prefetch

import "unsafe"

// Value starts to load all of *p.
func Value[T any](p *T) { lines(unsafe.Pointer(p), unsafe.Sizeof(*p)) }

// Slice starts to load all elements of s.
func Slice[T any](s []T) {
	p := unsafe.SliceData(s)
	lines(unsafe.Pointer(p), uintptr(len(s))*unsafe.Sizeof(*p))
}

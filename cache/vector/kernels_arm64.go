package vector

import (
	"unsafe"

	"duva/cache/internal/prefetch"
)

// fastest uses NEON for the two loops whose cost grows with the size of the index.
func fastest() kernels {
	k := portable
	k.dotBytes, k.scan = dotBytesNEON, scanNEON
	return k
}

func scanNEON(e *estimator, b, next *block) uint32 {
	var sums [lanes]uint16
	prefetch.Slice(unsafe.Slice((*byte)(unsafe.Pointer(next)), int(unsafe.Sizeof(*next))+len(e.table)))
	sumColumnsNEON(&sums, b.signs(len(e.table)), e.table)
	return e.bound(b, &sums)
}

//go:noescape
func sumColumnsNEON(sums *[lanes]uint16, signs, table []byte)

func dotBytesNEON(a []int16, b []int8, next *int8) int64

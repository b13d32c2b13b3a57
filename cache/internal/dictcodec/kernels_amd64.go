package dictcodec

import (
	"unsafe"

	"duva/cache/internal/simdbytes"
)

var avx2 = simdbytes.HasAVX2() && simdbytes.HasBMI2()

func copyShort(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint) {
	if avx2 {
		return copyAVX2(d, buffer, src, at, bit)
	}
	return copySSE2(d, buffer, src, at, bit)
}

// copySSE2 is copyShortPortable with half of its instructions, and without a branch on the kind of a symbol.
//
//go:noescape
func copySSE2(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint)

// copyAVX2 is like copySSE2, but it also does the longer copies, except for repeats from less than Slack bytes before.
//
//go:noescape
func copyAVX2(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint)

func (e *Encoder) writeSlice(d *Dictionary, value []byte, at int, out []byte, w bitWriter) bitWriter {
	if !avx2 || e.counts != nil || !mayReadBehind(value) {
		return e.writePortable(d, value, at, out, w)
	}
	writeAVX2(d, &e.recent, value, at, out, &w)
	return w
}

// mayReadBehind reports whether Slack bytes behind a value are mapped: they are in its array, or in its last page.
func mayReadBehind(value []byte) bool {
	const page = 4096
	last := uintptr(unsafe.Pointer(unsafe.SliceData(value))) + uintptr(len(value)) - 1
	return cap(value)-len(value) >= Slack || last%page < page-Slack
}

// writeAVX2 is writePortable for at least one byte. It reads up to Slack bytes behind the value and behind the searched
// text, which have no effect on the result.
//
//go:noescape
func writeAVX2(d *Dictionary, recent *[1 << recentBits]uint16, value []byte, at int, out []byte, w *bitWriter)

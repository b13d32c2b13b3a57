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

// copySSE2 is equivalent to copyShortPortable, but has half the instructions and no branch on the kind of symbol.
//
//go:noescape
func copySSE2(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint)

// copyAVX2 is like copySSE2, but also handles longer copies, except for repeats at a distance below Slack.
//
//go:noescape
func copyAVX2(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint)

func (e *Encoder) writeSlice(d *Dictionary, value []byte, at int, out []byte, w bitWriter) bitWriter {
	if !avx2 || e.counts != nil || !mayReadPastEnd(value) {
		return e.writePortable(d, value, at, out, w)
	}
	writeAVX2(d, &e.recent, value, at, out, &w)
	return w
}

// mayReadPastEnd reports whether the Slack bytes after value are mapped, because they are within its capacity or in the
// same page as its last byte.
func mayReadPastEnd(value []byte) bool {
	const page = 4096
	last := uintptr(unsafe.Pointer(unsafe.SliceData(value))) + uintptr(len(value)) - 1
	return cap(value)-len(value) >= Slack || last%page < page-Slack
}

// writeAVX2 is equivalent to writePortable, and requires at least one byte of input. It reads up to Slack bytes past
// the end of the value and of the searched text, but those bytes don't affect the result.
//
//go:noescape
func writeAVX2(d *Dictionary, recent *[1 << recentBits]uint16, value []byte, at int, out []byte, w *bitWriter)

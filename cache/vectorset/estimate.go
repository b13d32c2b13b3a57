package vectorset

import "slices"

// IndexBytes estimates the memory of the index of a set that VINFO describes with these fields.
func IndexBytes(quantType string, dim, size int) int {
	q := quantization(max(slices.Index(quantizationNames[:], quantType), 0))
	return (&header{codec: codec{dim, q}, count: size}).wholeIndexBytes()
}

// IndexBytesOf is like IndexBytes for the set with the given head. It returns 0 if the head is damaged.
func IndexBytesOf(head []byte) int {
	if len(head) != headerBytes {
		return 0
	}
	h := decodeHeader(head)
	return h.wholeIndexBytes()
}

func (h *header) wholeIndexBytes() int {
	if !h.needsIndex() {
		return 0
	}
	return h.count * h.indexBytes()
}

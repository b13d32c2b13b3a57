package sketch

import (
	"slices"

	"duva/cache/module"
)

// Grow is like slices.Grow, but does not touch the new memory, which would delay other calls if it is large.
func Grow(b []byte, n int) []byte {
	if n <= cap(b)-len(b) {
		return b
	}
	return append(make([]byte, 0, len(b)+n), b...)
}

// AppendField appends a string field to a value that is being loaded, pausing as it goes.
func AppendField(r *module.Reader, dst, field []byte) []byte {
	for part := range slices.Chunk(field, copyStep) {
		dst = append(dst, part...)
		Loaded(r, len(part)/BytesPerWork)
	}
	return dst
}

// Loaded reports the work that a loader has done.
func Loaded(r *module.Reader, work int) {
	if r.Pause != nil {
		r.Pause(work)
	}
}

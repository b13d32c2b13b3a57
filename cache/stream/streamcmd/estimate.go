package streamcmd

import (
	"duva/cache/stream"
	"duva/cache/types"
)

// pendingBytes is the size of a pending entry: an id, a time and a counter.
const pendingBytes = 32

// Estimate approximates Extent by sampling entries at both ends of a stream. It also returns the number of elements
// that it has read.
func Estimate(v *types.Container, samples int) (elements, bytes, read int) {
	st, _ := stream.Open(v, nil)
	length := int64(st.Length)
	if length <= int64(samples) {
		elements, bytes = Extent(v)
		return elements, bytes, elements
	}
	var digits [20]byte
	entries := 0
	for _, back := range [...]bool{false, true} {
		until := entries + samples/2
		st.Range(stream.ID{}, stream.MaxID, back, func(e *stream.Entry) bool {
			for read += 1 + int(e.Fields); e.Fields > 0; {
				name, value := e.Next()
				bytes += len(name.Bytes(digits[:0])) + len(value.Bytes(digits[:0]))
			}
			entries++
			return entries < until
		})
	}
	elements, bytes = int(int64(read)*length/int64(entries)), int(int64(bytes)*length/int64(entries))
	st.EachGroup(func(name []byte, g stream.Group) {
		pending := st.PendingOf(g, stream.Consumer{})
		elements, bytes, read = elements+1+pending, bytes+len(name)+pending*pendingBytes, read+1
	})
	return elements, bytes, read
}

package array

import (
	"encoding/binary"
	"math"
)

// maxIndex is the highest index.
const maxIndex = math.MaxUint64 - 1

// head describes an array as a whole. It is zero for a key that does not exist.
type head struct {
	count     uint64 // elements
	length    uint64 // the highest index that is set, plus 1
	next      uint64 // the cursor plus 1; 0 if there is no cursor
	longBytes uint64 // of all long elements
}

const headBytes = 32

func parseHead(b []byte) head {
	if len(b) < headBytes {
		return head{}
	}
	le := binary.LittleEndian
	return head{le.Uint64(b), le.Uint64(b[8:]), le.Uint64(b[16:]), le.Uint64(b[24:])}
}

// put encodes the head in b, which must have headBytes.
func (h *head) put(b []byte) {
	binary.LittleEndian.PutUint64(b, h.count)
	binary.LittleEndian.PutUint64(b[8:], h.length)
	binary.LittleEndian.PutUint64(b[16:], h.next)
	binary.LittleEndian.PutUint64(b[24:], h.longBytes)
}

// bytesPerWork is the length of text that takes one unit of work to copy or search.
const bytesPerWork = 64

// work estimates the work of reading n elements.
func (h *head) work(n uint64) uint64 {
	n = min(n, h.count)
	return n + n*(h.longBytes/bytesPerWork/max(h.count, 1))
}

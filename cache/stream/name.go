package stream

import (
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
	"slices"
)

// NameOf returns the name (idempotent id) that XADD IDMPAUTO gives to a message with these fields and values. It
// doesn't depend on the order of the fields. The result is valid until the next call with the same memory, which may be
// nil.
//
// The name is the sum of the first 16 bytes of each pair's SHA-256. Names are stored, so this function must never
// change. Redis uses a different one.
func NameOf(fields [][]byte, memory *Memory) []byte {
	if memory == nil {
		memory = new(Memory)
	}
	var high, low, carry uint64
	for pair := range slices.Chunk(fields, 2) {
		memory.text = append(
			append(binary.AppendUvarint(memory.text[:0], uint64(len(pair[0]))), pair[0]...), pair[1]...)
		sum := sha256.Sum256(memory.text)
		low, carry = bits.Add64(low, binary.BigEndian.Uint64(sum[8:]), 0)
		high, _ = bits.Add64(high, binary.BigEndian.Uint64(sum[:]), carry)
	}
	return appendID(memory.content[:0], ID{high, low})
}

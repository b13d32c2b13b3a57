package murmur

import "encoding/binary"

// Sum64 returns the hash of b.
func Sum64(b []byte, seed uint64) uint64 {
	const m = 0xc6a4a7935bd1e995
	h := seed ^ uint64(len(b))*m
	for ; len(b) >= 8; b = b[8:] {
		k := binary.LittleEndian.Uint64(b) * m
		k ^= k >> 47
		h = (h ^ k*m) * m
	}
	if len(b) > 0 {
		h = (h ^ tail(b)) * m
	}
	h = (h ^ h>>47) * m
	return h ^ h>>47
}

// tail returns 1 to 7 bytes as a little-endian number. Its loads may overlap.
func tail(b []byte) uint64 {
	n := len(b)
	if n >= 4 {
		return uint64(binary.LittleEndian.Uint32(b)) | uint64(binary.LittleEndian.Uint32(b[n-4:]))<<(8*(n-4))
	}
	return uint64(b[0]) | uint64(b[n/2])<<(8*(n/2)) | uint64(b[n-1])<<(8*(n-1))
}

// Sum32 returns the 32-bit MurmurHash2 of b.
func Sum32(b []byte, seed uint32) uint32 {
	var hash [1]uint32
	Sum32s(hash[:], b, seed)
	return hash[0]
}

// Sum32s sets hashes[i] to Sum32(b, seed+i). Most of the work does not depend on the seed, and is done only once.
func Sum32s(hashes []uint32, b []byte, seed uint32) {
	const m = 0x5bd1e995
	for i := range hashes {
		hashes[i] = (seed + uint32(i)) ^ uint32(len(b))
	}
	for ; len(b) >= 4; b = b[4:] {
		k := binary.LittleEndian.Uint32(b) * m
		k = (k ^ k>>24) * m
		for i, h := range hashes {
			hashes[i] = h*m ^ k
		}
	}
	tail, factor := uint32(0), uint32(1)
	for i, c := range b {
		tail, factor = tail|uint32(c)<<(8*i&31), m
	}
	for i, h := range hashes {
		h = (h ^ tail) * factor
		h = (h ^ h>>13) * m
		hashes[i] = h ^ h>>15
	}
}

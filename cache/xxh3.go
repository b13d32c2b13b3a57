package cache

import (
	"encoding/binary"
	"math/bits"
)

// This file implements 64-bit XXH3 with the default secret and seed 0. Clients compute the same digests, so the output
// must never change.

var xxh3Secret = [192]byte([]byte("" +
	"\xb8\xfe\x6c\x39\x23\xa4\x4b\xbe\x7c\x01\x81\x2c\xf7\x21\xad\x1c\xde\xd4\x6d\xe9\x83\x90\x97\xdb\x72\x40\xa4\xa4\xb7\xb3\x67\x1f" +
	"\xcb\x79\xe6\x4e\xcc\xc0\xe5\x78\x82\x5a\xd0\x7d\xcc\xff\x72\x21\xb8\x08\x46\x74\xf7\x43\x24\x8e\xe0\x35\x90\xe6\x81\x3a\x26\x4c" +
	"\x3c\x28\x52\xbb\x91\xc3\x00\xcb\x88\xd0\x65\x8b\x1b\x53\x2e\xa3\x71\x64\x48\x97\xa2\x0d\xf9\x4e\x38\x19\xef\x46\xa9\xde\xac\xd8" +
	"\xa8\xfa\x76\x3f\xe3\x9c\x34\x3f\xf9\xdc\xbb\xc7\xc7\x0b\x4f\x1d\x8a\x51\xe0\x4b\xcd\xb4\x59\x31\xc8\x9f\x7e\xc9\xd9\x78\x73\x64" +
	"\xea\xc5\xac\x83\x34\xd3\xeb\xc3\xc5\x81\xa0\xff\xfa\x13\x63\xeb\x17\x0d\xdd\x51\xb7\xf0\xda\x49\xd3\x16\x55\x26\x29\xd4\x68\x9e" +
	"\x2b\x16\xbe\x58\x7d\x47\xa1\xfc\x8f\xf8\xb8\xd1\x7a\xd0\x31\xce\x45\xcb\x3a\x8f\x95\x16\x04\x28\xaf\xd7\xfb\xca\xbb\x4b\x40\x7e"))

// The 32-bit and 64-bit xxHash primes.
const (
	xxhShort1, xxhShort2, xxhShort3 = 0x9e3779b1, 0x85ebca77, 0xc2b2ae3d

	xxhLong1, xxhLong2, xxhLong3 = 0x9e3779b185ebca87, 0xc2b2ae3d27d4eb4f, 0x165667b19e3779f9
	xxhLong4, xxhLong5           = 0x85ebca77c2b2ae63, 0x27d4eb2f165667c5
)

// xxh3 returns the hash of b. Each range of lengths uses a different algorithm.
func xxh3(b []byte) uint64 {
	secret, n := xxh3Secret[:], len(b)
	switch {
	case n == 0:
		return xxh64Avalanche(read8(secret[56:]) ^ read8(secret[64:]))
	case n <= 3:
		packed := uint64(b[n/2])<<24 | uint64(b[0])<<16 | uint64(n)<<8 | uint64(b[n-1])
		return xxh64Avalanche(packed ^ read4(secret) ^ read4(secret[4:]))
	case n <= 8:
		const odd = 0x9fb21c651e98df25
		h := (read4(b)<<32 | read4(b[n-4:])) ^ read8(secret[8:]) ^ read8(secret[16:])
		h = (h ^ bits.RotateLeft64(h, 49) ^ bits.RotateLeft64(h, 24)) * odd
		h = (h ^ (h>>35 + uint64(n))) * odd
		return h ^ h>>28
	case n <= 16:
		first := read8(b) ^ read8(secret[24:]) ^ read8(secret[32:])
		last := read8(b[n-8:]) ^ read8(secret[40:]) ^ read8(secret[48:])
		return xxh3Avalanche(uint64(n) + bits.ReverseBytes64(first) + last + mix(first, last))
	case n <= 128: // pairs of blocks, from both ends to the middle
		h := uint64(n) * xxhLong1
		for at := 0; 2*at < n; at += 16 {
			h += xxh3Block(b[at:], secret[2*at:]) + xxh3Block(b[n-at-16:], secret[2*at+16:])
		}
		return xxh3Avalanche(h)
	case n <= 240:
		h := uint64(n) * xxhLong1
		for at := 0; at < 128; at += 16 {
			h += xxh3Block(b[at:], secret[at:])
		}
		h = xxh3Avalanche(h)
		for at := 128; at+16 <= n; at += 16 {
			h += xxh3Block(b[at:], secret[at-125:])
		}
		return xxh3Avalanche(h + xxh3Block(b[n-16:], secret[119:]))
	}
	return xxh3Long(b)
}

// xxh3Long accumulates 64-byte stripes into eight lanes, and scrambles the lanes after every 16 stripes. The last
// stripe is aligned with the end of b, so it may overlap the previous one.
func xxh3Long(b []byte) uint64 {
	const stripe, round = 64, 1024
	secret := xxh3Secret[:]
	lanes := [8]uint64{xxhShort3, xxhLong1, xxhLong2, xxhLong3, xxhLong4, xxhShort2, xxhLong5, xxhShort1}
	rest := b
	for ; len(rest) > round; rest = rest[round:] {
		xxh3Stripes(&lanes, rest[:round], secret)
		for i, lane := range lanes {
			lanes[i] = (lane ^ lane>>47 ^ read8(secret[128+8*i:])) * xxhShort1
		}
	}
	xxh3Stripes(&lanes, rest[:(len(rest)-1)&^(stripe-1)], secret)
	xxh3Stripes(&lanes, b[len(b)-stripe:], secret[121:])
	h := uint64(len(b)) * xxhLong1
	for i := 0; i < len(lanes); i += 2 {
		h += mix(lanes[i]^read8(secret[11+8*i:]), lanes[i+1]^read8(secret[19+8*i:]))
	}
	return xxh3Avalanche(h)
}

// xxh3Stripes accumulates whole stripes into the lanes, advancing the secret by 8 bytes per stripe. It processes two
// lanes at a time so that they stay in registers.
func xxh3Stripes(lanes *[8]uint64, stripes, secret []byte) {
	le := binary.LittleEndian
	for i := 0; i < len(lanes); i += 2 {
		even, odd := lanes[i], lanes[i+1]
		for at, from := 8*i, 8*i; at < len(stripes); at, from = at+64, from+8 {
			data, key := stripes[at:at+16:at+16], secret[from:from+16:from+16]
			x, y := le.Uint64(data), le.Uint64(data[8:])
			kx, ky := x^le.Uint64(key), y^le.Uint64(key[8:])
			even += y + uint64(uint32(kx))*(kx>>32)
			odd += x + uint64(uint32(ky))*(ky>>32)
		}
		lanes[i], lanes[i+1] = even, odd
	}
}

// xxh3Block mixes 16 bytes of b with 16 bytes of the secret.
func xxh3Block(b, secret []byte) uint64 {
	return mix(read8(b)^read8(secret), read8(b[8:])^read8(secret[8:]))
}

func xxh3Avalanche(h uint64) uint64 {
	h = (h ^ h>>37) * 0x165667919e3779f9
	return h ^ h>>32
}

func xxh64Avalanche(h uint64) uint64 {
	h = (h ^ h>>33) * xxhLong2
	h = (h ^ h>>29) * xxhLong3
	return h ^ h>>32
}

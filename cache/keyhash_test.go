package cache

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// Replicas must place keys the same way even if they run different versions, so these numbers must never change.
func TestHashIsTheSameEverywhere(t *testing.T) {
	b := make([]byte, 100)
	for i := range b {
		b[i] = byte(i)
	}
	for _, tt := range []struct {
		length int
		want   uint64
	}{
		{0, 0x25c11e4d776e0a95},
		{1, 0xa50bef3ef7acdcb1},
		{3, 0x335d4db02b3e2fbd},
		{4, 0xa44ac8b7aa90bfc3},
		{7, 0x34e7d4a63ab845a1},
		{8, 0x96a9a03433b477d7},
		{15, 0x131d66a80bfc83a2},
		{16, 0xddfe3c5d99cf2350},
		{17, 0xfb09a8e29683654c},
		{48, 0x8b46d359ddbfb917},
		{49, 0xe2cadd8e6b739d32},
		{100, 0xee8045e742c5a6e6},
	} {
		assert.Equal(t, fmt.Sprintf("%#x", tt.want), fmt.Sprintf("%#x", hash(b[:tt.length], [2]uint64{1, 2})), "%d bytes", tt.length)
	}
}

func TestEachBitOfAKeyChangesHalfOfTheHash(t *testing.T) {
	simtest.Slow(t)
	r := rand.New(rand.NewPCG(1, 2))
	for _, length := range []int{1, 3, 4, 7, 8, 9, 15, 16, 17, 24, 33, 48, 49, 64, 100} {
		const samples = 400
		for bit := range 8 * length {
			var flips [64]int
			for range samples {
				key := make([]byte, length)
				for i := range key {
					key[i] = byte(r.Uint32())
				}
				secret := [2]uint64{r.Uint64(), r.Uint64()}
				before := hash(key, secret)
				key[bit/8] ^= 1 << (bit % 8)
				for changed := before ^ hash(key, secret); changed != 0; changed &= changed - 1 {
					flips[bits.TrailingZeros64(changed)]++
				}
			}
			for out, n := range flips {
				if n < samples/2-130 || n > samples/2+130 { // 13 standard deviations
					t.Fatalf("%d bytes: bit %d changes bit %d of the hash %d times in %d", length, bit, out, n, samples)
				}
			}
		}
	}
}

// The test uses typical names of keys, and keys that differ in a single place. All parts of the hash that the table
// uses must be evenly distributed: the top bits (page), the low bits of the upper half (home group) and the low
// bits (tag).
func TestHashSpreadsKeysEvenly(t *testing.T) {
	simtest.Slow(t)
	const n = 1 << 16
	for name, make := range map[string]func(i int) []byte{
		"user:%d":          func(i int) []byte { return fmt.Appendf(nil, "user:%d", i) },
		"%d":               func(i int) []byte { return fmt.Appendf(nil, "%d", i) },
		"binary":           func(i int) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(i)) },
		"long, middle":     func(i int) []byte { return fmt.Appendf(nil, "%060d:%d:%060d", 0, i, 0) },
		"multiples of 2^k": func(i int) []byte { return binary.BigEndian.AppendUint64(nil, uint64(i)<<40) },
	} {
		for _, secret := range [][2]uint64{{}, {1, 2}, {0x9e3779b97f4a7c15, 0x6a09e667f3bcc908}} {
			var top, home, tag [1 << 10]int
			seen := map[uint64]bool{}
			for i := range n {
				h := hash(make(i), secret)
				seen[h] = true
				top[h>>54]++
				home[h>>32&0x3ff]++
				tag[h&0x3ff]++
			}
			assert.Len(t, seen, n, "%s: no two of 2^16 keys agree in 64 bits", name)
			for part, buckets := range map[string]*[1 << 10]int{"top": &top, "home": &home, "tag": &tag} {
				chi := 0.0
				for _, c := range buckets {
					d := float64(c) - n/1024
					chi += d * d / (n / 1024)
				}
				// 1023 degrees of freedom: mean 1023, standard deviation 45.
				assert.InDelta(t, 1023, chi, 6*45, "%s bits of %s with key %x", part, name, secret)
			}
		}
	}
}

func TestHashKeysGiveDifferentLayouts(t *testing.T) {
	const n = 10_000
	agree := 0
	for i := range n {
		key := fmt.Appendf(nil, "user:%d", i)
		a, b := hash(key, [2]uint64{1, 2}), hash(key, [2]uint64{1, 3})
		if a>>54 == b>>54 {
			agree++
		}
	}
	assert.InDelta(t, n/1024, agree, 20, "keys on the same page of 1024 under two hash keys")
}

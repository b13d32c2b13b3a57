package cache

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The test vectors are from cluster-spec.md and from redis-cli CLUSTER KEYSLOT.
func TestSlotsAgreeWithRedisCluster(t *testing.T) {
	assert.Equal(t, uint16(0x31c3), crc16([]byte("123456789")))
	for _, tt := range []struct {
		key  string
		want int
	}{
		{"", 0},
		{"foo", 12182},
		{"bar", 5061},
		{"123456789", 0x31c3},
		{"{user1000}.following", Slot([]byte("user1000"))},
		{"{user1000}.followers", Slot([]byte("{user1000}.following"))},
		{"foo{}{bar}", int(crc16([]byte("foo{}{bar}")) & 16383)}, // an empty tag does not count
		{"foo{{bar}}zap", Slot([]byte("{bar"))},                  // the tag ends at the first }
		{"foo{bar}{zap}", Slot([]byte("bar"))},                   // only the first tag counts
		{"foo{bar", int(crc16([]byte("foo{bar")) & 16383)},
		{"foo}bar{", int(crc16([]byte("foo}bar{")) & 16383)},
	} {
		assert.Equal(t, tt.want, Slot([]byte(tt.key)), "slot of %q", tt.key)
	}
}

func TestCRC16AgreesWithOneBitAtATime(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for length := range 70 {
		b := make([]byte, length)
		for i := range b {
			b[i] = byte(r.Uint32())
		}
		var want uint16
		for _, c := range b {
			want ^= uint16(c) << 8
			for range 8 {
				carry := want & 0x8000
				want <<= 1
				if carry != 0 {
					want ^= crcPolynomial
				}
			}
		}
		require.Equal(t, want, crc16(b), "%x", b)
	}
}

func TestShardsAreEqualRangesOfSlots(t *testing.T) {
	for _, shards := range []int{1, 2, 3, 7, 16, 100, 1000, 16383, 16384} {
		l := Layout{Shards: shards, Owners: 1, Databases: 1}
		for s := range shards {
			from, to := s*slots/shards, (s+1)*slots/shards
			if first, last := l.Shard(from), l.Shard(to-1); first != s || last != s {
				t.Fatalf("the first and the last slot of shard %d of %d are in the shards %d and %d", s, shards, first, last)
			}
		}
	}
}

func TestLayoutFaultsAreReportedAtOnce(t *testing.T) {
	l := Layout{Shards: 0, Owners: 3, Databases: 0}
	assert.EqualError(t, l.Validate(), "shards is 0; want 1..16384\n"+
		"owners is 3; want 1..0, the number of shards\ndatabases is 0; want 1..65536")
	l = Layout{Shards: 16384, Owners: 1, Databases: 1}
	assert.NoError(t, l.Validate())
	assert.Equal(t, 3, (&Layout{Shards: 16, Owners: 4}).Owner(11))
}

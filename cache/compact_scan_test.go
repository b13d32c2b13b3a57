package cache

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestOneScanReturnsACompactContainerWhole(t *testing.T) {
	for _, tt := range []struct {
		add, scan         string
		elements, strings int
	}{
		{"SADD k tag-#", "SSCAN", 128, 128},
		{"SADD k 100000#", "SSCAN", 512, 512},
		{"HSET k field-# " + strings.Repeat("v", 60), "HSCAN", 512, 1024},
		{"HSETEX k EX 100 FIELDS 1 field-# " + strings.Repeat("v", 60), "HSCAN", 512, 1024},
		{"ZADD k # #" + strings.Repeat("v", 60), "ZSCAN", 128, 256},
	} {
		tc := newTestClient(t)
		add := func(i int) { tc.do(strings.Fields(strings.ReplaceAll(tt.add, "#", strconv.Itoa(i)))...) }
		head := func() []string { return strings.Fields(tc.do(tt.scan, "k", "0", "COUNT", "1"))[2:4] }
		for i := range tt.elements {
			add(i)
		}
		assert.Equal(t, []string{"0", "*" + strconv.Itoa(tt.strings)}, head(), tt.add)
		add(tt.elements)
		assert.NotEqual(t, "0", head()[0], "a larger one has pages: %s", tt.add)
	}
}

func TestRandomKeyFindsTheOnlyLiveKey(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	for i := range 300_000 {
		tc.do("PSETEX", strconv.Itoa(i), "1", "v")
	}
	tc.do("SET", "live", "v")
	for seed := range uint64(20) {
		key, _ := tc.all.random(&Call{Now: tc.now + 10, Seed: seed})
		require.Equal(t, "live", string(key))
	}
}

func TestAScanInPagesKeepsTheIntegersOfASmallHash(t *testing.T) {
	tc := newTestClient(t)
	long := strings.Repeat("v", 100) // so the encoding is not compact
	pairs := []string{"1", "22", "333", "-4", "007", "9223372036854775807", "long", long}
	tc.do(append([]string{"HSET", "k"}, pairs...)...)
	reply := tc.do("HSCAN", "k", "0")
	for i := 0; i < len(pairs); i += 2 {
		assert.Contains(t, reply, "\n"+pairs[i]+"\r\n$"+strconv.Itoa(len(pairs[i+1]))+"\r\n"+pairs[i+1]+"\r\n")
	}
}

package cache

import (
	"fmt"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// The checksum is that of sets that always have keys, as in release 0.6.0.
func TestSetsKeepTheirMemoryUsageAndCursorsAtLevel3(t *testing.T) {
	simtest.Slow(t)
	tc, seen := newTestClient(t), crc32.NewIEEE()
	usage := *tc.table.Lookup([]byte("scard"))
	usage.Run = MemoryUsage
	legacy := func(args ...string) {
		for i, args := range [][]string{args, {"SSCAN", "k", "0"}, {"SCARD", "k"}} {
			batch := tc.batch(args...)
			batch.First.Level = legacyLevel
			if i == 2 {
				batch.First.Cmd = &usage
			}
			fmt.Fprint(seen, tc.finish(batch, nil))
		}
	}
	for _, n := range []int{9, 59, 60, 100, 128, 129} {
		tc.do("DEL", "k")
		for i := range n {
			legacy("SADD", "k", fmt.Sprintf("item:%07d", i))
		}
		dump := tc.dumpOfSet("k")
		for _, line := range []string{
			"SADD k item:#", "SADD k new:#", "SREM k item:#", "SMOVE k other item:#", "SMOVE other k item:#",
			"SPOP k",
		} {
			legacy("RESTORE", "k", "0", dump, "REPLACE")
			legacy("SUNIONSTORE", "k", "k") // builds the set as a snapshot does
			for i := range 12 {
				legacy(strings.Fields(strings.ReplaceAll(line, "#", fmt.Sprintf("%07d", i)))...)
			}
		}
	}
	assert.Equal(t, uint32(0xeaeeb3f9), seen.Sum32())
}

package cache

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestALargeSortedSetKeepsTheSignOfZero(t *testing.T) {
	const members, negative, positive = 3000, "$2\r\n-0\r\n", "$1\r\n0\r\n"
	tc, r := newTestClient(t), rand.New(rand.NewPCG(1, 2))
	tc.do("ZADD", "small", "-0", "m")
	assert.Equal(t, positive, tc.do("ZSCORE", "small", "m"))

	name := func(i int) string { return fmt.Sprintf("%04d", i) }
	args := []string{"ZADD", "z", "-5e-324", "below", "5e-324", "above"}
	for _, i := range r.Perm(members) {
		args = append(args, []string{"-0", "0"}[i%2], name(i))
	}
	tc.do(args...)
	assert.Equal(t, ":0\r\n", tc.do("ZADD", "z", "CH", "0", name(0), "-0", name(1)), "both zeros are equal")
	tc.do("ZRANGESTORE", "stored", "z", "0", "-1")
	_, payload, _ := strings.Cut(strings.TrimSuffix(tc.do("DUMP", "z"), "\r\n"), "\r\n")
	tc.do("RESTORE", "restored", "0", payload)
	for _, key := range []string{"z", "stored", "restored"} {
		var names []string
		for _, i := range r.Perm(members) {
			require.Equal(t, []string{negative, positive}[i%2], tc.do("ZSCORE", key, name(i)), key)
			require.Equal(t, fmt.Sprintf(":%d\r\n", i+1), tc.do("ZRANK", key, name(i)), key)
			names = append(names, name(i))
		}
		assert.Equal(t, ":3000\r\n", tc.do("ZCOUNT", key, "0", "-0"), key)
		assert.Equal(t, ":1\r\n", tc.do("ZCOUNT", key, "(-0", "inf"), key)
		for part := range slices.Chunk(names, 1499) {
			assert.Equal(t, fmt.Sprintf(":%d\r\n", len(part)), tc.do(append([]string{"ZREM", key}, part...)...), key)
		}
	}
}

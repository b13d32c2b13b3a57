package cache

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func (r randomly) setCommand(key func() string) []string {
	integers := r.IntN(2) == 0
	member := func() string {
		if integers {
			return strconv.Itoa(r.IntN(60) * []int{1, 1, 1, -1, 5000, 1 << 40}[r.IntN(6)])
		}
		return r.element()
	}
	members := func(args ...string) []string {
		n := 1 + r.IntN(3)
		if r.IntN(30) == 0 {
			n = 300
		}
		for range n {
			if n == 300 && integers {
				args = append(args, strconv.Itoa(r.IntN(900)))
			} else {
				args = append(args, member())
			}
		}
		return args
	}
	keys := func(args ...string) []string {
		for range 1 + r.IntN(3) {
			args = append(args, key())
		}
		return args
	}
	switch r.IntN(23) {
	case 0, 1, 2, 3, 4:
		return members("SADD", key())
	case 5, 6:
		return members("SREM", key())
	case 7:
		return []string{"SCARD", key()}
	case 8, 9:
		return []string{"SISMEMBER", key(), member()}
	case 10:
		return members("SMISMEMBER", key())
	case 11:
		return []string{"SMEMBERS", key()}
	case 12:
		return []string{"SPOP", key()}
	case 13:
		return []string{"SPOP", key(), r.count()}
	case 14:
		return r.picks("SRANDMEMBER", key())
	case 15, 16:
		return []string{"SMOVE", key(), key(), member()}
	case 17:
		return r.scan("SSCAN", key())
	case 18, 19:
		return keys([]string{"SINTER", "SUNION", "SDIFF"}[r.IntN(3)])
	case 20:
		args := keys("SINTERCARD", "")
		args[1] = strconv.Itoa(len(args) - 2)
		if r.IntN(20) == 0 {
			args[1] = r.count()
		}
		if r.IntN(2) == 0 {
			args = append(args, "LIMIT", r.count())
		}
		return args
	}
	return keys([]string{"SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"}[r.IntN(3)], key())
}

// TestPoppingMostMembersFreesThem pops so many members that the rest moves to a new set.
func TestPoppingMostMembersFreesThem(t *testing.T) {
	tc := newTestClient(t)
	args := []string{"SADD", "s", "text"}
	for i := range 600 {
		args = append(args, strconv.Itoa(i))
	}
	tc.do(args...)
	tc.do("SREM", "s", "text")
	tc.do("SPOP", "s", "590")
	assert.Equal(t, "$6\r\nintset\r\n", tc.do("OBJECT", "ENCODING", "s"))
	assert.Equal(t, ":10\r\n", tc.do("SCARD", "s"))
	tc.do("DEL", "s")
	for tc.all.Free() {
	}
	assert.Zero(t, tc.all.Stats().SlabUsed)
}

func TestASetOf100MembersIsCompact(t *testing.T) {
	tc := newTestClient(t)
	for i := range 100 {
		tc.add("SADD added $", i)
	}
	tc.do("RESTORE", "loaded", "0", tc.dumpOfSet("added"))
	for _, key := range []string{"added", "loaded"} {
		assert.Less(t, tc.all.locate(0, tc.key(key)).memory(), 100*(10+2), key)
		assert.Equal(t, "*2\r\n$1\r\n0\r\n"+tc.do("SMEMBERS", key), tc.do("SSCAN", key, "0"))
	}
}

func (tc *testClient) dumpOfSet(key string) string {
	_, payload, _ := strings.Cut(tc.do("DUMP", key), "\r\n")
	return strings.TrimSuffix(payload, "\r\n")
}

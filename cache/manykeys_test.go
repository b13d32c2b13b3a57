package cache

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// numbered returns n groups of words, in which # stands for the number of the group.
func numbered(n int, words ...string) (all []string) {
	for i := range n {
		for _, word := range words {
			all = append(all, strings.ReplaceAll(word, "#", strconv.Itoa(i)))
		}
	}
	return all
}

// Each slice visits all keys of its call, so the work is only linear if more keys don't make more slices.
func TestMoreKeysDoNotMakeMoreSlices(t *testing.T) {
	simtest.Slow(t)
	const few, many = 4_100, 16_400
	tc := newTestClient(t)
	for _, i := range numbered(many, "#") {
		tc.do(append([]string{"SADD", "s" + i}, numbered(8, i+":#")...)...)
		tc.do("JSON.SET", "j"+i, "$", `{"a":1}`)
	}
	for name, args := range map[string]func(n int) []string{
		"SUNION":      func(n int) []string { return numbered(n, "s#") },
		"SUNIONSTORE": func(n int) []string { return append([]string{"to"}, numbered(n, "s#")...) },
		"ZUNIONSTORE": func(n int) []string { return append([]string{"to", strconv.Itoa(n)}, numbered(n, "s#")...) },
		"JSON.MGET":   func(n int) []string { return append(numbered(n, "j#"), "$.a") },
		"JSON.MSET":   func(n int) []string { return numbered(n, "j#", "$.a", "2") },
	} {
		count := func(n int) (slices int) {
			reply := tc.slowly(func() { slices++ }, append([]string{name}, args(n)...)...)
			require.NotEqual(t, "-", reply[:1], name)
			return slices
		}
		slices := count(many)
		require.LessOrEqual(t, slices, count(few)*5/4, name)
		require.GreaterOrEqual(t, slices, 4, name)
	}
	tc.idle(t)
}

// A member costs more the more sets are merged. If that didn't count, this union would read all members in one slice.
func TestAUnionOfManySmallSetsPauses(t *testing.T) {
	const sets = 4_000
	tc := newTestClient(t)
	for _, i := range numbered(sets, "#") {
		tc.do(append([]string{"SADD", "s" + i}, numbered(8, "m#")...)...)
	}
	for _, command := range [][]string{{"SUNION"}, {"SUNIONSTORE", "to"}} {
		slices := 0
		tc.slowly(func() { slices++ }, append(command, numbered(sets, "s#")...)...)
		assert.GreaterOrEqual(t, slices, 5, command[0])
	}
}

func TestACommandWithManyKeysWaitsForItsTransaction(t *testing.T) {
	tc := newTestClient(t)
	tc.do(append([]string{"SADD", "s0"}, numbered(jobFrom, "m#")...)...)
	batch := tc.transaction([]string{"EXISTS", "to"}, append([]string{"SUNIONSTORE", "to"}, numbered(8000, "s#")...))
	got := tc.finish(batch, func() { require.Equal(t, ":0\r\n", tc.do("EXISTS", "to")) })
	assert.Equal(t, ":0\r\n:20000\r\n", got)
}

// charged runs a command as a script would at a feature level, and returns its price.
func (tc *testClient) charged(level uint8, args ...string) (work Work) {
	c := tc.prepared(strings.Join(args, " "))
	c.Level, c.Marks = level, Scripted
	tc.all.DoScripted(c, CostOf(c.Cmd), func(w Work) { work += w })
	return work
}

func TestADifferenceOfManyKeysTakesLinearWork(t *testing.T) {
	tc := newTestClient(t)
	for name, each := range map[string]Work{"SDIFF": combineWork, "ZDIFF": scoreWork} {
		price := func(level uint8, n int) Work {
			tc.do("FLUSHALL")
			for i := range n {
				tc.do("SADD", "all", "m"+strconv.Itoa(1000+i))
				tc.do("SADD", "s"+strconv.Itoa(i), "m"+strconv.Itoa(1000+2*i), "other")
			}
			args := append([]string{name, strconv.Itoa(n + 1), "all"}, numbered(n, "s#")...)
			if name == "SDIFF" {
				args = slices.Delete(args, 1, 2)
			}
			return tc.charged(level, args...)
		}
		assert.Less(t, price(13, 800), 5*price(13, 200), name)

		// Old log entries pay for a lookup in each source up to the first that has the member.
		const n = 200
		probes := n + n/2*n + n/2*(n/2+1)/2
		assert.Equal(t, extent{probes, 5 * probes}.work(each)+(n+1)*openingWork, price(12, n), name)
	}
}

func TestAScriptMaySubtractManySmallKeysFromALargeOne(t *testing.T) {
	tc := newTestClient(t)
	tc.do(append([]string{"SADD", "all"}, numbered(20_000, "m#")...)...)
	assert.Less(t, tc.charged(13, append([]string{"ZDIFF", "7001", "all"}, numbered(7000, "s#")...)...), int(1e8))
}

func TestADifferenceOfKeysOfAllSizesIsExact(t *testing.T) {
	for seed := range simtest.Rounds(uint64(40)) {
		r := rand.New(rand.NewPCG(seed, 0))
		tc, scramble := newPausingClient(t)
		prefix := []string{"", "member "}[seed%2]
		keys, left := numbered(60, "s#"), map[string]bool{}
		for i, key := range keys {
			size := []int{0, 1, 3, 3, 5, 5, 10, 10, 20, 40}[r.IntN(10)]
			if i%25 == 0 {
				size = 700
			}
			for range size {
				member := prefix + strconv.Itoa(r.IntN(1500))
				if tc.do("SADD", key, member); i == 0 {
					left[member] = true
				} else {
					delete(left, member)
				}
			}
		}
		for _, command := range [][]string{{"SDIFFSTORE", "to"}, {"ZDIFFSTORE", "to", "60"}} {
			require.Equal(t, ":"+strconv.Itoa(len(left))+"\r\n", tc.slowly(scramble, append(command, keys...)...))
			for _, member := range tc.texts("ZUNION", "1", "to") {
				require.True(t, left[member], "%s, seed %d: %s", command[0], seed, member)
			}
		}
	}
}

package cache

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// sortCommand returns a command for SORT, its elements or its weights. For sets it avoids the orders that Redis leaves open.
func (r randomly) sortCommand(key func() string) []string {
	number := func() string {
		if r.IntN(200) == 0 { // after a number out of range, redis-server also refuses valid ones
			return []string{"x", "inf", "nan", "1 "}[r.IntN(4)] // see lenient.txt for others
		}
		return strconv.FormatFloat(float64(r.IntN(400)-200)/[]float64{1, 1, 1, 4}[r.IntN(4)], 'g', -1, 64)
	}
	element := func() string {
		if r.IntN(100) == 0 {
			return "e" + strings.ReplaceAll(r.element(), "\x00", "0") // Redis ignores the bytes behind a zero byte
		}
		return strconv.Itoa(r.IntN(70))
	}
	many := func(args ...string) []string {
		for range []int{1, 3, 50}[r.IntN(3)] {
			if args[0] == "ZADD" {
				args = append(args, strconv.Itoa(r.IntN(9)))
			}
			args = append(args, element())
		}
		return args
	}
	k := key()
	switch r.IntN(14) {
	case 0:
		return []string{"SET", "weight_" + element(), number()}
	case 1:
		return []string{"HSET", "object_" + element(), []string{"name", "size"}[r.IntN(2)], number()}
	case 2:
		return []string{"DEL", []string{"weight_", "object_"}[r.IntN(2)] + element()}
	case 3, 4:
		return many("RPUSH", "list:"+k)
	case 5:
		return many("SADD", "set:"+k)
	case 6:
		return many("ZADD", "zset:"+k)
	case 7:
		return []string{"LTRIM", "list:" + k, "3", "40"}
	case 8:
		return []string{"LRANGE", "list:" + k, "0", "-1"}
	}
	kind := []string{"list:", "list:", "set:", "zset:"}[r.IntN(4)]
	args, stores, alpha, by := []string{"SORT", kind + k}, r.IntN(3) == 0, r.IntN(2) == 0, ""
	if r.IntN(2) == 0 {
		by = []string{"weight_*", "object_*->size", "object_*->name", "*", "nosort", "object_*", "weight_*->", "#"}[r.IntN(8)]
	}
	if by != "" && kind != "list:" && (alpha && strings.Contains(by, "*") || kind == "set:" && !strings.Contains(by, "*") && !stores) {
		by = ""
	}
	if r.IntN(2) == 0 {
		args = append(args, []string{"ASC", "desc"}[r.IntN(2)])
	}
	if by != "" {
		args = append(args, "BY", by)
	}
	if alpha {
		args = append(args, "ALPHA")
	}
	if r.IntN(2) == 0 {
		args = append(args, "limit", []string{"0", "1", "7", "-1", "100", "x"}[r.IntN(6-r.IntN(2))], []string{"0", "1", "10", "-1", "9223372036854775807"}[r.IntN(5)])
	}
	for range r.IntN(3) {
		args = append(args, "GET", []string{"weight_*", "object_*->name", "#", "none", "object_*", "list:*"}[r.IntN(6)])
	}
	switch {
	case stores:
		args = append(args, "STORE", "list:"+key())
	case r.IntN(3) == 0:
		args[0] = "SORT_RO"
	}
	return args
}

func TestLongSortsAreJobs(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	tc.fillLong()
	for i := range 40 {
		args := []string{"RPUSH", "{k}numbers"}
		for j := range 1000 {
			args = append(args, strconv.Itoa((i*1000+j)*7919%100_003))
		}
		tc.do(args...)
	}
	for _, line := range []string{
		"SORT {k}numbers", "SORT {k}numbers ALPHA DESC LIMIT 10 20", "SORT {k}numbers STORE {k}to", "SORT_RO SADD1 ALPHA", "SORT_RO ZADD1 BY nosort DESC", "SORT RPUSH2 ALPHA GET #",
		"SORT {k}numbers STORE {k}numbers",
	} {
		want, slices := "", 0
		if !strings.HasSuffix(line, "STORE {k}numbers") {
			want = tc.do(strings.Fields(line)...)
		} else {
			want = ":40000\r\n"
		}
		assert.Equal(t, want, tc.slowly(func() { slices++ }, strings.Fields(line)...), line)
		assert.Greater(t, slices, 3, line)
	}
	assert.Equal(t, tc.do("LRANGE", "{k}to", "0", "-1"), tc.do("LRANGE", "{k}numbers", "0", "-1"))
}

// SORT with patterns lets other calls run, too. If one of them changes a key that a pattern has named, the reply is that of a SORT afterwards.
func TestLongSortsByPatternsAreJobs(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	numbers, weights := []string{"RPUSH", "numbers"}, []string{"MSET"}
	for i := range 20_000 {
		numbers = append(numbers, strconv.Itoa(i))
		weights = append(weights, "weight_"+strconv.Itoa(i), strconv.Itoa(i*7919%1009))
	}
	tc.do(numbers...)
	tc.do(weights...)
	for _, line := range []string{
		"SORT numbers BY weight_*", "SORT numbers BY weight_* LIMIT 1000 5 DESC", "SORT_RO numbers BY nosort GET # GET weight_*", "SORT numbers GET weight_* STORE to",
	} {
		for _, change := range []string{"SET other x", "SET weight_7 -1", "DEL weight_9", "RPUSH numbers 7"} {
			slices := 0
			got := tc.slowly(func() {
				if slices++; slices == 12 {
					tc.do(strings.Fields(change)...)
				}
			}, strings.Fields(line)...)
			stored := tc.do("LRANGE", "to", "0", "-1")
			assert.Equal(t, tc.do(strings.Fields(line)...), got, "%s, then %s", line, change)
			assert.Equal(t, tc.do("LRANGE", "to", "0", "-1"), stored)
			assert.GreaterOrEqual(t, slices, 12, line)
			if change == "SET other x" {
				assert.Greater(t, slices, 15, line)
			}
		}
	}
	tc.idle(t)
}

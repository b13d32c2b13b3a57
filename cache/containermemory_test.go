package cache

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// The limits are parts of the memory that redis-server 7.0 takes for the same containers: from 0.3 for sets to 1.0 for hashes of
// 100 fields.
func TestMemoryOfContainers(t *testing.T) { // types:T13
	simtest.Slow(t)
	for _, tt := range []struct {
		add    string // $ is an element of 10 bytes, # a number
		limits [4]int // bytes for 1, 10, 100 and 10,000 elements
	}{
		{"RPUSH k $", [4]int{90, 190, 1319, 115_900}},
		{"SADD k $", [4]int{83, 248, 1942, 204_000}},
		{"SADD k #", [4]int{76, 119, 484, 204_000}},
		{"HSET k $ $", [4]int{82, 296, 2650, 336_000}},
		{"ZADD k # $", [4]int{80, 213, 1805, 363_000}},
	} {
		for i, n := range []int{1, 10, 100, 10_000} {
			tc := newTestClient(t)
			for j := range n {
				tc.add(tt.add, j*7919)
			}
			it, ok := tc.all.find(&Call{Now: tc.now}, tc.key("k"))
			require.True(t, ok)
			assert.LessOrEqual(t, it.memory(), tt.limits[i], "%s, %d times", tt.add, n)
		}
	}
}

// add runs a command for element i. In the command, $ is an element of 10 bytes and # a number.
func (tc *testClient) add(line string, i int) string {
	var args []string
	for _, arg := range strings.Fields(line) {
		switch arg {
		case "$":
			arg = fmt.Sprintf("e%09d", i)
		case "#":
			arg = strconv.Itoa(i)
		}
		args = append(args, arg)
	}
	return tc.do(args...)
}

func (tc *testClient) key(name string) *Key {
	k := tc.keys.layout.Key([]byte(name))
	return &k
}

// After nine of ten elements have been deleted at random, more than half of the cells are in use.
func TestMemoryAfterDeletions(t *testing.T) { // types:T17
	simtest.Slow(t)
	const n = 30_000
	for _, tt := range []struct{ add, remove string }{
		{"SADD k $", "SREM k $"}, {"HSET k $ $", "HDEL k $"}, {"ZADD k # $", "ZREM k $"},
	} {
		tc := newTestClient(t)
		for _, st := range tc.keys.stores {
			st.slabs.Full, st.slabs.Density.From = 4<<10, 8<<10
		}
		for i := range n {
			tc.add(tt.add, i)
		}
		for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(n)[n/10:] {
			require.Equal(t, ":1\r\n", tc.add(tt.remove, i))
		}
		live, all := tc.cells(tc.keys.stores[0].slabs.Density.From) // a class without elements keeps a chunk
		assert.Greater(t, 2*live, all, tt.remove)
	}
}

// cells returns the number of cells in use and of all cells, in classes of at least so many bytes.
func (tc *testClient) cells(bytes int) (live, all int) {
	for _, st := range tc.keys.stores {
		used, cells := st.slabs.Cells(bytes)
		live, all = live+used, all+cells
	}
	return live, all
}

// BenchmarkMemoryAfterDeletions deletes nine of ten members of a set at random, which had 100,000 members, or with -benchtime 100x 10
// million. Then it measures the part of the cells that are in use, and the processor time of a garbage collection.
func BenchmarkMemoryAfterDeletions(b *testing.B) { // types:T17
	tc, n := newTestClient(b), 100_000*b.N
	for i := range n {
		tc.add("SADD k $", i)
	}
	r, left := rand.New(rand.NewPCG(1, 2)), n
	for i := range n {
		if r.IntN(10) > 0 {
			tc.add("SREM k $", i*7919%n)
			left--
		}
	}
	require.Equal(b, fmt.Sprintf(":%d\r\n", left), tc.do("SCARD", "k"))
	live, all := tc.cells(0)
	runtime.GC()
	began := time.Now()
	runtime.GC()
	b.ReportMetric(float64(time.Since(began).Microseconds())/1000, "ms-gc")
	b.ReportMetric(float64(live)/float64(all), "cells-used")
	b.ReportMetric(0, "ns/op")
}

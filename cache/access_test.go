package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyWritesCountForTheLeastModified(t *testing.T) {
	for line, writes := range map[string]bool{
		"GET k": false, "TOUCH k": false, "LRANGE l 0 -1": false, "SET k w NX": false, "SET k w IFEQ x": false, "EXPIRE k 100 XX": false,
		"PERSIST k": false, "GETEX k": false, "INCREX k UBOUND 0": false,
		"SET k w": true, "INCR k": true, "APPEND k w": true, "RPUSH l b": true, "EXPIRE k 100": true, "GETEX k EX 100": true, "INCREX k": true,
	} {
		tc, args := newTestClient(t), strings.Fields(line)
		tc.all.SetEviction(Eviction{Order: LeastModified})
		tc.do("SET", "k", "1")
		tc.do("RPUSH", "l", "a")
		tc.now += 60_000
		tc.do(args...)
		assert.Equal(t, side(":0\r\n", ":60\r\n", writes), tc.do("OBJECT", "IDLETIME", args[1]), line)
	}
}

// The owners of a node compare their candidates by coldness.
func TestTheLeastModifiedItemIsTheColdest(t *testing.T) {
	tc := newTestClient(t)
	tc.do("SET", "k", "v")
	k := tc.all.Layout().Key([]byte("k"))
	it, _ := tc.all.findAt(0, &k, tc.now)
	st := it.d.st
	st.found.samples = 1
	tc.all.SetEviction(Eviction{Order: LeastModified})
	assert.Greater(t, st.coldness(candidate{60_000, it.pn, it.i}, 1, tc.now), st.coldness(candidate{1000, it.pn, it.i}, 1, tc.now))
}

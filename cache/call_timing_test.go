package cache

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// timedCalls runs a batch with a clock that each look advances. It returns the commands that have a time of their own.
func (tc *testClient) timedCalls(lines string) (names string, looks int) {
	b := Batch{Timing: Timing{Began: 1}}
	b.Clock = func() time.Duration {
		looks++
		return time.Duration(looks) * time.Second
	}
	for line := range strings.SplitSeq(lines, "/") {
		args := bytes.Fields([]byte(line))
		b.Add(tc.call(tc.table.Resolve(args, &b.Reply), args, nil))
	}
	first := b.First
	tc.all.Run(&b)
	var sum Timing
	for c := first; c != nil; c = c.Next {
		if c.Spent != 0 {
			names += " " + c.Cmd.Name
			sum.Calls++
			sum.Spent += c.Spent
		}
	}
	assert.Equal(tc.t, sum, b.Timing)
	return strings.TrimSpace(names), looks
}

func TestOnlyCallsThatCanBeSlowCostALookAtTheClock(t *testing.T) {
	tc := newTestClient(t)
	for i := range 1000 {
		tc.do("XADD", "events", strconv.Itoa(i+1), "a", "b")
	}
	for _, tt := range []struct {
		lines, want string
		looks       int
	}{
		{"SET a 1 EX 10 / GET a / INCR a / MGET a b / HSET h a b / HGET h a / LPUSH l a / LPOP l / DEL a", "", 0},
		{"HGETALL h", "", 0},
		{"GET a / HGETALL h / LREM l 1 a / GET a", "hgetall lrem", 3},
		{"APPEND a b / GET a / DIGEST a", "append digest", 4},
		{"GET a / SET page " + strings.Repeat("x", 5000) + " EX 10", "set", 2},
		{"INCR n / GET page", "get", 1},
		{"GET a / DEL" + strings.Repeat(" b", 100), "del", 2},
		{"GET a / XADD events MAXLEN 1000 * a b", "", 0},
		{"GET a / XADD events MAXLEN 1 * a b", "xadd", 1},
	} {
		names, looks := tc.timedCalls(tt.lines)
		assert.Equal(t, tt.want, names, "%.60s", tt.lines)
		assert.Equal(t, tt.looks, looks, "%.60s", tt.lines)
	}
}

func TestAQuickCommandThatDecodesAValueHasATimeOfItsOwn(t *testing.T) {
	names, _ := withRows(t).timedCalls("EXISTS row:1 / GETBIT row:2 0 / TTL row:3")
	assert.Equal(t, "getbit", names)
}

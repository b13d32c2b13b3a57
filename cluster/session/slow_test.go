package session

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

// slow runs a pipeline in which each batch takes the time each, and returns the commands that Slow reports.
func slow(limit, each time.Duration, text string) (reported []string) {
	w := newWorld()
	c := w.connect()
	note := func(call *cache.Call, spent time.Duration) {
		reported = append(reported, fmt.Sprintf("%s %s %v", call.Cmd.Name, call.Args[len(call.Args)-1], spent))
	}
	in := lines(text)
	c.Filled(copy(c.Buffer(), in))
	for c.step() {
		if c.round.kind == Spread || c.round.kind == Hold {
			for o := range c.round.batches {
				if b := &c.round.batches[o]; b.Ran > 0 {
					b.Spent = each
				}
			}
		} else {
			c.round.Spend(each)
		}
		for range 2 { // the second call must report nothing
			c.round.Slow(limit, note)
			c.round.Noted()
		}
		c.flush()
	}
	return reported
}

func TestSlowReportsTheCommandsThatKeptOthersWaiting(t *testing.T) {
	const ms = time.Millisecond
	w := newWorld()
	k := w.keyOf(0, 0)
	long := "APPEND " + k + " " + strings.Repeat("x", 100)
	for _, tt := range []struct {
		limit, each time.Duration
		in, want    string
	}{
		{10 * ms, 9 * ms, "GET a / GET b / KEYS * / PING", ""},
		{10 * ms, 10 * ms, "GET a", "get a 10ms"},
		{10 * ms, 15 * ms, fmt.Sprintf("GET %s / %s / GET %s", k, long, k), ""}, // no command has a time of its own
		{10 * ms, 30 * ms, fmt.Sprintf("GET %s / GET x{%s} / GET %s", k, k, k), ""},
		{10 * ms, 12 * ms, "KEYS *", "keys * 12ms"},
		{10 * ms, 12 * ms, "CONFIG GET dir", "config|get dir 12ms"},
		{10 * ms, 12 * ms, "PING x / ECHO xx", ""},
		{10 * ms, 12 * ms, "MGET a b c d e", "mget e 12ms"},
		{0, 0, "GET / foo / GET a / PING x", "ping x 0s, get a 0s"}, // PING does not keep an actor busy
		{1, 1, "GET a / PING x", "get a 1ns"},
		{0, 0, "PING x / PING y", "ping x 0s, ping y 0s"},
	} {
		assert.Equal(t, tt.want, strings.Join(slow(tt.limit, tt.each, tt.in), ", "), "%s: %v of %v", tt.in, tt.each, tt.limit)
	}
}

// timedRounds runs a pipeline with a clock that each look advances by a second, as does each part of a long reply. It
// returns the slow commands, and the times in the statistics.
func timedRounds(c *client, tally *Tally, text string) (reported []string, counted map[string]time.Duration) {
	now := time.Second
	c.round.SetClock(func() time.Duration {
		now += time.Second
		return now
	})
	run := func(b *cache.Batch) {
		began := now
		b.Timing.Began = began
		c.space.Run(b)
		b.Spent += now - began
	}
	c.Filled(copy(c.Buffer(), lines(text)))
	for ; c.Next(c.round, micros, 1) != Idle; c.round.Reset() {
		for i := range c.round.used() {
			run(c.round.Batch(i))
		}
		for more := true; more; c.out.Reset() {
			if i, ok := c.round.Resume(); ok {
				run(c.round.Batch(i))
			} else if rest := c.round.Remainder(); rest != nil {
				rest.Next()
				c.round.SpendOnPart(time.Second)
			}
			c.round.Count(tally, 1)
			c.round.Slow(time.Millisecond, func(call *cache.Call, spent time.Duration) {
				reported = append(reported, fmt.Sprint(call.Cmd.Name, " ", spent))
			})
			more = c.round.Emit(&c.out)
			c.round.Noted()
		}
	}
	counted = map[string]time.Duration{}
	for _, count := range tally.Commands() {
		counted[count.Command.Name] = count.Spent
	}
	return reported, counted
}

func TestASlowCommandIsReportedOnceWithAllItsSlicesAndParts(t *testing.T) {
	w := newWorld()
	members := []string{"SADD", "{a}set"}
	for i := range 30_000 {
		members = append(members, fmt.Sprintf("%030d", i))
	}
	w.connect().do(request(members...))
	for _, tt := range []struct {
		in, name string
		least    time.Duration
	}{
		{"GET a / HGETALL a / GET a", "hgetall", time.Second},
		{"GET a / COMMAND COUNT / PING", "command|count", time.Second},
		{"PING / COMMAND COUNT / PING", "command|count", time.Second},
		{"GET a / SINTERCARD 2 {a}set {a}set / GET a", "sintercard", 2 * time.Second},
		{"GET a / SMEMBERS {a}set / GET a", "smembers", 2 * time.Second},
		{"SMEMBERS {a}set", "smembers", 2 * time.Second},
	} {
		reported, counted := timedRounds(w.connect(), NewTally(w.shared.Table), tt.in)
		assert.Equal(t, []string{fmt.Sprint(tt.name, " ", counted[tt.name])}, reported, tt.in)
		assert.GreaterOrEqual(t, counted[tt.name], tt.least, tt.in)
	}
}

func TestSizedFindsTheLargeCommandsOfAPipeline(t *testing.T) {
	value := strings.Repeat("x", 1000)
	for _, tt := range []struct {
		request, reply int64
		in, want       string
	}{
		{5000, 5000, "SET a # / GET a / ECHO #", ""},
		{1029, 5000, "GET a / SET a #", "set"},
		{1030, 5000, "SET a # / SET a #", ""},
		{5000, 1009, "SET a # / GET a", "get"},
		{5000, 1010, "SET a # / GET a / GET a", ""},
		{5000, 1009, "GET a / ECHO #", "echo"},
		{0, 0, "GET a / PING", "get ping"},
	} {
		var names []string
		note := func(call *cache.Call, _, _ int64) { names = append(names, call.Cmd.Name) }
		c := newWorld().connect()
		c.Filled(copy(c.Buffer(), lines(strings.ReplaceAll(tt.in, "#", value))))
		for c.step() {
			c.round.Sized(tt.request, tt.reply, note)
			c.flush()
		}
		assert.Equal(t, tt.want, strings.Join(names, " "), "%+v", tt)
	}
}

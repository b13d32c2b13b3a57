package origin_test

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
	"duva/config"
)

func TestPatterns(t *testing.T) {
	for _, tt := range []struct {
		pattern, key string
		want         []string // nil: the key does not fit
	}{
		{"user:*", "user:42", []string{"42"}},
		{"user:*", "user:", []string{""}},
		{"user:*", "usr:42", nil},
		{"user:*:orders", "user:42:orders", []string{"42"}},
		{"user:*:orders", "user:42:orders:orders", []string{"42:orders"}},
		{"user:*:orders", "user:orders", nil},
		{"*:*", "a:b:c", []string{"a", "b:c"}},
		{"*", "", []string{""}},
		{"a*a", "a", nil},
		{"one", "one", []string{}},
		{"one", "ones", nil},
	} {
		stars, ok := origin.NewPattern(tt.pattern).Match(nil, []byte(tt.key))
		assert.Equal(t, tt.want != nil, ok, "%s %s", tt.pattern, tt.key)
		for i, star := range tt.want {
			assert.Equal(t, star, string(stars[i]), "%s %s", tt.pattern, tt.key)
		}
	}
}

// waiter counts the calls of Done.
type waiter struct{ done int }

func (w *waiter) Done() { w.done++ }

func newTable() *origin.Table {
	return origin.NewTable([]config.Origin{{Pattern: "a:*", Absent: time.Second}, {Pattern: "b:*"}}, 1)
}

var key = []byte("a:1")

func TestALoadIsOutdatedByAWrite(t *testing.T) {
	table := newTable()
	state, load, _ := table.Ask(key, 0)
	assert.Equal(t, origin.Begins, state)
	assert.Equal(t, "1", string(load.Key.Stars[0]))
	w := &waiter{}
	assert.True(t, table.Wait(key, w))
	state, _, _ = table.Ask(key, 0)
	assert.Equal(t, origin.Loading, state)

	assert.Equal(t, []origin.Waiter{w}, table.Written(key))
	state, second, _ := table.Ask(key, 0)
	assert.Equal(t, origin.Begins, state, "a client that asks after the write must not get the old value")
	current, waiting := table.End(&load, &origin.Found{Exists: true}, nil, 1)
	assert.False(t, current)
	assert.Empty(t, waiting)
	current, _ = table.End(&second, &origin.Found{Exists: true}, nil, 1)
	assert.True(t, current)
}

func TestAbsentKeysAndFailuresAreRememberedForAMoment(t *testing.T) {
	table := newTable()
	_, load, _ := table.Ask(key, 0)
	table.End(&load, &origin.Found{}, nil, 100)
	for now, want := range map[int64]origin.State{100: origin.Absent, 1099: origin.Absent} {
		state, _, _ := table.Ask(key, now)
		assert.Equal(t, want, state, now)
	}
	state, load, _ := table.Ask(key, 1100)
	assert.Equal(t, origin.Begins, state)
	table.End(&load, &origin.Found{}, errors.New("connection refused"), 2000)
	state, _, fault := table.Ask(key, 2100)
	assert.Equal(t, origin.Failed, state)
	assert.Equal(t, "ORIGIN a:* is down: connection refused", fault)
	table.Written(key)
	state, _, _ = table.Ask(key, 2100)
	assert.Equal(t, origin.Begins, state)
	state, _, _ = table.Ask([]byte("c"), 0)
	assert.Equal(t, origin.Absent, state)
}

func TestTheNumberOfLoadsIsLimited(t *testing.T) {
	table := newTable()
	var loads []origin.Load
	for i := range origin.MostLoads(1) {
		state, load, _ := table.Ask([]byte("a:"+strconv.Itoa(i)), 0)
		assert.Equal(t, origin.Begins, state)
		loads = append(loads, load)
	}
	state, _, fault := table.Ask([]byte("a:x"), 0)
	assert.Equal(t, origin.Failed, state)
	assert.Equal(t, "ORIGIN a:* is busy", fault)
	table.Emptied()
	state, _, _ = table.Ask([]byte("a:x"), 0)
	assert.Equal(t, origin.Failed, state, "outdated loads still run")
	table.End(&loads[0], &origin.Found{}, nil, 0)
	state, _, _ = table.Ask([]byte("a:x"), 0)
	assert.Equal(t, origin.Begins, state)
}

func TestTheTableForgetsTheOldestKeys(t *testing.T) {
	table := newTable()
	const most = 65_537
	for i := range most + 10 {
		_, load, _ := table.Ask([]byte("a:"+strconv.Itoa(i)), 0)
		table.End(&load, &origin.Found{}, nil, 0)
	}
	state, _, _ := table.Ask([]byte("a:9"), 0)
	assert.Equal(t, origin.Begins, state)
	state, _, _ = table.Ask([]byte("a:"+strconv.Itoa(most)), 0)
	assert.Equal(t, origin.Absent, state)
}

func TestLifetimes(t *testing.T) {
	line := &config.Origin{TTL: 10 * time.Second, Absent: time.Second}
	for _, tt := range []struct {
		ttl   time.Duration
		least int64
		most  int64
	}{{0, 9_001, 10_000}, {time.Hour, 3_240_001, 3_600_000}, {time.Millisecond, 1, 1}} {
		for seed := range uint64(100) {
			got := (&origin.Found{TTL: tt.ttl}).Deadline(line, 0, seed*7919)
			assert.GreaterOrEqual(t, got, tt.least, tt.ttl)
			assert.LessOrEqual(t, got, tt.most, tt.ttl)
		}
	}
	assert.Zero(t, (&origin.Found{}).Deadline(&config.Origin{}, 5, 0))
}

func TestAnOriginThatFailsIsAskedRarelyAndThenSlowlyMore(t *testing.T) { // origin:O12
	var b origin.Breaker
	for range 4 {
		assert.Equal(t, origin.Now, b.Begin(0))
		assert.False(t, b.End(0, true))
	}
	assert.Equal(t, origin.Now, b.Begin(0))
	assert.True(t, b.End(0, true))
	assert.Equal(t, origin.Never, b.Begin(249*time.Millisecond))
	assert.Equal(t, origin.Probe, b.Begin(250*time.Millisecond))
	assert.Equal(t, origin.Never, b.Begin(251*time.Millisecond), "one load at a time")
	assert.True(t, b.End(260*time.Millisecond, false))
	_, down := b.Down()
	assert.False(t, down)
	assert.Equal(t, origin.Now, b.Begin(0))
	assert.Equal(t, origin.Later, b.Begin(0))
	b.End(0, false)
	assert.Equal(t, origin.Now, b.Begin(0))
	assert.Equal(t, origin.Now, b.Begin(0))
	assert.Equal(t, origin.Later, b.Begin(0))
	for range 6 {
		b.End(0, false)
		b.Begin(0)
	}
	for range 1000 {
		assert.Equal(t, origin.Now, b.Begin(0))
	}
}

func TestTheNumberOfProbesIsLimited(t *testing.T) {
	var b origin.Breaker
	for range 5 {
		b.Begin(0)
		b.End(0, true)
	}
	for i := range 1000 {
		assert.Equal(t, origin.Probe, b.Begin(time.Duration(i+1)*time.Second), "the last probe may hang")
	}
	assert.Equal(t, origin.Never, b.Begin(time.Hour))
}

func TestAFailureDuringTheRecoveryIsNoOutage(t *testing.T) {
	var b origin.Breaker
	load := func(now time.Duration, failed bool) (changed bool) {
		assert.NotEqual(t, origin.Never, b.Begin(now))
		return b.End(now, failed)
	}
	for range 5 {
		load(0, true)
	}
	assert.True(t, load(time.Second, false))
	for range 4 {
		assert.False(t, load(time.Second, true), "the service may fail for some keys only")
	}
	assert.True(t, load(time.Second, true))
}

func TestValuesInUseAreLoadedAhead(t *testing.T) { // origin:O16
	table := newTable()
	_, load, _ := table.Ask(key, 0)
	table.End(&load, &origin.Found{Exists: true}, nil, 0)
	table.Keep(&load, 0, 60_000)
	used := func(yes bool) func([]byte, int64, int64) bool {
		return func(k []byte, deadline, since int64) bool {
			assert.Equal(t, []any{"a:1", int64(60_000), int64(0)}, []any{string(k), deadline, since})
			return yes
		}
	}
	assert.Empty(t, table.Refresh(53_999, used(true)))
	loads := table.Refresh(54_000, used(true))
	assert.Len(t, loads, 1)
	state, _, _ := table.Ask(key, 60_001)
	assert.Equal(t, origin.Loading, state, "clients join the refresh if the value expires meanwhile")

	// The origin is down: the value stays for half an hour, in steps.
	now, steps := int64(54_000), 0
	for deadline, ok := table.Extend(&loads[0], now, 30*time.Minute); ok; deadline, ok = table.Extend(&loads[0], now, 30*time.Minute) {
		assert.LessOrEqual(t, deadline, int64(60_000+30*60_000))
		table.End(&loads[0], &origin.Found{}, errors.New("down"), now)
		now += 10_000
		loads = table.Refresh(now, func([]byte, int64, int64) bool { return true })
		if !assert.Len(t, loads, 1) {
			return
		}
		steps++
	}
	assert.InDelta(t, 180, steps, 2)

	table.Keep(&load, 0, 60_000)
	assert.Empty(t, table.Refresh(54_000, used(false)), "nobody uses it")
	table.Keep(&load, 0, 4_499)
	assert.Empty(t, table.Refresh(5_000, used(true)), "too short")

	line := &config.Origin{TTL: 5 * time.Second}
	table = newTable()
	for seed := range uint64(500) {
		deadline := (&origin.Found{}).Deadline(line, 0, seed)
		table.Keep(&load, 0, deadline)
		loads := table.Refresh(deadline-1, func([]byte, int64, int64) bool { return true })
		if assert.Len(t, loads, 1, ".docs/origins.md promises this for a ttl of 5 seconds") {
			table.End(&loads[0], &origin.Found{Exists: true}, nil, 0)
		}
	}
}

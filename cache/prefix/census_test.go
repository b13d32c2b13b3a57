package prefix

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// renew gives a census so many keys of one byte for each prefix.
func renew(c *Census, keys map[string]int) *Census {
	c.Renew(0, func(s *Sample[Size]) {
		for prefix, n := range keys {
			for i := range n {
				s.Add(fmt.Append(nil, prefix, i), Size{Keys: 1, Bytes: 1, EvictableBytes: 1})
			}
		}
	}, new(Sample[Counts]), 0)
	return c
}

func TestEachPrefixOfManyKeysHasARow(t *testing.T) {
	keys := map[string]float64{}
	for _, row := range renew(NewCensus(1), map[string]int{"row:": 500, "reset:": 20, "v20260101:page:": 100}).Rows() {
		keys[row.Prefix] = row.Keys
	}
	assert.Equal(t, map[string]float64{"row:": 500, "v20260101:page:": 100, "": 20}, keys)
}

// hit counts one hit for each prefix.
func hit(c *Census, keys map[string]int) {
	var events Sample[Counts]
	for prefix := range keys {
		events.Add([]byte(prefix+"1"), Counts{Hits: 1})
	}
	c.Count(&events)
}

// word returns a different prefix of letters for each number.
func word(n int) string { return fmt.Sprintf("%c%c%c:", 'g'+n%20, 'g'+n/20%20, 'g'+n/400) }

func TestCountsNeitherFallNorJumpWhilePrefixesComeAndGo(t *testing.T) {
	c, r, last := NewCensus(1), rand.New(rand.NewPCG(1, 1)), map[string]int64{}
	for round := range 30 {
		keys := map[string]int{}
		for range 15 {
			keys[word(r.IntN(2*MaxClasses))] = 30 + r.IntN(60)
		}
		hit(renew(c, keys), keys)
		var news int64
		for _, row := range c.Rows() {
			require.GreaterOrEqual(t, row.Hits, last[row.Prefix], "%q in round %d", row.Prefix, round)
			news += row.Hits - last[row.Prefix]
			last[row.Prefix] = row.Hits
		}
		require.EqualValues(t, len(keys), news, "round %d", round)
	}
}

func TestAPrefixKeepsItsCountsWhenItsKeysHaveLeft(t *testing.T) {
	c := renew(NewCensus(1), map[string]int{"code:": 100})
	var events Sample[Counts]
	events.Add([]byte("code:1"), Counts{Expiries: 100})
	c.Count(&events)
	rows := renew(c, map[string]int{"cart:": 100}).Rows()
	assert.Contains(t, rows, Row{"code:", Figures{Expiries: 100}})
}

func TestTheSmallestPrefixesAreSmallUpToAFifthOfTheMemory(t *testing.T) {
	keys := map[string]int{"lock:": 10, "cart:": 90, "job:": 95, "tag:": 99, "row:": 700}
	small := renew(NewCensus(1), keys).Smallness(1000)
	for key, want := range map[string]float32{"new": 1, "lock:1": 1, "cart:1": 1, "job:1": 1, "tag:1": 0, "row:1": 0} {
		assert.Equal(t, want, small.Of([]byte(key)), key)
	}
}

func TestAPaceTakesFewEventsOfARushAndIgnoresTheirPattern(t *testing.T) {
	var p Pace
	var events [4]int64
	taken := 0
	for i := range 1_000_000 {
		if p.Due() {
			events[i%4] += p.Take(2048)
			taken++
		}
	}
	assert.Less(t, taken, 70_000)
	for _, n := range events {
		assert.InEpsilon(t, 250_000, n, 0.05) // five standard deviations
	}
}

func TestTheTotalsKeepTheCountsOfForgottenPrefixes(t *testing.T) {
	simtest.Slow(t)
	c, none := NewCensus(1), func(string) bool { return false }
	for n := range maxRetired + 2*MaxClasses {
		keys := map[string]int{word(n): publicKeys}
		hit(renew(c, keys), keys)
	}
	assert.Len(t, c.retired, maxRetired)
	rows := c.RowsFor(none)
	require.Len(t, rows, 1)
	assert.EqualValues(t, maxRetired+2*MaxClasses, rows[0].Hits)
	c.ResetCounts()
	assert.Zero(t, c.RowsFor(none)[0].Hits)
}

package prefix

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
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

func TestNoRowShowsATokenOrAnAddress(t *testing.T) {
	for _, salt := range []string{"", "9f86d081884c:"} {
		keys := map[string]float64{}
		for _, row := range renew(NewCensus(1), map[string]int{salt + "row:": 500, salt + "reset:qwertz:": 20,
			salt + "mail:ann@example.com:": 100, salt + "token:5e884898da28:item:": 100}).Rows() {
			keys[row.Prefix] = row.Keys
		}
		assert.Equal(t, map[string]float64{salt + "row:": 500, "": 220}, keys)
	}
}

func TestAPrefixKeepsItsCountsWhenItsKeysHaveLeft(t *testing.T) {
	c := renew(NewCensus(1), map[string]int{"code:": 100})
	var events Sample[Counts]
	events.Add([]byte("code:1"), Counts{Expiries: 100})
	c.Count(&events)
	rows := renew(c, map[string]int{"cart:": 100}).Rows()
	assert.Contains(t, rows, Row{"code:", Figures{Counts: Counts{Expiries: 100}}})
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

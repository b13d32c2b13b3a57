package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestAnExpiredValueIsServedOnlyWithTheStaleOption(t *testing.T) { // origin:O12
	for option, want := range map[string]string{"": "is down", " stale 1h": `"v1"`} {
		inEachMode(t, withOrigin("ttl 10s"+option), func(t *testing.T, w *nodetest.World, do func(string) string) {
			w.Origin.Change("row:idle")
			w.Origin.Change("row:hot")
			assert.Equal(t, `"v1""v1"`, do("GET row:idle")+do("GET row:hot"))
			w.Origin.Fails = 1
			w.RunFor(5 * time.Second)
			assert.Contains(t, do("ORIGIN LIST"), "down", "health checks notice the outage without a load")
			assert.Equal(t, `"v1"`, do("GET row:hot"))
			w.RunFor(6 * time.Second)
			assert.Contains(t, do("GET row:idle"), want)
			assert.Contains(t, do("GET row:hot"), want)
		})
	}
}

func TestLagAlsoLimitsAValueThatWasLoadedJustBeforeAnOutage(t *testing.T) { // origin:O20
	inEachMode(t, followsLog("verify 0"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Stalled = true
		w.Origin.Change("row:a")
		w.RunFor(5 * time.Second) // the first purge has happened
		assert.Equal(t, `"v1"`, do("GET row:a"))
		w.Origin.Fails = 1
		w.Origin.Change("row:a")
		w.RunFor(6 * time.Second)
		assert.Contains(t, do("GET row:a"), "is down")
	})
}

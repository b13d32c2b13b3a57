package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestAnIdleWebServiceIsCheckedLessOftenIfItsKeysLiveLong(t *testing.T) {
	for _, tt := range []struct {
		line          string
		maxAge, every time.Duration
	}{
		{"http://simulated/$1", 0, time.Second},
		{"http://simulated/$1 ttl 10m", 0, 10 * time.Second},
		{"https://simulated/$1 ttl 24h", 0, 5 * time.Minute},
		{"http://simulated/$1 ttl 0", 0, 5 * time.Minute},
		{"http://simulated/$1 ttl 24h", 2 * time.Minute, 2 * time.Second},
		{"http://simulated/$1", time.Hour, time.Second},
		{"postgres://simulated/db table rows ttl 24h", 0, time.Second},
		{"redis://simulated", 0, time.Second},
	} {
		o := nodetest.Options{Seeds: 1, Settings: []string{"--origin row:* " + tt.line}}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			w.Origin.Lifetimes = map[string]time.Duration{"row:a": tt.maxAge}
			w.Origin.Change("row:a")
			w.Pipeline(words("GET row:a")).Wait()
			w.RunFor(tt.every * 5 / 2)
			assert.EqualValues(t, 2, w.Origin.Checks, "%s with max-age %s", tt.line, tt.maxAge)
		})
	}
}

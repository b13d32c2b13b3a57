package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// hasPackedSegment reports whether a server's log has a segment of version 3.
func (s *server) hasPackedSegment() bool {
	image := s.disk.Seen()
	for _, name := range image.Names() {
		if p, _ := image.Bytes(name); strings.HasPrefix(name, "log/") && len(p) > 8 && p[8] == 3 {
			return true
		}
	}
	return false
}

// Below level 4 a node may return to a release that cannot read packed segments.
func TestScenarioLogsArePackedFromLevel4On(t *testing.T) { // cluster:U1
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 64 << 10, Snapshot: 16 << 20})
		for _, s := range w.servers {
			s.level, s.flags = 3, []string{"--fsync", "everysec"}
			s.start()
		}
		fillSegments := func(packed bool) {
			w.until(restWithin, w.unrest)
			c := w.talk(w.leaderOf(0))
			for range 40 {
				require.Equal(t, "+OK", c.do("SET", "k", strings.Repeat("x", 5000)))
			}
			w.until(restWithin, w.unrest)
			for _, s := range w.servers {
				assert.Equal(t, packed, s.hasPackedSegment(), s.name)
			}
		}
		fillSegments(false)
		for _, s := range w.servers {
			s.crash(false)
			s.level = 0
			s.start()
			w.until(restWithin, w.unrest)
		}
		fillSegments(false)
		w.until(restWithin, func() string { return strings.TrimPrefix(w.talk(w.leader(0)).do("CLUSTER", "LEVEL", "4"), "+OK") })
		fillSegments(true)
		w.servers[0].crash(true)
		w.servers[0].start()
		w.until(restWithin, w.unrest)
		w.compare()
	})
}

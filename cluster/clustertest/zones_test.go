package clustertest

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// forwarding connects to a server that forwards the commands for keys of other servers.
func (w *World) forwarding(to *server) *talk {
	c := w.talk(to)
	c.do("CONFIG", "SET", "redirect", "forward")
	return c
}

// spreadOut waits until the cluster has evened out its replicas.
func (w *World) spreadOut() {
	w.pass(calmTime + time.Second)
	w.until(restWithin, w.unrest)
}

func TestScenarioTheLossOfAZoneStopsNoShard(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 6, Zones: 3, Shards: 6, Factor: 3}, func(t *testing.T, w *World) {
		w.spreadOut()
		const keys = 30
		c := w.forwarding(w.servers[0])
		for i := range keys {
			require.Equal(t, ":1", c.do("INCR", strconv.Itoa(i)))
		}
		for lost := range 3 {
			zone := w.servers[lost].zone()
			gone := slices.DeleteFunc(slices.Clone(w.servers), func(s *server) bool { return s.zone() != zone })
			for _, s := range gone {
				s.crash(true)
			}
			w.pass(2 * time.Second)
			c = w.forwarding(w.servers[lost+1])
			for i := range keys {
				require.Equal(t, ":"+strconv.Itoa(lost+2), c.do("INCR", strconv.Itoa(i)), "key %d without zone %s", i, zone)
			}
			require.Equal(t, "+OK", c.do("ACL", "SETUSER", zone), "the meta group has a majority, too")
			for _, s := range gone {
				s.start()
			}
			w.until(restWithin, w.unrest)
		}
	})
}

func TestScenarioAFindingNamesTheZoneThatShardsNeed(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Zones: 2, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[2])
		assert.Contains(t, c.do("INFO", "server"), `availability_zone:z0\r\n`)
		assert.Contains(t, c.do("HELLO"), `"availability_zone" "z0"`)
		assert.Contains(t, c.do("CLUSTER", "SLOTS"), `["availability-zone" "z1"]`)
		assert.Contains(t, c.do("CLUSTER", "SHARDS"), `"health" "online" "availability-zone" "z1"`)
		zones := w.servers[1].member.Facts().Zones
		require.Len(t, zones.Needed, 1)
		assert.Equal(t, "z0: 0-1", zones.Needed[0].Name+": "+zones.Needed[0].Shards)

		require.Equal(t, "+OK", c.do("CONFIG", "SET", "availability-zone", ""))
		w.pass(time.Second)
		zones = w.servers[1].member.Facts().Zones
		assert.Empty(t, zones.Needed)
		assert.Equal(t, []string{w.servers[2].client}, zones.Without)
	})
}

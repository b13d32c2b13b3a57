package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// The other servers report a dead one, with advice, until it returns.
func TestScenarioADeadServerIsAFinding(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(2 * time.Minute)
		for _, s := range w.servers {
			assert.Equal(t, "[]", w.talk(s).do("HEALTH", "FINDINGS"), "a calm cluster needs no attention")
		}
		dead, other := w.servers[0], w.talk(w.servers[1])
		dead.crash(false)
		w.until(10*time.Second, func() string {
			if text := other.do("HEALTH", "FINDINGS"); !strings.Contains(text, dead.client+" is not responding: its "+
				"process does not run. All keys are available, but one more failure would make some of them "+
				"unavailable.") ||
				!strings.Contains(text, "Restart the node") {
				return text
			}
			return ""
		})
		w.pass(2 * time.Minute)
		assert.Equal(t, 1, strings.Count(other.do("HEALTH", "FINDINGS"), "meaning"))
		assert.Regexp(t, `"election" "text" "10\.\S+ now leads shards? \S+, after \d+ ms without a leader\."`, other.do("HEALTH", "EVENTS", "-1"))
		dead.start()
		w.until(restWithin, func() string { return strings.Trim(other.do("HEALTH", "FINDINGS"), "[]") })
	})
}

// A majority of the servers is dead, so the last one has no leader for its shards.
func TestScenarioShardsWithoutLeaderAreAFinding(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.servers[0].crash(false)
		w.servers[1].crash(false)
		last := w.talk(w.servers[2])
		w.until(20*time.Second, func() string {
			text := last.do("HEALTH", "FINDINGS")
			if !strings.Contains(text, "cannot read or write any key.") || strings.Count(text,
				"No keys are available") != 2 {
				return text
			}
			return ""
		})
		w.servers[0].start()
		w.servers[1].start()
		w.until(restWithin, func() string { return strings.Trim(last.do("HEALTH", "FINDINGS"), "[]") })
	})
}

// The disk of a server is full: the server says so until there is room. It does not only say that the disk is nearly full.
func TestScenarioAFullDiskIsAFinding(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		s := w.servers[0]
		c, value := w.talk(s), strings.Repeat("v", 10_000)
		s.full = true
		w.until(time.Minute, func() string {
			for _, to := range w.servers { // all but one reply MOVED
				w.talk(to).do("SET", "k", value)
			}
			if text := c.do("HEALTH", "FINDINGS"); !strings.Contains(text, `"disk-full" "severity" "critical"`) || strings.Contains(text, "disk-nearly-full") {
				return text
			}
			return ""
		})
		assert.Contains(t, c.do("INFO", "persistence"), "aof_last_write_status:err")
		s.full = false
		w.until(restWithin, func() string { return strings.Trim(c.do("HEALTH", "FINDINGS"), "[]") })
	})
}

// Two servers cannot reach each other, but the third one reaches both. All of them are alive, and each says which connection is missing.
func TestScenarioAMissingConnectionIsAFinding(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.net.cuts[wire{w.servers[0].number, w.servers[1].number}], w.net.cuts[wire{w.servers[1].number, w.servers[0].number}] = true, true
		a, b := w.talk(w.servers[0]), w.talk(w.servers[1])
		w.until(20*time.Second, func() string {
			for i, c := range []*talk{b, a} {
				if text := c.do("HEALTH", "FINDINGS"); !strings.Contains(text, "This server cannot connect to node "+
					w.servers[i].client+", although other nodes can: timeout.") {
					return text
				}
			}
			return ""
		})
		assert.Equal(t, "[]", w.talk(w.servers[2]).do("HEALTH", "FINDINGS"))
		w.net.heal()
		w.until(restWithin, func() string { return strings.Trim(a.do("HEALTH", "FINDINGS"), "[]") })
	})
}

package clustertest

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// waysToCatchUp has a cluster for each way in which a replica gets the keys that it lacks.
var waysToCatchUp = map[string]Plan{
	"log":      threeAsOne,
	"logs":     {Servers: 3, Shards: 4, Factor: 3},
	"snapshot": {Servers: 3, Shards: 1, Factor: 3, Replicated: true, Segment: 64 << 10, LogBytes: 512 << 10},
	"stream":   {Servers: 3, Shards: 1, Factor: 3, Replicated: true, Volatile: true},
	"streams":  {Servers: 3, Shards: 4, Factor: 3, Volatile: true},
}

func TestScenarioACatchUpSendsEachByteOnce(t *testing.T) {
	simtest.Slow(t)
	const missing, rate = 2 << 20, 256 << 10
	for way, p := range waysToCatchUp {
		for _, narrow := range []string{"link", "disk"} {
			if p.Volatile && narrow == "disk" {
				continue
			}
			t.Run(way+"/"+narrow, func(t *testing.T) {
				runQuiet(t, p, func(t *testing.T, w *World) {
					w.settle() // a new leader would send again what is in flight
					leader, followers := w.roles()
					away := followers[0]
					away.crash(false)
					w.pass(time.Second)
					w.storeBulk(t, leader, missing)
					w.pass(2 * time.Second)
					away.inlet = inlet{rate: rate, latency: 50 * time.Millisecond}
					if narrow == "disk" {
						away.inlet, away.diskRate = inlet{}, rate
					}
					away.start()
					snapshots := false
					w.until(3*bandwidth(rate).timeFor(missing), func() string {
						snapshots = snapshots || away.member.Facts().CatchUp.Received > 0
						return away.member.Obstacle()
					})
					assert.Equal(t, p.Volatile || p.LogBytes != 0, snapshots)
					assert.InDelta(t, 1.1, float64(away.inlet.bytes)/missing, 0.1)
				})
			})
		}
	}
}

// flood is a client that overwrites the keys of storeBulk at a fixed rate, unless it has to wait for replies.
type flood struct {
	bytes   int // acknowledged so far
	longest time.Duration
}

func (w *World) flood(at *server, keyBytes int, rate bandwidth) *flood {
	f, value := new(flood), w.noise(bulkBytes)
	var line *nodetest.Line
	var sent time.Duration
	send := func() {
		sent = w.Elapsed()
		line.Send(resp.AppendCommandString(nil, "SET", strconv.Itoa(f.bytes%keyBytes/bulkBytes), value))
	}
	line = w.Line(at.host, at.member.Node, w.net.delay, func(r nodetest.Reply) {
		if r.Value.String() != "+OK" {
			w.Failf("a write at %s has the reply %s", at.name, r.Value)
		}
		took := w.Elapsed() - sent
		f.bytes, f.longest = f.bytes+bulkBytes, max(f.longest, took)
		w.After(max(0, rate.timeFor(bulkBytes)-took), send)
	}, func() {})
	send()
	return f
}

// runWithSmallBacklog runs a replicated cluster on disk, and one in memory whose backlog has 1 MiB.
func runWithSmallBacklog(t *testing.T, f func(t *testing.T, w *World)) {
	simtest.Slow(t)
	for _, volatile := range []bool{false, true} {
		p := threeAsOne
		p.Volatile, p.Memory, p.Policy = volatile, slices.Repeat([]int{8 << 20}, 3), "noeviction"
		t.Run(fmt.Sprint("memory=", volatile), func(t *testing.T) { runQuiet(t, p, f) })
	}
}

func TestScenarioANodeCatchesUpAlthoughClientsWriteFasterThanItReceives(t *testing.T) {
	runWithSmallBacklog(t, func(t *testing.T, w *World) {
		const keyBytes = 3 << 20
		leader, followers := w.roles()
		away := followers[0]
		away.crash(false)
		w.storeBulk(t, leader, keyBytes)
		f := w.flood(followers[1], keyBytes, 4<<20)
		away.inlet.rate = 2 << 20
		away.start()
		w.until(15*time.Second, away.member.Obstacle)
		assert.Less(t, f.longest, time.Second)
	})
}

func TestScenarioAFollowerWithoutProgressSlowsNobody(t *testing.T) {
	runWithSmallBacklog(t, func(t *testing.T, w *World) {
		const rate = 2 << 20
		leader, followers := w.roles()
		f := w.flood(leader, 1<<20, rate)
		followers[0].inlet.rate = 1 << 10
		w.pass(3 * time.Second)
		*f = flood{}
		w.pass(time.Second)
		assert.Greater(t, f.bytes, rate*9/10)
	})
}

func TestScenarioDistantNodesKeepTheirLeaderUnderLoad(t *testing.T) {
	runWithSmallBacklog(t, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		term := leader.member.Audit().Groups[1].View.Term
		var floods []*flood
		for _, s := range w.servers {
			s.inlet = inlet{rate: 2 << 20, latency: 50 * time.Millisecond}
			floods = append(floods, w.flood(s, 1<<20, 0))
		}
		w.pass(5 * time.Second)
		written := 0
		for _, f := range floods {
			require.Positive(t, f.bytes)
			written += f.bytes
		}
		assert.Equal(t, term, w.leaderOf(0).member.Audit().Groups[1].View.Term)
		assert.Less(t, followers[0].inlet.bytes, written*13/10)
	})
}

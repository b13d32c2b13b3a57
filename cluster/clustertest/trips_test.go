package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// roundTrip is the time from one server to another and back in the tests that count round trips.
const roundTrip = 20 * time.Millisecond

// tripLimits has the most round trips at a leader and at a follower, each alone and beside other clients.
type tripLimits [2][2]float64

type tripRow struct {
	name     string
	pipeline []string
	most     tripLimits
}

func TestRoundTripsOfAReplicatedCluster(t *testing.T) {
	reads, writes := tripLimits{{1.3, 1.5}, {1.2, 1.4}}, tripLimits{{1.2, 1.5}, {2.3, 2.8}}
	countTrips(t, Plan{Shards: 1, Replicated: true}, []tripRow{
		{"GET", times(1, "GET k"), reads},
		{"SET", times(1, "SET k v"), writes}, // beside other clients, only four entries in flight meet the limit
		{"1,000 SET and GET", times(500, "SET k# v", "GET k#"), writes},
		{"1,000 HGETALL", times(1000, "HGETALL h#"), reads},
		{"50 SET of 20 KB", times(50, "SET big "+strings.Repeat("x", 20_000)), tripLimits{{2.3, 4}, {4.5, 7}}},
		{"20 transactions", times(20, "MULTI", "INCR n", "EXEC", "GET n"), writes},
		{"20 that only read", times(20, "MULTI", "GET n", "EXEC"), reads},
		{"20 PUBLISH", times(20, "PUBLISH news #"), reads},
		{"20 SPUBLISH and PUBLISH", times(10, "SPUBLISH news #", "PUBLISH news #"), reads},
		{"20 cached reads", append([]string{"CLIENT TRACKING ON OPTIN"},
			times(20, "CLIENT CACHING YES", "MULTI", "PTTL k#", "GET k#", "EXEC")...), reads},
	})
}

func TestRoundTripsOfAShardedCluster(t *testing.T) {
	parts := tripLimits{{2.5, 3.2}, {2.5, 3.2}}
	countTrips(t, Plan{Shards: 12}, []tripRow{
		{"MGET", []string{listed("MGET", 100, "k#")}, parts},
		{"DEL", []string{listed("DEL", 100, "k#")}, parts},
		{"100 GET", times(100, "GET k#"), tripLimits{{5, 6}, {5, 6}}},
	})
}

// times repeats commands, and replaces # by the number of the repetition.
func times(n int, commands ...string) (all []string) {
	for i := range n {
		for _, command := range commands {
			all = append(all, strings.ReplaceAll(command, "#", fmt.Sprint(i)))
		}
	}
	return all
}

// countTrips checks the rows at the leader of the first shard, and at another server.
func countTrips(t *testing.T, p Plan, rows []tripRow) {
	p.Servers, p.Factor = 3, 3
	runQuiet(t, p, func(t *testing.T, w *World) {
		w.spreadLeaders(t)
		for _, s := range w.servers {
			require.Equal(t, "+OK", w.talk(s).do("CONFIG", "SET", "redirect", "forward"))
			s.inlet.latency = roundTrip / 2
		}
		leader := w.leaderOf(0)
		for place, s := range []*server{leader, w.servers[(leader.number+1)%3]} {
			for i, others := range []int{0, 16} {
				stop := w.keepBusy(s, others)
				for _, row := range rows {
					trips := w.talk(s).trips(t, row.pipeline)
					where := fmt.Sprintf("%s, leader %t, %d other clients", row.name, s == leader, others)
					t.Logf("%5.1f %s", trips, where)
					assert.LessOrEqual(t, trips, row.most[place][i], where)
					assert.GreaterOrEqual(t, trips, 1.0, where)
				}
				stop()
			}
		}
	})
}

// keepBusy starts clients that write and read keys of their own.
func (w *World) keepBusy(s *server, clients int) (stop func()) {
	stopped := false
	for i := range clients {
		var l *nodetest.Line
		sent := 0
		next := func(nodetest.Reply) {
			w.After(w.upTo(roundTrip), func() {
				if sent++; !stopped {
					l.Send(resp.AppendCommandString(nil, []string{"GET", "INCR"}[sent%2], fmt.Sprint("busy", i)))
				}
			})
		}
		l = w.connect(s, next, func() {})
		next(nodetest.Reply{})
	}
	w.pass(15 * roundTrip)
	return func() { stopped = true }
}

// trips returns the median of the round trips that a pipeline takes.
func (c *talk) trips(t *testing.T, pipeline []string) float64 {
	var samples [5]float64
	for i := range samples {
		c.w.pass(c.w.upTo(roundTrip))
		began := c.w.Elapsed()
		for _, reply := range c.pipe(pipeline...) {
			require.NotEqual(t, "-", reply[:1], reply)
		}
		samples[i] = float64(c.w.Elapsed()-began) / float64(roundTrip)
	}
	slices.Sort(samples[:])
	return samples[len(samples)/2]
}

// pipe sends commands at once, and returns their replies. Spaces separate the arguments.
func (c *talk) pipe(commands ...string) []string {
	var all []byte
	for _, command := range commands {
		all = resp.AppendCommandString(all, strings.Split(command, " ")...)
	}
	first := len(c.replies)
	c.line.Send(all)
	c.reply(first + len(commands) - 1)
	return c.replies[first:]
}

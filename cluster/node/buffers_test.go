package node_test

import (
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/findings"
	"duva/cluster/node"
	"duva/config"
)

// silentCluster never ends a proposal.
type silentCluster struct{ node.Cluster }

func (silentCluster) Propose(int, uint64, []byte) bool { return true }
func (silentCluster) Obstacle() string                 { return "" }
func (silentCluster) Memory() int64                    { return 0 }
func (silentCluster) SyncTime() time.Duration          { return 0 }
func (silentCluster) Facts() *findings.Cluster         { return new(findings.Cluster) }

func (silentCluster) Time(now time.Time, _ time.Duration) time.Time { return now }

func TestWaitingClientsOfAMemberAreSmall(t *testing.T) {
	simtest.Slow(t)
	cfg, err := config.Load(twelve, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	n := node.New(sys, cfg, node.Ports{Cluster: silentCluster{}, Logger: slog.New(slog.DiscardHandler)})
	for s := range cfg.Shards {
		n.Lead(s, true)
	}
	n.SetRoutes(routes(here))
	clients := make([]*node.Client, 1000)
	for i := range clients {
		clients[i] = n.Connect("10.0.0.1:1", "10.0.0.2:7000")
	}
	heap := func() int {
		runtime.GC()
		runtime.GC() // the first one only marks what sync.Pool holds
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	const part = 100 // clients in one measurement. Other tests may release memory meanwhile, so the median counts
	var each []int
	for before := heap(); len(each)*part < len(clients); {
		for i, c := range clients[len(each)*part:][:part] {
			c.Filled(copy(c.Buffer(), fmt.Sprintf("SET key:%d value\r\n", i)))
			require.Equal(t, node.Running, c.Start())
		}
		after := heap()
		each, before = append(each, (after-before)/part), after
	}
	slices.Sort(each)
	assert.InDelta(t, 10<<10, each[len(each)/2], 1<<10, "bytes per client: correct roundBytes")
	runtime.KeepAlive(clients)
}

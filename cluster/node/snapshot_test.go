package node_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist/rdb"
)

// newMember starts a member of a cluster that leads no shard, with the given number of shards, outside of the simulation.
func newMember(t *testing.T, shards string) *node.Node {
	cfg, err := config.Load([]string{"--shards", shards}, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	c := newFakeCluster(sys, cfg, node.Ports{Logger: slog.New(slog.DiscardHandler)}, node.New)
	for shard := range c.shards {
		c.self.Tell(func() { c.lead(shard, false) })
	}
	return c.node
}

func installShard(n *node.Node, shard int, content io.Reader) error {
	done := make(chan error, 1)
	n.InstallShard(shard, content, func(err error) { done <- err })
	return <-done
}

// cutShard returns the parts of a snapshot.
func cutShard(n *node.Node, shard int) (parts [][]byte, state uint64) {
	type part struct {
		node.CutPart
		next func()
	}
	next := make(chan part, 1)
	n.CutShard(shard, func(p node.CutPart, more func()) {
		select {
		case next <- part{p, more}:
		default:
			panic("the next part came before it was wanted")
		}
	})
	for {
		p := <-next
		parts = append(parts, bytes.Clone(p.Data))
		if p.Last {
			return parts, p.State
		}
		p.next()
	}
}

// snapshotOf returns an RDB file.
func snapshotOf(values map[string]string) []byte {
	var file bytes.Buffer
	out, enc := rdb.NewWriter(&file, true), rdb.Encoder{}
	out.Write(rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{}), 0))
	for key, value := range values {
		out.Write(enc.AppendString(nil, []byte(key), []byte(value), int64(len(value)%2)))
	}
	out.Finish()
	return file.Bytes()
}

// Parts have a limited length, whatever the values are. Expired items stay, because the leader deletes them.
func TestSnapshotsComeInParts(t *testing.T) {
	simtest.Slow(t)
	values := map[string]string{"empty": "", "large": strings.Repeat("v", 5_000_001)}
	for i := range 20_000 {
		values[fmt.Sprint("k", i)] = strings.Repeat("x", i%100)
	}
	n, replica := newMember(t, "1"), newMember(t, "1")
	require.NoError(t, installShard(n, 0, bytes.NewReader(snapshotOf(values))))
	parts, state := cutShard(n, 0)
	assert.Greater(t, len(parts), 15)
	for _, p := range parts {
		assert.LessOrEqual(t, len(p), 512<<10)
	}
	whole := bytes.Join(parts, nil)
	require.NoError(t, installShard(replica, 0, bytes.NewReader(whole)))
	_, again := cutShard(replica, 0)
	assert.Equal(t, state, again)

	got := map[string]string{}
	for in := rdb.NewReader(bytes.NewReader(whole), rdb.Options{}); ; {
		e, err := in.Next()
		require.NoError(t, err)
		if e.Kind == rdb.KindEnd {
			break
		}
		if e.Kind == rdb.KindItem {
			got[string(e.Key)] = string(e.Value)
			assert.EqualValues(t, len(e.Value)%2, e.Deadline)
		}
	}
	assert.True(t, len(values) == len(got) && values["large"] == got["large"] && values["k99"] == got["k99"])
}

func TestSnapshotsOfOtherShardsAreRefused(t *testing.T) {
	n := newMember(t, "2")
	foo := n.ShardOf("foo")
	content := snapshotOf(map[string]string{"foo": "bar"})
	require.NoError(t, installShard(n, foo, bytes.NewReader(content)))
	assert.ErrorContains(t, installShard(n, 1-foo, bytes.NewReader(content)), fmt.Sprintf(`key "foo" belongs to shard %d`, foo))
	n.ResetShard(foo)
	_, state := cutShard(n, foo)
	assert.Zero(t, state)
}

// cut collects a snapshot of a shard.
func (c *fakeCluster) cut(shard int, done func(content []byte, state uint64)) {
	var content []byte
	c.node.CutShard(shard, func(p node.CutPart, next func()) {
		content = append(content, p.Data...)
		if p.Last {
			c.self.Tell(func() { done(content, p.State) })
			return
		}
		c.after(time.Millisecond, next)
	})
}

// reinstall replaces a shard by a snapshot of itself. Before that it installs other states, which must leave no trace.
func (c *fakeCluster) reinstall(shard int, done func()) {
	c.cut(shard, func(content []byte, state uint64) {
		if c.chance(3) {
			c.node.InstallShard(shard, bytes.NewReader(content), func(error) {})
		}
		if c.chance(3) {
			c.node.ResetShard(shard)
		}
		damaged := bytes.Clone(content)
		damaged[c.sys.Uint64()%uint64(len(damaged))] ^= 1
		c.node.InstallShard(shard, bytes.NewReader(damaged), func(err error) {
			if err == nil {
				panic("a damaged snapshot was installed")
			}
			c.cut(shard, func(_ []byte, state uint64) {
				if state != 0 {
					panic("a damaged snapshot left something behind")
				}
			})
			c.node.InstallShard(shard, bytes.NewReader(content), func(err error) {
				if err != nil {
					panic(err)
				}
				c.cut(shard, func(_ []byte, again uint64) {
					if again != state {
						panic("the state differs after its installation")
					}
					done()
				})
			})
		})
	})
}

// A shard is the same after it has been replaced by a snapshot of itself, whatever is damaged or interrupted on the way.
func TestSimulatedShardsAreReplacedBySnapshots(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--shards", "1"}, Seeds: 6}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.NewSingle)
		c.reinstalls = 20
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		plan := nodetest.DrawPlan(w)
		plan.Private, plan.Solo = 0, false // private clients notice that OBJECT ENCODING forgets earlier changes
		plan.Sharers = 4
		plan.SweepDelay = time.Second // deletions may have to wait for an installation
		w.Start(plan).Finish()
	})
}

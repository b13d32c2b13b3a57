package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/config"
	"duva/resp"
)

// Clients read INFO into a map, so a second field with the same name hides the first.
func TestInfoHasEachFieldOnce(t *testing.T) {
	n := oneShard(t)
	var text string
	require.True(t, n.holdAllAndWait(func() { text = string(n.nodeActor.info([]string{"all"})) }))
	assert.NotContains(t, text, " Value>", "a field is neither an integer nor a string")
	seen := map[string]bool{}
	for line := range strings.Lines(text) {
		if name, _, ok := strings.Cut(line, ":"); ok && name != "module" { // Redis has such a line for each module, and clients expect that
			assert.False(t, seen[name], "%s is there twice", name)
			seen[name] = true
		}
	}
}

func TestInfoVisitsOnlyTheClientsThatHaveChanged(t *testing.T) {
	n := oneShard(t)
	idle, active := n.Connect("a", "b"), n.Connect("c", "b")
	idle.Open()
	active.Open()
	expect := func(field string) {
		n.holdAllAndWait(func() { assert.Contains(t, string(n.nodeActor.info(nil)), field+"\r\n") })
	}
	expect("total_net_output_bytes:0")
	idle.public.out.Store(1000) // only a visit would find this
	active.Written(7)
	active.setBlocked(true)
	expect("total_net_output_bytes:7")
	expect("blocked_clients:1")
	active.Written(1)
	active.Close()
	expect("total_net_output_bytes:8")
	expect("blocked_clients:0")
}

func TestInfoWaitsForABusyShardOnlyIfASectionNeedsIt(t *testing.T) {
	n := oneShard(t)
	n.holdAllAndWait(func() {
		c := &Client{work: &work{node: n}}
		call := &cache.Call{Args: [][]byte{[]byte("INFO"), []byte("Server")}, Reply: new(resp.Reply)}
		info(n.nodeActor, c, call)
		assert.Contains(t, string(call.Reply.Bytes()), "redis_version")
		assert.Equal(t, n.shards, n.reportIdle([]string{"server", "keyspace"}))
		assert.Equal(t, n.shards, n.reportIdle(nil))
	})
}

func TestInfoNeitherSamplesTheReadsNorPutsThatOff(t *testing.T) {
	n := oneShard(t)
	n.holdAllAndWait(func() {
		a := n.shards[0]
		a.report()
		before := a.reporter.last
		a.renewReport(false)
		assert.Same(t, before.reads, a.reporter.last.reads)
		assert.Equal(t, before.at, a.reporter.last.at)
	})
}

// oneShard returns a node with real actors.
func oneShard(t *testing.T) *Node {
	cfg, err := config.Load([]string{"--shards", "1"}, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	return New(sys, cfg, Ports{})
}

// PHP sites send INFO for each page, and each garbage collection visits all their connections.
func TestTheFiguresOfInfoAllocateNothing(t *testing.T) {
	n := oneShard(t)
	n.holdAllAndWait(func() {
		assert.Zero(t, testing.AllocsPerRun(100, func() {
			n.shards[0].renewReport(false)
			n.nodeActor.info([]string{"server", "clients", "keyspace"})
		}))
	})
}

package node_test

import (
	"bytes"
	"log/slog"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/cluster/level"
	"duva/cluster/node"
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

// stallingLog stops the script that calls redis.log, until release is closed.
type stallingLog struct{ stalled, release chan struct{} }

func (l stallingLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("script log message")) {
		close(l.stalled)
		<-l.release
	}
	return len(line), nil
}

func TestAnEndlessScriptStopsOnlyItsShard(t *testing.T) {
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	log := stallingLog{make(chan struct{}), make(chan struct{})}
	c := newFakeCluster(sys, cfg, node.Ports{Logger: slog.New(slog.NewTextHandler(log, nil))}, node.New)
	routes := &session.Routes{Member: true, Level: level.Newest, Shards: make([]session.Route, cfg.Shards)}
	layout, keys := cache.Layout{Shards: cfg.Shards}, map[int]string{}
	for i := 0; len(keys) < cfg.Shards; i++ {
		shard := layout.Shard(cache.Slot([]byte(strconv.Itoa(i))))
		keys[shard], routes.Shards[shard].Led = strconv.Itoa(i), true
	}
	c.node.SetRoutes(routes)
	send := func(args ...string) <-chan string {
		reply := make(chan string, 1)
		go func() {
			client := c.node.Connect("10.0.0.1:1", "10.0.0.2:7000")
			client.Open()
			client.Feed(resp.AppendCommandString(nil, args...))
			reply <- string(emitted(client))
		}()
		return reply
	}
	do := func(args ...string) string {
		select {
		case reply := <-send(args...):
			return reply
		case <-time.After(10 * time.Second):
			return "no reply"
		}
	}

	last := cfg.Shards - 1
	busy := send("EVAL", "redis.call('SET', KEYS[1], 1) redis.log(redis.LOG_WARNING, 'busy')", "1", keys[last])
	<-log.stalled
	defer func() { // the script has to end before the actors stop
		close(log.release)
		<-busy
	}()
	for shard := range last {
		require.Equal(t, "+OK\r\n", do("SET", keys[shard], "1"), "shard %d", shard)
	}

	// The timeout of a blocked client must not take the other actors, and then wait for the busy one.
	blocked, woken := c.node.Connect("10.0.0.1:1", "10.0.0.2:7000"), make(chan struct{})
	blocked.Open()
	blocked.OnWake(sync.OnceFunc(func() { close(woken) }))
	blocked.Feed(resp.AppendCommandString(nil, "BLPOP", "{"+keys[0]+"}jobs", "0.001"))
	require.Equal(t, node.Running, blocked.Start())
	require.True(t, blocked.Wait())
	select {
	case <-woken:
	case <-time.After(10 * time.Second):
		require.Fail(t, "BLPOP does not time out")
	}
	blocked.Emit(new(resp.Reply))
	blocked.Close()
	require.Equal(t, "+OK\r\n", do("SET", keys[0], "1"))
}

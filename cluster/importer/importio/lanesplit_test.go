package importio

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

// splittingLeaders has another leader for each shard. A first child keeps the leader of its parent.
type splittingLeaders struct {
	node *node.Node

	mu     sync.Mutex
	layout *cache.Layout
	pushed int
	lists  map[string][]string // by database and key
}

func (s *splittingLeaders) serve(conn net.Conn, shard int) {
	var p resp.Parser
	db := "0"
	for n, err := conn.Read(p.Buffer()); err == nil; n, err = conn.Read(p.Buffer()) {
		p.Filled(n)
		for args, _ := p.Next(); args != nil; args, _ = p.Next() {
			reply := "+OK\r\n"
			if string(args[0]) == "SELECT" {
				db = string(args[1])
			} else if len(args) < 3 || !s.push(shard, db, args[1], args[2]) {
				reply = "-MOVED 0 elsewhere\r\n"
			}
			_, _ = conn.Write([]byte(reply))
		}
	}
}

// push runs an RPUSH at the leader of a shard if that leads the key. From time to time the shard splits afterwards.
func (s *splittingLeaders) push(at int, db string, key, element []byte) (accepted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	shard, name := s.layout.Shard(cache.Slot(key)), db+" "+string(key)
	if s.layout.FirstSlot(shard) != s.layout.FirstSlot(at) {
		return false
	}
	s.lists[name] = append(s.lists[name], string(element))
	s.pushed++
	if s.pushed%500 == 0 {
		s.layout.Split(shard)
		s.node.SetRoutes(&session.Routes{Layout: s.layout.Fork(), Shards: make([]session.Route, s.layout.Numbers())})
	}
	return true
}

func TestLanesKeepTheOrderOfEachKeyWhileShardsSplit(t *testing.T) {
	cfg, err := config.Load([]string{"--shards", "1"}, nil, nil)
	require.NoError(t, err)
	log := slog.New(slog.DiscardHandler)
	sys := actor.New(actor.Options{Logger: log})
	defer sys.Stop()
	n := node.New(sys, cfg, node.Ports{Logger: log})
	leaders := &splittingLeaders{node: n, layout: n.Layout().Fork(), lists: map[string][]string{}}
	s := &Server{Node: n, Log: log, Running: t.Context(), Group: new(sync.WaitGroup)}
	s.Dial = func(_ context.Context, shard int) (net.Conn, error) {
		near, far := net.Pipe()
		s.Group.Go(func() { leaders.serve(far, shard) })
		return near, nil
	}
	t.Cleanup(s.Group.Wait)
	m, err := s.newRestore(Replace)
	require.NoError(t, err)

	want := map[string][]string{}
	for i := range 3000 {
		db, key, element := i/7%3, strconv.Itoa(i%50), strconv.Itoa(i)
		name := fmt.Sprint(db, " ", key)
		want[name] = append(want[name], element)
		require.NoError(t, m.put(db, [][]byte{[]byte("RPUSH"), []byte(key), []byte(element)}))
	}
	require.NoError(t, m.waitIdle())
	require.Zero(t, m.plan.Count(), m.plan.LastError())
	require.Equal(t, want, leaders.lists)

	require.NoError(t, m.lanes[0].put(laneJob{}, [][]byte{[]byte("FLUSHALL")}))
	require.NoError(t, m.waitIdle())
	require.Equal(t, "flushall 1", m.plan.Left())
}

package node_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/config"
	"duva/resp"
)

func request(args ...string) []byte { return resp.AppendCommandString(nil, args...) }

// After an ordinary round, Add takes exactly the inputs that can share a round.
func TestASharedRoundTakesOneShortCommand(t *testing.T) {
	d := newSharer(t, "--shards", "16")
	c := d.connect()
	assert.False(t, d.sharing.Takes(c), "the first command of a client")
	d.do(c, request("SET", "k", "v"))
	for _, tt := range []struct {
		in   string
		want bool
	}{
		{string(request("GET", "k")), true},
		{string(request("set", "k", "w")), true},
		{string(request("MGET", "{t}a", "{t}b")), true},
		{string(request("GET", strings.Repeat("k", 1000))), true},
		{string(request("GET", strings.Repeat("k", 1024))), false},
		{string(request("MGET", "a", "bb", "ccc", "dddd", "foo", "bar", "hello", "world")), false}, // of several owners
		{string(request("GET", "k")) + string(request("GET", "k")), false},
		{string(request("GET", "k"))[:15], false},
		{"GET k\r\n", false},
		{string(request("GET")), false},
		{string(request("nosuch", "k")), false},
		{string(request("PING")), false},
		{string(request("DBSIZE")), false},
		{string(request("KEYS", "*")), false},
		{string(request("BLPOP", "k", "0")), false},
		{string(request("INFO")), false},
	} {
		assert.Equal(t, tt.want, d.add(c, 0, []byte(tt.in)), "%.40q", tt.in)
		d.replies(c)
	}
	for _, state := range [][]byte{request("CLIENT", "TRACKING", "ON"), request("MULTI"), request("SUBSCRIBE", "c"), request("MONITOR"),
		request("CLIENT", "REPLY", "OFF"), request("GET", "k")[:15], request("GET", strings.Repeat("k", 1024))} {
		c := d.connect()
		d.do(c, request("GET", "k"))
		assert.True(t, d.sharing.Takes(c))
		d.do(c, state)
		assert.False(t, d.sharing.Takes(c), "after %q", state)
	}
}

// Clients with different versions of the protocol get replies in their own.
func TestSharedRoundsKeepTheProtocol(t *testing.T) {
	d := newSharer(t)
	two, three := d.connect(), d.connect()
	d.do(two, request("GET", "k"))
	d.do(three, request("HELLO", "3"))
	for i, c := range []*node.Client{two, three} {
		assert.True(t, d.add(c, i, request("GET", "none")))
	}
	assert.Equal(t, []string{"$-1\r\n", "_\r\n"}, d.replies(two, three))
}

// SLOWLOG, MONITOR and the statistics show the commands of shared rounds with their clients.
func TestSharedRoundsAreCounted(t *testing.T) {
	d := newSharer(t)
	admin := d.connect()
	d.do(admin, request("CONFIG", "SET", "slowlog-log-slower-than", "0"))
	var all []*node.Client
	for i := range 3 {
		c := d.node.Connect(fmt.Sprint("10.0.0.9:", i), "10.0.0.2:7000")
		c.Open()
		all = append(all, c)
		d.do(c, request("SELECT", fmt.Sprint(i)))
	}
	for i, c := range all {
		assert.True(t, d.add(c, i, request("INCR", "n")))
	}
	assert.Equal(t, []string{":1\r\n", ":1\r\n", ":1\r\n"}, d.replies(all...))
	log := d.do(admin, request("SLOWLOG", "GET", "-1"))
	for i := range all {
		assert.Contains(t, log, fmt.Sprint("10.0.0.9:", i))
	}
	assert.Contains(t, d.do(admin, request("INFO", "commandstats")), "cmdstat_incr:calls=3,")
	assert.Equal(t, 3, strings.Count(d.do(admin, request("CLIENT", "LIST")), "cmd=incr"))
}

// sharer serves many clients as a driver does, without sockets.
type sharer struct {
	node    *node.Node
	sharing *node.Sharing
	rung    chan struct{}
	added   int        // clients whose commands are in shared rounds
	out     []byte     // reply of a shared round
	reply   resp.Reply // last part of the replies to one client
	parts   []byte     // the parts before
}

func newSharer(t testing.TB, settings ...string) *sharer {
	cfg, err := config.Load(settings, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	n := node.New(actor.New(actor.Options{}), cfg, node.Ports{Logger: slog.New(slog.DiscardHandler), Cores: 2})
	return sharerOf(n)
}

func sharerOf(n *node.Node) *sharer {
	d := &sharer{node: n, rung: make(chan struct{}, 1)}
	d.sharing = n.Share(func() {
		select {
		case d.rung <- struct{}{}:
		default:
		}
	})
	return d
}

// add adds a client's command to a shared round, if possible.
func (d *sharer) add(c *node.Client, i int, in []byte) bool {
	ok := d.sharing.Add(c, i, in)
	if ok {
		d.added++
	}
	return ok
}

func (d *sharer) connect() *node.Client {
	c := d.node.Connect("10.0.0.1:1", "10.0.0.2:7000")
	c.Open()
	return c
}

// finish runs the shared rounds, and passes each reply to f with the number of its client.
func (d *sharer) finish(all []*node.Client, f func(i int, reply []byte)) {
	for d.sharing.Send(); d.added > 0; {
		i, outcome, out := d.sharing.Next(d.out[:0])
		d.out = out
		switch outcome {
		case node.Waiting:
			<-d.rung
			continue
		case node.Answered:
			f(i, out)
		case node.Alone:
			d.alone(all[i], nil)
			f(i, d.reply.Bytes())
		}
		d.added--
	}
}

// replies runs the shared rounds, and returns the replies by the numbers of their clients.
func (d *sharer) replies(all ...*node.Client) []string {
	got := make([]string, len(all))
	d.finish(all, func(i int, reply []byte) { got[i] = string(reply) })
	return got
}

// alone runs the input of a client in rounds of its own.
func (d *sharer) alone(c *node.Client, in []byte) {
	d.reply.Reset()
	c.Feed(in)
	for c.Start() == node.Running {
		for c.Wait() && !c.Finished() {
		}
		for c.Emit(&d.reply) {
			d.parts = d.reply.AppendTo(d.parts)
			d.reply.Reset()
			c.Wait()
		}
	}
	c.Release()
}

// do is alone, and returns the replies.
func (d *sharer) do(c *node.Client, in []byte) string {
	d.parts = d.parts[:0]
	d.alone(c, in)
	return string(d.parts) + string(d.reply.Bytes())
}

func TestBriefScriptsOfSeveralClientsShareARound(t *testing.T) {
	d := newSharer(t)
	all := []*node.Client{d.connect(), d.connect(), d.connect()}
	admin := d.connect()
	for _, c := range all {
		d.do(c, request("PING"))
	}
	draw := request("EVAL", "redis.call('sadd', KEYS[1], math.random()) return redis.call('scard', KEYS[1])", "1", "k")
	assert.False(t, d.add(all[0], 0, draw), "nobody knows yet how long it takes")
	assert.Equal(t, ":1\r\n", d.do(admin, draw))
	for i, c := range all {
		assert.True(t, d.add(c, i, draw))
	}
	assert.Equal(t, []string{":2\r\n", ":3\r\n", ":4\r\n"}, d.replies(all...), "each has its own random number")
	assert.Contains(t, d.do(admin, request("INFO", "commandstats")), "cmdstat_eval:calls=4,")

	d.do(admin, request("ACL", "SETUSER", "default", "-sadd"))
	assert.Contains(t, d.do(all[0], draw), "no permissions")
	assert.False(t, d.add(all[0], 0, draw), "a shared round does not check the rights of a user")
}

func TestScriptsOfASharedRoundSeeDifferentTimes(t *testing.T) {
	d := newSharer(t)
	all := []*node.Client{d.connect(), d.connect(), d.connect()}
	stamp := request("EVAL", "local t = redis.call('time') return redis.call('sadd', KEYS[1], t[1] .. t[2])", "1", "k")
	for _, c := range all {
		d.do(c, stamp)
	}
	for i, c := range all {
		require.True(t, d.add(c, i, stamp))
	}
	assert.Equal(t, []string{":1\r\n", ":1\r\n", ":1\r\n"}, d.replies(all...))
}

func TestClientsOfAClusterShareRounds(t *testing.T) {
	cfg, err := config.Load([]string{"--cluster"}, nil, nil)
	require.NoError(t, err)
	d := sharerOf(new(instantCluster).start(cfg, node.Ports{Logger: slog.New(slog.DiscardHandler), Cores: 2}))
	all := []*node.Client{d.connect(), d.connect()}
	for i, c := range all {
		d.do(c, request("PING"))
		require.True(t, d.add(c, i, request("INCR", "k")))
	}
	assert.Equal(t, []string{":1\r\n", ":2\r\n"}, d.replies(all...))
}

package node_test

import (
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/cluster/findings"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

// fakeCluster takes the place of a node's replicas. Its log commits entries in order, after a random time. It also
// refuses proposals, and lets the node lose and regain the leadership of shards.
type fakeCluster struct {
	sys    *actor.System
	node   *node.Node
	self   actor.Ref[func()]
	shards []*fakeLog

	busy, elsewhere, lost int // one in so many proposals ends like this; 0: none
	unclear               int // ... and may be applied later
	reinstalls            int // one in so many spans waits until the shard has been replaced by a snapshot of itself

	late time.Duration // the longest delay of routes after a change of a leader; 0: there are no routes
	full bool          // the disk is full

	forwarded []string // commands for other nodes
	answers   []string // of these nodes; none: the connection is lost when a command has been sent
}

// fakeLog is the log of one shard.
type fakeLog struct {
	leads    bool
	index    uint64
	entries  []node.Entry // all committed entries
	passed   int          // number of them that the node has received
	applying bool
}

func (c *fakeCluster) Receive(f func()) { f() }

func (c *fakeCluster) Obstacle() string { return "" }

func (c *fakeCluster) ChangeUsers(change func(*acl.Users) (*acl.Users, error), done func(error)) {
	done(c.node.UpdateUsers(change))
}

func (c *fakeCluster) ChangeLibraries(change func(*script.Libraries) (*script.Libraries, error), done func(error)) {
	next, err := change(c.node.Libraries())
	if err == nil {
		var texts []string
		for _, library := range next.All() {
			texts = append(texts, library.Text)
		}
		err = c.node.SetLibraries(texts)
	}
	done(err)
}

func (c *fakeCluster) OwnsDefault() bool { return false }
func (c *fakeCluster) Memory() int64     { return 0 }

func (c *fakeCluster) Facts() *findings.Cluster { return new(findings.Cluster) }

// newFakeCluster starts a node with fake replicas.
func newFakeCluster(sys *actor.System, cfg *config.Config, ports node.Ports, start func(*actor.System, *config.Config, node.Ports) *node.Node) *fakeCluster {
	c := &fakeCluster{sys: sys}
	c.self = actor.Spawn[func()](sys, "replicas", 1<<16, c)
	ports.Cluster = c
	c.node = start(sys, cfg, ports)
	if ports.Loaded != nil {
		ports.Loaded(nil) // the log is empty
	}
	for range cfg.Shards {
		c.shards = append(c.shards, &fakeLog{})
	}
	for shard := range c.shards {
		c.self.Tell(func() { c.lead(shard, true) })
	}
	return c
}

func (c *fakeCluster) lead(shard int, leads bool) {
	c.shards[shard].leads = leads
	c.node.Lead(shard, leads)
	if c.late == 0 {
		return
	}
	c.after(c.late, func() {
		to := &session.Routes{Member: true, Level: node.Level, Shards: make([]session.Route, len(c.shards))}
		to.Databases = c.node.Layout().Databases
		for i, s := range c.shards {
			to.Shards[i] = session.Route{Led: s.leads, Held: true}
		}
		c.node.SetRoutes(to)
	})
}

// chance returns true for one in n, never if n is 0.
func (c *fakeCluster) chance(n int) bool { return n != 0 && c.sys.Uint64()%uint64(n) == 0 }

func (c *fakeCluster) after(most time.Duration, f func()) {
	actor.After(c.sys, time.Duration(c.sys.Uint64()%uint64(most)), c.self, f)
}

func (c *fakeCluster) Propose(shard int, id uint64, entry []byte) bool {
	return !c.chance(c.busy) && c.self.Tell(func() { c.propose(shard, id, entry) })
}

func (c *fakeCluster) propose(shard int, id uint64, entry []byte) {
	s := c.shards[shard]
	switch {
	case !s.leads || c.chance(c.elsewhere):
		c.node.Ended(shard, id, node.Elsewhere)
		return
	case c.full:
		c.node.Ended(shard, id, node.DiskFull)
		return
	case c.chance(c.busy):
		c.node.Ended(shard, id, node.Busy)
		return
	case c.chance(c.lost): // the next leader commits the entry
		c.lead(shard, false)
		c.after(30*time.Millisecond, func() { c.lead(shard, true) })
	case c.chance(c.unclear):
		c.node.Ended(shard, id, node.Unclear)
		if c.chance(2) {
			return
		}
	}
	c.after(3*time.Millisecond, func() {
		s.index++
		e := node.Entry{Index: s.index, Data: entry}
		s.entries = append(s.entries, e)
		c.apply(shard)
	})
}

// apply passes the committed entries to the node, unless it still applies earlier ones.
func (c *fakeCluster) apply(shard int) {
	s := c.shards[shard]
	if s.applying || s.passed == len(s.entries) {
		return
	}
	s.applying = true
	if c.chance(c.reinstalls) {
		c.reinstall(shard, func() {
			s.applying = false
			c.apply(shard)
		})
		return
	}
	entries := s.entries[s.passed:]
	s.passed = len(s.entries)
	c.node.Apply(shard, entries, func() {
		c.self.Tell(func() {
			s.applying = false
			c.apply(shard)
		})
	})
}

func (c *fakeCluster) Confirm(shard int, id uint64) bool {
	if c.chance(c.busy) {
		return false
	}
	c.after(2*time.Millisecond, func() {
		switch {
		case c.chance(c.busy):
			c.node.Confirmed(shard, id, node.Busy)
		case c.chance(c.elsewhere):
			c.node.Confirmed(shard, id, node.Elsewhere)
		default:
			c.node.Confirmed(shard, id, node.Fresh)
		}
	})
	return true
}

func (c *fakeCluster) Time(now time.Time, _ time.Duration) time.Time { return now }

func (c *fakeCluster) Leased(int, uint64) bool { return !c.chance(3) }

func (c *fakeCluster) Run(call *cache.Call, _ func() func(func(*resp.Reply))) { call.Reply.OK() }

func (c *fakeCluster) Copies() int { return 1 }

func (c *fakeCluster) Forward(_ int, _ int8, command []byte, _ bool, reply func([]byte, bool, error)) func(string) {
	c.forwarded = append(c.forwarded, string(command))
	if len(c.answers) == 0 {
		reply(nil, true, io.ErrUnexpectedEOF)
		return func(string) {}
	}
	answer := c.answers[0]
	c.answers = c.answers[1:]
	reply([]byte(answer), true, nil)
	return func(string) {}
}

func (c *fakeCluster) Line(int) node.Line { return fakeLine{c} }

// fakeLine implements node.Line.
type fakeLine struct{ *fakeCluster }

func (l fakeLine) Forward(proto int8, commands []byte, _ int, reply func([]byte, bool, error)) {
	l.fakeCluster.Forward(0, proto, commands, false, reply)
}

func (l fakeLine) Send(proto int8, commands []byte, n int, received func([]byte, bool, error)) {
	l.Forward(proto, commands, n, received)
}

// Receive fails, because Send has passed on the whole answer.
func (fakeLine) Receive(_ []byte, received func([]byte, bool, error)) {
	received(nil, true, io.ErrUnexpectedEOF)
}

func (fakeLine) Close() {}

func (c *fakeCluster) LineTo(string) node.Line            { return fakeLine{c} }
func (*fakeCluster) Rewrite() bool                        { return true }
func (*fakeCluster) Rewriting() (running, failed bool)    { return false, false }
func (*fakeCluster) LogLags() bool                        { return false }
func (*fakeCluster) SyncTime() time.Duration              { return 0 }
func (*fakeCluster) SyncLog(done func(bool))              { done(true) }
func (*fakeCluster) AdoptUsers(_ *acl.Users, done func()) { done() }

func (*fakeCluster) Acknowledged(marks []uint64, done func([]uint64, int)) { done(marks, 0) }

func (*fakeCluster) UsersAfterRestart(_ *config.Config, own *acl.Users) (*acl.Users, error) {
	return own, nil
}

func (c *fakeCluster) Info(string) [][2]string { return nil }

// A member of a cluster keeps all promises of a node alone, while its log refuses entries, and while it loses and
// regains the leadership of shards.
func TestSimulatedMemberKeepsItsPromises(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--shards", "1"}, Seeds: 30, Sharing: true}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		member := *cfg
		member.Reads = []config.Reads{config.ReadsLinearizable, config.ReadsLease, config.ReadsLocal}[sys.Uint64()%3]
		c := newFakeCluster(sys, &member, ports, node.NewSingle)
		if !c.chance(4) {
			c.busy, c.elsewhere, c.lost = 20, 20, 100
		}
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		plan := nodetest.DrawPlan(w)
		plan.SweepDelay = time.Second // deletions may have to wait for a leader
		load := w.Start(plan)
		load.Finish()
		t.Log(load.Tally())
	})
}

// The log refuses entries, or reports them as lost and commits them later. The node loses and regains the leadership of
// 12 shards. Each INCR takes effect once if it is answered with a number, at most once if its outcome is not known, and
// never if it is refused. Another replica that applies the same logs has the same keys in the end.
func TestSimulatedReplicasAgree(t *testing.T) {
	var clusters sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Settings: []string{"--shards", "12", "--databases", "1"}, Seeds: 40}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		c.busy, c.elsewhere, c.lost, c.unclear, c.late = 30, 30, 100, 30, 40*time.Millisecond
		clusters.Store(c.node, c)
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := clusters.LoadAndDelete(w.Node)
		c := value.(*fakeCluster)
		w.RunFor(100 * time.Millisecond) // the leaders are known
		var all []*nodetest.Pipeline
		var sent [][][]string
		for range 6 {
			var list [][]string
			for range 150 {
				list = append(list, drawWrite(w))
			}
			sent = append(sent, list)
			all = append(all, w.Pipeline(list...))
		}
		flushed := w.Seed()%4 == 1
		if flushed {
			w.After(100*time.Millisecond, func() { w.Pipeline([]string{"FLUSHALL"}) })
		}
		w.After(time.Duration(w.Rand.IntN(int(200*time.Millisecond))), func() { c.full = w.Seed()%4 == 0 })
		w.After(time.Duration(w.Rand.IntN(int(400*time.Millisecond))), func() { c.full = false })
		least, unknown := map[string]int{}, map[string]int{}
		for i, p := range all {
			last := map[string]int{}
			for j, r := range p.Wait() {
				if sent[i][j][0] != "INCR" {
					continue
				}
				switch key := sent[i][j][1]; {
				case r == "-UNKNOWN the outcome of this write is not known":
					unknown[key]++
				case r == "-CLUSTERDOWN Hash slot not served", strings.HasPrefix(r, "-MISCONF "):
				default:
					n := integer(r)
					require.True(t, n > last[key] || flushed, "commands of a client ran in another order: %s", r)
					least[key]++
					last[key] = n
				}
			}
		}
		c.busy, c.elsewhere, c.lost, c.unclear = 0, 0, 0, 0
		w.RunFor(2 * time.Second)
		for _, key := range slices.Sorted(maps.Keys(least)) {
			n := least[key]
			got := integer(w.Pipeline([]string{"GET", key}).Wait()[0])
			require.True(t, got >= n || flushed, "%s: acknowledged writes are missing", key)
			require.LessOrEqual(t, got, n+unknown[key], "%s: refused writes were executed", key)
		}
		until := w.Millis() + 10_000
		want := content(w, until)

		local := *w.Config
		local.Reads = config.ReadsLocal
		other := newFakeCluster(w.World.Node("other").System(), &local, node.Ports{Logger: slog.New(slog.DiscardHandler)}, node.New)
		other.late = time.Millisecond
		for shard, s := range c.shards {
			other.shards[shard].entries = s.entries
			other.self.Tell(func() { other.apply(shard) })
		}
		w.RunFor(2 * time.Second)
		w.Node = other.node
		require.Equal(t, want, content(w, until), "another replica has other keys")
		w.Node = c.node
	})
}

// drawWrite returns a random command on one of a few keys.
func drawWrite(w *nodetest.World) []string {
	k, n := string(rune('a'+w.Rand.IntN(8))), strconv.Itoa(w.Rand.IntN(300))
	switch w.Rand.IntN(12) {
	case 0, 1, 2, 3:
		return []string{"INCR", "n" + k}
	case 4:
		return []string{"SET", k, n, "PX", n + "0"}
	case 5:
		return []string{"APPEND", k, n}
	case 6:
		return []string{"EXPIRE", k, n}
	case 7:
		return []string{"SETRANGE", k, n, strings.Repeat("x", w.Rand.IntN(resp.OwnedBytes*5/4))}
	case 8:
		return []string{"GETDEL", k}
	case 9:
		return []string{"COPY", k, "{" + k + "}2", "REPLACE"}
	}
	return []string{"GET", k}
}

// content returns the keys of the node that do not expire before the given time, with their deadlines and the checksums of
// their values.
func content(w *nodetest.World, until int64) (all []string) {
	d := w.Direct()
	defer d.Close()
	for _, k := range d.Do("KEYS", "*").List {
		key := string(k.Text)
		deadline, dump := d.Int("PEXPIRETIME", key), d.Text("DUMP", key)
		if deadline == -1 || deadline > until {
			all = append(all, fmt.Sprintf("%s %d %x", key, deadline, dump[len(dump)-8:]))
		}
	}
	slices.Sort(all)
	return all
}

func TestWaitReturnsTheNumberOfOtherCopies(t *testing.T) {
	commands := [][]string{words("WAIT 0 100"), words("WAIT 1 100"), words("WAIT 2 100"), words("WAIT x 1"), words("WAIT 1 x"), words("WAIT 1 -1")}
	faults := []string{"-ERR value is not an integer or out of range", "-ERR timeout is not an integer or out of range", "-ERR timeout is negative"}
	for _, tt := range []struct {
		node  func(*actor.System, *config.Config, node.Ports) *node.Node
		want  []string
		waits time.Duration
	}{
		{nil, words(":0 :0 :0"), 200 * time.Millisecond},
		{member, words(":1 :1 :1"), 100 * time.Millisecond},
	} {
		nodetest.Run(t, nodetest.Options{Node: tt.node, Seeds: 2}, func(t *testing.T, w *nodetest.World) {
			p, began := w.Pipeline(commands...), w.Elapsed()
			require.Equal(t, append(tt.want, faults...), p.Wait())
			require.InDelta(t, tt.waits.Seconds(), (w.Elapsed() - began).Seconds(), 0.05)
		})
	}
}

// Clients drop all copies of keys when the keys of a shard are deleted, and when another node may begin to change them.
func TestMemberInvalidatesCopiesOfAWholeShard(t *testing.T) {
	var clusters sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Settings: []string{"--shards", "12"}, Cores: 3, Seeds: 4, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.New)
		c.late = time.Millisecond
		clusters.Store(c.node, c)
		return c.node
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := clusters.LoadAndDelete(w.Node)
		c := value.(*fakeCluster)
		w.RunFor(100 * time.Millisecond)
		client := w.Node.Connect("10.0.0.1:1", "10.0.0.2:7000")
		client.Open()
		defer client.Close()
		pushed := func() string {
			w.RunFor(100 * time.Millisecond)
			var out resp.Reply
			client.EmitPushed(&out)
			return string(out.AppendTo(nil))
		}
		const all = ">2\r\n$10\r\ninvalidate\r\n_\r\n"
		client.Filled(copy(client.Buffer(), "HELLO 3\r\nCLIENT TRACKING ON\r\nGET k\r\n"))
		emitted(client)
		require.Empty(t, pushed())
		w.Pipeline(words("FLUSHALL")).Wait()
		require.Contains(t, pushed(), all)
		for shard := range c.shards {
			c.self.Tell(func() { c.lead(shard, false) })
			require.Equal(t, all, pushed(), "shard %d", shard)
		}
	})
}

// The simulator runs one step at a time, so it cannot find data races. This test runs a member on real goroutines.
func TestMemberOnGoroutines(t *testing.T) {
	cfg, err := config.Load([]string{"--shards", "6"}, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	c := newFakeCluster(sys, cfg, node.Ports{Logger: slog.New(slog.DiscardHandler), Cores: 2}, node.New)
	c.busy, c.elsewhere, c.lost = 20, 20, 50
	to := &session.Routes{Member: true, Shards: make([]session.Route, cfg.Shards)}
	for i := range to.Shards {
		to.Shards[i].Led = true
	}
	c.node.SetRoutes(to)
	const clients, each, keys = 6, 8, 10
	// run increments each key until that has succeeded so many times, and returns the last values. The node refuses commands
	// if the machine stops while they wait for a leader.
	run := func(times int) (last [keys]int64) {
		client := c.node.Connect("10.0.0.1:1", "10.0.0.2:7000")
		client.Open()
		defer client.Close()
		done := [keys]int{}
		for left := keys * times; left > 0; {
			var in []byte
			for key, n := range done {
				in = resp.AppendCommandString(in, "INCRBY", strconv.Itoa(key), strconv.Itoa(min(1, times-n)))
				in = resp.AppendCommandString(in, "GET", strconv.Itoa(key))
			}
			client.Filled(copy(client.Buffer(), in))
			out := emitted(client)
			for key, n := range done {
				sum, length, err := resp.Decode(out)
				require.NoError(t, err)
				_, more, err := resp.Decode(out[length:])
				require.NoError(t, err)
				out = out[length+more:]
				if sum.Kind == resp.KindError {
					continue
				}
				if last[key] = sum.Int; n < times {
					done[key]++
					left--
				}
			}
		}
		return last
	}
	var all sync.WaitGroup
	for range clients - 1 {
		all.Go(func() { run(each) })
	}
	all.Wait()
	for key, sum := range run(each) {
		require.EqualValues(t, clients*each, sum, "key %d", key)
	}
}

// emitted runs the commands that the client has received and returns their replies. If the client has to wait for a
// leader, emitted waits too.
func emitted(c *node.Client) (all []byte) {
	woken := make(chan struct{}, 1)
	c.OnWake(func() {
		select {
		case woken <- struct{}{}:
		default:
		}
	})
	defer c.OnWake(nil)
	var out resp.Reply
	for {
		if c.Start() != node.Running {
			if !c.Postponed() {
				return out.AppendTo(all)
			}
			<-woken
			continue
		}
		for c.Wait() && !c.Finished() {
		}
		for c.Emit(&out) {
			all = out.AppendTo(all)
			out.Reset()
			c.Wait()
		}
	}
}

// The keys of a member come from the logs, so it must not load a dump.
func TestMemberLoadsNoDump(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--shards", "2", "--enable-debug-command", "yes"}, Seeds: 1}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return newFakeCluster(sys, cfg, ports, node.NewSingle).node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const refusal = "-ERR the keys of a member of a cluster come from its log, not from a dump"
		require.Equal(t, []string{"+OK", refusal, refusal, `"1"`}, w.PingPong(words("SET k 1"), words("DEBUG RELOAD"), words("DEBUG LOADAOF"), words("GET k")).Wait())
	})
}

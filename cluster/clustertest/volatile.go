package clustertest

import (
	"slices"
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/raft"
	"duva/resp"
)

// A world with --storage memory has either a careful or a reckless operator. The careful one only stops a process while
// all servers are ready. No data may be lost in that case, so we use the same clients and checks as with disks. The
// reckless one stops any process at any time. Keys may then disappear, but an old value must never come back, and the
// cluster must recover without help.

// DrawVolatilePlan generates a plan with --storage memory from the world's seed.
func DrawVolatilePlan(w *nodetest.World) Plan {
	one := func(of ...int) int { return of[w.Rand.IntN(len(of))] }
	p := DrawPlan(w)
	p.Volatile, p.Behind, p.SyncMax, p.Duration = true, 0, 0, p.Duration*3/2
	if w.Seed()%2 == 1 { // use small chunks, so that snapshots are loaded while they arrive
		p.ChunkBytes = 32
		if p.Hoarders > 0 {
			p.ChunkBytes = 8 << 10
		}
	}
	if w.OneIn(3) {
		p.Servers, p.Factor = max(3, p.Servers), max(3, p.Factor)
		return p
	}
	return Plan{
		Volatile: true, Reckless: true, Servers: one(1, 2, 3, 3, 4, 5, 5, 5, 6),
		Shards: p.Shards, Factor: one(1, 2, 3, 3, 3, 5), Replicated: p.Replicated,
		Keys: 3, Copiers: p.Copiers, Reads: p.Reads, Think: max(p.Think, 100*time.Millisecond),
		Patience: p.Patience, Loss: p.Loss, Duration: p.Duration, Faults: p.Faults,
		Corrupts: p.Corrupts, Compresses: p.Compresses, ChunkBytes: p.ChunkBytes, SpreadKeys: p.SpreadKeys,
	}
}

// strikeVolatile injects a random fault in a world without disks. Servers keep their addresses, because that is the
// only way for the other nodes to learn that the old process has died.
func (w *World) strikeVolatile(s *server) {
	switch n := w.Rand.IntN(16); {
	case n < 5 && w.Plan.Reckless:
		for range 1 + w.Rand.IntN(3) {
			s.restart()
			s = w.anyServer()
		}
	case n < 5:
		w.whenReady(s.restart)
	case n == 5 && w.Plan.Reckless:
		w.changeFactor(1 + w.Rand.IntN(5))
	case n == 5:
		w.whenReady(func() { w.reshaped = true; w.grow() })
	case n == 6 && !w.Plan.Reckless:
		w.whenReady(func() {
			if len(w.servers) > 3 && slices.Contains(w.servers, s) {
				w.reshaped = true
				w.retire(s)
			}
		})
	case n < 8:
		w.order(s, func(string) {}, "FAILOVER")
	case n < 10:
		w.strikeNetwork(s)
	case n < 14:
		w.partitionRandomly()
	default:
		w.stall(s, w.upTo(4*time.Second))
	}
}

// restart crashes the server's process and starts a new one later.
func (s *server) restart() {
	if s.up && slices.Contains(s.w.servers, s) {
		s.crash(s.w.OneIn(2))
		s.replaced = !s.w.Plan.Reckless
		s.startLater()
	}
}

// partitionRandomly divides the servers into two random sets. The partition may last long enough for the servers to
// suspect that a quorum is permanently lost.
func (w *World) partitionRandomly() {
	w.sometimes("split")
	sides := w.Uint64()
	for _, a := range w.servers {
		for _, b := range w.servers {
			if (sides>>a.number^sides>>b.number)&1 != 0 {
				w.Tracef("---- fault: %s does not reach %s", a.name, b.name)
				w.net.cuts[wire{a.number, b.number}] = true
			}
		}
	}
	w.After(w.upTo(6*time.Second), w.net.heal)
}

// whenReady calls f as soon as all servers are ready, unless the fault phase ends first. After a membership change, it
// also waits for the replicas to finish moving.
func (w *World) whenReady(f func()) {
	unready := func(s *server) bool { return !s.up || s.stopping() || s.member.Obstacle() != "" }
	switch {
	case w.healing:
	case slices.ContainsFunc(w.servers, unready) || w.reshaped && w.unsettled()+w.uneven() != "":
		w.After(10*time.Millisecond, func() { w.whenReady(f) })
	default:
		f()
	}
}

// branchOf returns the branch that a shard's data belongs to, given that the data includes the entry at index. An
// in-memory shard starts a new branch of its history when it loses its data. known is false if the server's reports are
// too old to tell.
func (s *server) branchOf(shard int, index uint64) (branch uint32, known bool) {
	a := s.member.Audit()
	if !a.Topology.Has(shard) {
		return 0, !s.w.Plan.Volatile
	}
	r, branch := &a.Groups[shard+1], a.Topology.Shards[shard].Branch
	if !s.w.Plan.Volatile || branch == 0 && a.Topology.Version != 0 {
		return 0, true
	}
	return branch, r.Standing.Branch == branch+1 && r.View.Applied >= raft.Index(index)
}

// lookAtLosses checks cluster:I16: an in-memory cluster never empties a shard while only a minority has stopped, and
// never writes a file.
func (w *World) lookAtLosses() {
	if !w.Plan.Volatile {
		return
	}
	for _, s := range w.servers {
		if files, _ := s.disk.List("."); len(files) > 0 {
			w.Failf("cluster:I16: %s has written %v", s.name, files)
		}
	}
	if w.emptied != "" && !w.Plan.Reckless {
		w.Failf("cluster:I16: although no majority has ended, %s", w.emptied)
	}
}

// versions checks cluster:I15: even if data is lost, a read never returns a value that an acknowledged write had
// replaced before the read began. Each write stores its own sequence number, so values are unique.
type versions struct {
	w      *World
	moment int
	writes []versionWrite
}

// versionWrite is a write, with the logical times of its call and its reply.
type versionWrite struct {
	key           string
	called, acked int // acked is 0 until OK arrives; until then, the write may take effect at any time
	refused       bool
}

func (v *versions) now() int {
	v.moment++
	return v.moment
}

// violation explains why a read of key must not return value, or returns "" if it may. The argument called is the
// logical time at which the read started.
func (v *versions) violation(key string, called int, value string) string {
	n, err := strconv.Atoi(value)
	if err != nil || n < 0 || n >= len(v.writes) || v.writes[n].key != key || v.writes[n].refused {
		return "nobody has written that"
	}
	old := &v.writes[n]
	for i, next := range v.writes {
		if next.key == key && old.acked != 0 && next.called > old.acked && next.acked != 0 && next.acked < called {
			return "the acknowledged write of " + strconv.Itoa(i) + " has replaced that"
		}
	}
	return ""
}

// versioner is a client workload that writes and reads versions.
type versioner struct {
	*versions
	readsOnly bool // the client only reads
	called    int
	write     int // the number of the write in flight, or -1 for a read
}

func (c *versioner) next() []string {
	key := "r" + strconv.Itoa(c.w.Rand.IntN(c.w.Plan.Keys))
	if c.called, c.write = c.now(), -1; c.readsOnly || c.w.OneIn(2) {
		return []string{"GET", key}
	}
	c.write, c.writes = len(c.writes), append(c.writes, versionWrite{key: key, called: c.called})
	return []string{"SET", key, strconv.Itoa(c.write)}
}

func (c *versioner) replied(args []string, r nodetest.Reply) {
	switch v := &r.Value; {
	case c.write >= 0 && string(r.Raw) == "+OK\r\n":
		c.writes[c.write].acked = c.now()
	case c.write >= 0 || v.Kind != resp.KindBulk:
		c.w.Failf("%q returns %v", args, v)
	case v.Null:
		c.w.sometimes("version missing")
	default:
		c.w.sometimes("version judged")
		if why := c.violation(args[1], c.called, string(v.Text)); why != "" {
			c.w.Failf("cluster:I15: %q returns %v, but %s", args, v, why)
		}
	}
}

func (c *versioner) unclear([]string, time.Duration, bool) {}

func (c *versioner) refused() {
	if c.write >= 0 {
		c.writes[c.write].refused = true
	}
}

// newVersioners adds the clients for a reckless world.
func (w *World) newVersioners() {
	v := &versions{w: w}
	for i := range 6 {
		w.newClient("versioner"+strconv.Itoa(i), &versioner{versions: v, readsOnly: i >= 3}).readonly = i == 5
	}
}

package clustertest

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/raft"
	"duva/resp"
)

// A tour does what a library does for FLUSHALL, and redis-cli for a backup: it lists the masters, and visits one after
// the other. Faults move the leaders meanwhile. If each visit succeeds, the tour must have covered each key that was
// acknowledged before it began. A flush that reports a definite failure must delete nothing.

const endless = time.Duration(math.MaxInt64)

// stock has the keys that clients write once each, and the flushes.
type stock struct {
	w       *World
	keys    []*stocked // in the order of their acknowledgements
	named   int
	flushed int // so many of the keys were there before a complete tour of flushes
	flushes []*flushSpan
}

type stocked struct {
	name    string
	sent    time.Duration
	missing time.Duration // when a client first found it deleted; endless: never
}

// flushSpan is the time in which a flush may have taken effect. After a definite failure it begins endlessly late.
type flushSpan struct{ from, to time.Duration }

// stocker is the script of a client that writes new keys, and reads recent ones.
type stocker struct {
	*stock
	key     *stocked
	deleted bool // before the read began
}

func (s *stocker) next() []string {
	if len(s.keys) == 0 || s.w.OneIn(3) {
		s.named++
		s.key = &stocked{"stock" + strconv.Itoa(s.named), s.w.Elapsed(), endless}
		return []string{"SET", s.key.name, "v"}
	}
	end := len(s.keys)
	if s.flushed > 0 && s.w.OneIn(2) {
		end = s.flushed
	}
	i := end - 1 - s.w.Rand.IntN(min(end, 8))
	s.key, s.deleted = s.keys[i], i < s.flushed
	return []string{"EXISTS", s.key.name}
}

func (s *stocker) replied(args []string, r nodetest.Reply) {
	switch {
	case r.Err() != "":
		s.w.Failf("the reply to %q is %s", args, r.Err())
	case args[0] == "SET":
		s.keys = append(s.keys, s.key)
	default:
		s.saw(s.key, r.Int != 0, s.deleted)
	}
}

// saw judges a read of a key. deleted reports whether a flush had covered the key when the read began.
func (s *stock) saw(k *stocked, exists, deleted bool) {
	if !exists {
		k.missing = min(k.missing, s.w.Elapsed())
	} else if deleted {
		s.w.Failf("%s has survived a flush that all masters have acknowledged", k.name)
	}
}

// inspect reads the keys from a number on at their leaders, because the clients may all wait for a dead shard.
func (s *stock) inspect(from int) {
	layout := cache.Layout{Shards: s.w.Plan.Shards}
	for i := from; i < len(s.keys); i++ {
		k, deleted := s.keys[i], i < s.flushed
		at := s.w.leaderOf(layout.Shard(cache.Slot([]byte(k.name))))
		if at == nil || k.missing != endless {
			continue
		}
		s.w.send(at, func(reply string) {
			if strings.HasPrefix(reply, ":") {
				s.saw(k, reply != ":0", deleted)
			}
		}, "EXISTS", k.name)
	}
}

func (*stocker) unclear([]string, time.Duration, bool) {}
func (*stocker) refused()                              {}

// checkLosses checks that some flush explains each deleted key.
func (s *stock) checkLosses() {
	for _, k := range s.keys {
		explains := func(f *flushSpan) bool { return f.from <= k.missing && f.to >= k.sent }
		if k.missing != endless && !slices.ContainsFunc(s.flushes, explains) {
			s.w.Failf("%s is missing at %v, although each flush since %v has failed", k.name, k.missing, k.sent)
		}
	}
}

// master is the leader of a shard at the beginning of a tour.
type master struct {
	*server
	shard, life int
	replica     raft.ReplicaID
}

// forgets reports whether the server cannot know that it has led the shard: it has restarted without that replica.
func (m master) forgets() bool {
	return m.lives != m.life && m.member.Audit().Groups[m.shard+1].View.Self != m.replica
}

type tour struct {
	*stock
	backup  bool
	masters []master // that have yet to be visited
	before  int      // the number of keys at the beginning
	saved   map[string]bool
}

// tourLater begins a tour when each shard has a master. A deposed leader may be listed, as by a client.
func (s *stock) tourLater(backup bool) {
	w := s.w
	w.rest(time.Second, func() {
		t := &tour{stock: s, backup: backup, before: len(s.keys), saved: map[string]bool{}}
		for shard := range w.Plan.Shards {
			i := slices.IndexFunc(w.servers, func(at *server) bool { return at.serves(shard) })
			if i >= 0 {
				at := w.servers[i]
				t.masters = append(t.masters, master{at, shard, at.lives, at.member.Audit().Groups[shard+1].View.Self})
			}
		}
		if !w.healing {
			t.visited(len(t.masters) == w.Plan.Shards)
		}
	})
}

// serves reports whether a server believes that it leads a shard.
func (s *server) serves(shard int) (here bool) {
	if s.up {
		_, here = s.member.Node.Leader(shard)
	}
	return here
}

// visited continues a tour after a visit.
func (t *tour) visited(succeeded bool) {
	switch {
	case !succeeded:
	case len(t.masters) > 0 && t.w.OneIn(2):
		t.w.rest(time.Second, t.ambush)
		return
	case len(t.masters) > 0:
		t.visitAfterAMove(t.w.Elapsed() + t.w.upTo(calmTime))
		return
	case t.backup:
		for shard := range t.w.Plan.Shards {
			t.checkShard(shard, t.keys[:t.before])
		}
	default:
		from := t.flushed
		t.flushed = t.before
		t.inspect(from)
	}
	t.w.sometimes("tour complete: " + strconv.FormatBool(succeeded))
	t.w.After(500*time.Millisecond, func() { t.tourLater(t.backup) }) // the clients read the keys meanwhile
}

// visitAfterAMove visits the next master when one has lost a shard, or at the time until.
func (t *tour) visitAfterAMove(until time.Duration) {
	if t.w.Elapsed() >= until || slices.ContainsFunc(t.masters, func(m master) bool { return !m.serves(m.shard) }) {
		t.visit()
		return
	}
	t.w.After(50*time.Millisecond, func() { t.visitAfterAMove(until) })
}

// ambush visits the next master, often together with a fault: a backup finds it paused and deposed, and a flush finds
// another server dead.
func (t *tour) ambush() {
	const outage = 1500 * time.Millisecond
	switch w, at, other := t.w, t.masters[0].server, t.w.anyServer(); {
	case w.healing || w.OneIn(2):
	case t.backup && at.serves(t.masters[0].shard) && w.OneIn(2):
		w.stall(at, outage)
		w.After(outage-time.Millisecond, t.visit)
		return
	case !t.backup && other != at && !w.Plan.Volatile:
		other.crash(true)
		w.After(outage, other.startLater)
	}
	t.visit()
}

func (t *tour) visit() {
	at := t.masters[0].server
	if !at.up || slices.ContainsFunc(t.masters, func(m master) bool { return m.server == at && m.forgets() }) {
		t.visited(false)
		return
	}
	t.masters = slices.DeleteFunc(t.masters, func(m master) bool { return m.server == at })
	if !t.backup {
		t.flush(at)
		return
	}
	shards, err := at.member.Node.SyncedShards()
	if err != nil {
		t.visited(false)
		return
	}
	t.dump(at, shards)
}

// flush sends a flush to a server, by itself or in a transaction.
func (t *tour) flush(at *server) {
	w, span := t.w, &flushSpan{t.w.Elapsed(), endless}
	t.flushes = append(t.flushes, span)
	commands := [][]string{{"FLUSHALL"}, {"FLUSHDB"}, {"MULTI", "FLUSHALL", "EXEC"}}[w.Rand.IntN(3)]
	l, missing := &line{to: at, orphan: func(string) { t.visited(false) }}, len(commands)
	l.line = w.Line(at.host, at.member.Node, w.net.delay, func(r nodetest.Reply) {
		missing--
		if missing > 0 || l.orphan == nil {
			return
		}
		w.Tracef("tour: %q at %s since %v: %q", commands, at.name, span.from, r.Raw)
		l.orphan = nil
		l.line.Close()
		if r.Err() == "" {
			span.to = w.Elapsed()
		} else if !strings.HasPrefix(r.Err(), "UNKNOWN") {
			span.from = endless
			t.inspect(t.flushed)
		}
		t.visited(r.Err() == "")
	}, l.lost)
	at.lines = append(at.lines, l)
	for _, command := range commands {
		l.line.Send(resp.AppendCommandString(nil, command))
	}
}

// dump stands in for package netio: it fetches each shard from the leader that a server knows.
func (t *tour) dump(at *server, shards []int) {
	if len(shards) == 0 {
		t.visited(true)
		return
	}
	from := at
	address, here := at.member.Node.Leader(shards[0])
	if !here {
		from = t.w.serverOf(address)
	}
	var file []byte
	acknowledged := t.keys
	cancel := t.w.After(time.Second, func() { t.visited(false) })
	if from == nil || !from.serves(shards[0]) {
		return
	}
	from.member.Node.BackupConfirmed(shards[0], node.RedisItems, func(p node.CutPart, next func()) {
		file = append(file, p.Data...)
		if !p.Last {
			next()
		} else if p.Err == nil && cancel() {
			t.read(file)
			t.checkShard(shards[0], acknowledged)
			t.w.After(0, func() { t.dump(at, shards[1:]) })
		}
	})
}

// checkShard checks that the dumps have those of some keys that belong to a shard.
func (t *tour) checkShard(shard int, keys []*stocked) {
	layout := cache.Layout{Shards: t.w.Plan.Shards}
	for _, k := range keys {
		if layout.Shard(cache.Slot([]byte(k.name))) == shard && !t.saved[k.name] {
			t.w.Failf("the dumps lack %s of shard %d", k.name, shard)
		}
	}
}

// read notes the keys of a dump.
func (t *tour) read(file []byte) {
	for r := rdb.NewReader(bytes.NewReader(file), rdb.Options{Size: int64(len(file)), Containers: true}); ; {
		switch e, err := r.Next(); {
		case err != nil:
			t.w.Failf("a dump cannot be read: %v", err)
			return
		case e.Kind == rdb.KindEnd:
			return
		case e.Kind == rdb.KindItem:
			t.saved[string(e.Key)] = true
		}
	}
}

// runSmallWorlds runs worlds with faults but without the usual clients. test adds its own, and runs the world.
func runSmallWorlds(t *testing.T, replicatedOneIn uint64, test func(w *World)) {
	var all tally
	t.Run("seeds", func(t *testing.T) {
		nodetest.Run(t, nodetest.Options{Bare: true, Usual: 100, Part: 20}, func(_ *testing.T, bare *nodetest.World) {
			one := func(of ...int) int { return of[bare.Rand.IntN(len(of))] }
			p := Plan{
				Servers: one(3, 3, 4), Shards: one(3, 5), Factor: 3, Keys: 1, Volatile: bare.Seed()%5 == 3,
				Think: 300 * time.Millisecond, SyncMax: time.Duration(one(1, 20)) * time.Millisecond, Segment: 64 << 10,
				Snapshot: int64(one(1, 1<<10)) << 10, Duration: 10 * time.Second, Faults: one(8, 15),
			}
			if bare.Seed()%replicatedOneIn == 0 {
				p.Replicated, p.Shards = true, 1
			}
			w := newWorld(bare, p)
			test(w)
			all.add(w.labels)
		})
	})
	t.Log(all.String())
}

func TestSimulatedFlushesAndBackupsAreCompleteOrFail(t *testing.T) {
	simtest.Slow(t)
	runSmallWorlds(t, 14, func(w *World) { // no flush in a replicated world, whose bankers need their keys
		s, backup := &stock{w: w}, w.Seed()%2 == 0
		w.Plan.Flushes = !backup
		w.Plan.Patience, w.Plan.Faults = 200*time.Millisecond, w.Plan.Faults/3 // the tours bring faults of their own
		if w.Seed()%4 == 1 && !w.Plan.Volatile {
			w.Plan.Factor = 1 // a dead server stops some shards, and not the others
		}
		for i := range 3 {
			w.newClient("stocker"+strconv.Itoa(i), &stocker{stock: s})
			if backup || i == 0 { // flushes would hide the faults of each other
				s.tourLater(backup)
			}
		}
		w.run()
		s.checkLosses()
	})
}

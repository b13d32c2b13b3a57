package clustertest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster"
	"duva/cluster/member/clusterjoin"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/raft"
)

// rollback sets the disks of any servers back to earlier states, and checks cluster:I21. Each write has a key of its
// own.
type rollback struct {
	*World
	t      *testing.T
	images map[*server]*vfs.Image
	writes int
	keys   []string // of the acknowledged writes that some disk must have
}

func newRollback(t *testing.T, w *World) *rollback {
	return &rollback{World: w, t: t, images: map[*server]*vfs.Image{}}
}

const (
	commitStored = 500 * time.Millisecond // after which an idle replica has stored its commit index
	answerWithin = 2 * time.Second
)

// attempt sends a command to some servers at once for each key, and returns the keys for which one has given a reply.
func (r *rollback) attempt(at []*server, keys []string, reply string, command ...string) (done []string) {
	open, replied := 0, map[string]bool{}
	for _, s := range at {
		for _, key := range keys {
			open++
			r.send(s, func(got string) {
				open--
				replied[key] = replied[key] || got == reply
			}, slices.Insert(slices.Clone(command), 1, key)...)
		}
	}
	r.RunUntil(func() bool { return open == 0 || r.Failed() }, answerWithin)
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !replied[key] })
}

// write sends writes one after the other, and reports whether any is acknowledged. It ends at the third that is not.
func (r *rollback) write(at []*server, n int) bool {
	before, failures := len(r.keys), 0
	for i := 0; i < n && failures < 3; i++ {
		r.writes++
		done := r.attempt(at, []string{"k" + strconv.Itoa(r.writes)}, "+OK", "SET", strings.Repeat("v", 100))
		r.keys, failures = append(r.keys, done...), failures+1-len(done)
	}
	return len(r.keys) > before
}

// restoreAll sets the disks back, and leaves these servers down. A key is excused if no other disk has it.
func (r *rollback) restoreAll() (restored, survivors []*server) {
	layout := r.topology().Layout()
	r.keys = slices.DeleteFunc(r.keys, func(key string) bool {
		g := raft.Group(layout.Shard(cache.Slot([]byte(key))) + 1)
		survives := func(s *server) bool { return r.images[s] == nil }
		return !slices.ContainsFunc(r.holders(r.leader(g).report(g)), survives)
	})
	r.forked = true
	for _, s := range r.servers {
		if image := r.images[s]; image != nil {
			s.restore(image)
			restored = append(restored, s)
		} else {
			survivors = append(survivors, s)
		}
	}
	return restored, survivors
}

// asideFiles returns the names of the files that a server has set aside.
func (s *server) asideFiles(suffix string) []string {
	return slices.DeleteFunc(s.disk.Durable().Names(), func(name string) bool {
		return !strings.HasPrefix(name, "set-aside/") || !strings.HasSuffix(name, suffix)
	})
}

// without returns the keys that an RDB file lacks.
func (r *rollback) without(keys []string, file []byte) []string {
	values := lastingValues(r.t, file)
	return slices.DeleteFunc(keys, func(key string) bool { return values["0 "+key] != "" })
}

// callsForRecovery matches the findings that send the operator to --recover.
var callsForRecovery = regexp.MustCompile("shard-without-leader|replica-held|only duva --recover can read")

// missing returns the keys that the cluster does not serve, and that an operator who follows its findings does not get.
func (r *rollback) missing() []string {
	served := r.attempt(r.servers, r.keys, ":1", "EXISTS")
	keys := slices.DeleteFunc(slices.Clone(r.keys), func(key string) bool { return slices.Contains(served, key) })
	recovers := false
	for _, s := range r.servers {
		if len(keys) == 0 || !s.up {
			continue
		}
		findings := r.findings(s)
		recovers = recovers || callsForRecovery.MatchString(findings)
		if !strings.Contains(findings, "replica-set-aside") {
			continue
		}
		for _, name := range s.asideFiles(".rdb") {
			file, _ := s.disk.Durable().Bytes(name)
			keys = r.without(keys, file)
		}
	}
	for _, s := range r.servers {
		if len(keys) > 0 && recovers {
			r.sometimes("rollback: --recover is needed")
			keys = r.without(keys, r.recoverFrom(s))
		}
	}
	return keys
}

func (w *World) findings(s *server) (text string) {
	ended := false
	w.send(s, func(reply string) { text, ended = reply, true }, "HEALTH", "FINDINGS")
	w.RunUntil(func() bool { return ended }, answerWithin)
	return text
}

// recoverFrom returns the file that --recover writes from the disk of one server, or nil.
func (r *rollback) recoverFrom(s *server) []byte {
	dir, image := r.t.TempDir(), s.disk.Seen()
	defer os.RemoveAll(dir)
	for _, name := range image.Names() {
		path := filepath.Join(dir, s.name, name)
		content, _ := image.Bytes(name)
		require.NoError(r.t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(r.t, os.WriteFile(path, content, 0o600))
	}
	flags := []string{"--recover", filepath.Join(dir, "all.rdb"), "--from", filepath.Join(dir, s.name)}
	cfg, err := config.Load(flags, nil, nil)
	require.NoError(r.t, err)
	if _, err := cluster.Recover(cfg, s.member.Node.BareUsers(), io.Discard, io.Discard); err != nil {
		r.Tracef("--recover from %s: %v", s.name, err)
		return nil
	}
	file, err := os.ReadFile(cfg.Recovery.Out)
	require.NoError(r.t, err)
	return file
}

// check gives the cluster time to destroy the keys, and then looks for them.
func (r *rollback) check() {
	r.pass(calmTime)
	keys := r.missing()
	for tries := 0; len(keys) > 0 && tries < 5 && !r.Failed(); tries++ { // a finding may take some seconds
		r.pass(calmTime)
		keys = r.missing()
	}
	if len(keys) > 0 {
		for _, s := range r.servers {
			for _, g := range s.member.Audit().Groups {
				r.Tracef("%s group %d: %+v", s.name, g.Group, g.View)
			}
		}
		r.Failf("cluster:I21: these acknowledged writes are neither served nor reported: %v", keys)
	}
}

// change lets the history of the cluster go on in some way, at one of the given servers.
func (r *rollback) change(among []*server) {
	s, ignore := among[r.Rand.IntN(len(among))], func(string) {}
	switch r.Rand.IntN(8) {
	case 0, 1:
		r.order(s, ignore, "FAILOVER")
	case 2:
		s.crash(r.OneIn(2))
		r.pass(r.upTo(time.Second))
		s.start()
	case 3:
		r.order(s, ignore, "SPLIT", "SLOT", strconv.Itoa(r.Rand.IntN(cache.MaxShards)), "FORCE")
	case 4:
		r.order(s, ignore, "FACTOR", strconv.Itoa(1+r.Rand.IntN(4)))
	case 5:
		r.send(s, ignore, "ACL", "SETUSER", "u"+strconv.Itoa(r.writes))
	case 6:
		if !r.forked {
			r.grow()
		}
	}
	r.pass(r.upTo(time.Second))
	r.write(among, []int{1, 4, 25}[r.Rand.IntN(3)])
}

func (r *rollback) run() {
	for _, s := range r.servers {
		s.start()
	}
	r.until(restWithin, r.unsettled)
	order, n := r.Rand.Perm(len(r.servers)), len(r.servers)/2+1
	if r.OneIn(3) {
		n = 1 + r.Rand.IntN(len(r.servers))
	}
	r.write(r.servers, 5)
	for _, i := range order[:n] {
		r.images[r.servers[i]] = r.servers[i].disk.Durable()
		if r.OneIn(4) {
			r.change(r.servers)
		}
	}
	for range 1 + r.Rand.IntN(3) {
		r.change(r.servers)
	}
	for why := "it has just changed"; why != "" && !r.Failed(); why = r.unsettled() + r.uneven() {
		r.settle()
		r.pass(commitStored)
	}
	if r.Failed() {
		return
	}

	restored, survivors := r.restoreAll()
	r.keepAway(survivors)
	for _, s := range restored {
		r.After(r.upTo(300*time.Millisecond), s.start)
	}
	r.pass(time.Second)
	if r.write(restored, 3) {
		r.sometimes("rollback: the restored nodes serve")
		for _, s := range survivors {
			if r.OneIn(3) {
				r.order(restored[0], func(string) {}, "FORGET", s.id())
				r.pass(time.Second)
			}
		}
		for range r.Rand.IntN(4) {
			r.change(restored)
		}
	}
	r.bringBack(survivors)
	r.check()
}

// keepAway stops the survivors, or cuts them off, or does nothing.
func (r *rollback) keepAway(survivors []*server) {
	how := r.Rand.IntN(6)
	for _, s := range survivors {
		switch {
		case how > 2:
			s.crash(r.OneIn(2))
		case how > 0:
			r.isolate(s)
		}
	}
}

// bringBack lets the survivors return. Some then have no room for a while, or crash again.
func (r *rollback) bringBack(survivors []*server) {
	r.net.heal()
	for _, s := range survivors {
		s.start()
		switch r.Rand.IntN(4) {
		case 0:
			s.full = true
			r.After(r.upTo(3*time.Second), func() { s.full = false })
		case 1:
			r.After(r.upTo(25*time.Millisecond<<r.Rand.IntN(6)), func() {
				s.crash(r.OneIn(2))
				s.startLater()
			})
		}
	}
}

// drawRollbackPlan draws a cluster with one of the given numbers of replicas.
func drawRollbackPlan(bare *nodetest.World, factors ...int) Plan {
	one := func(of ...int) int { return of[bare.Rand.IntN(len(of))] }
	p := Plan{Servers: one(3, 3, 3, 4, 5), Shards: one(1, 1, 3), Factor: one(factors...),
		SyncMax: time.Millisecond, Segment: int64(one(16, 64)) << 10, Snapshot: int64(one(256, 1024, 16<<20))}
	p.Replicated = p.Shards == 1 && bare.OneIn(2)
	return p
}

func TestSimulatedRestoredDisksDestroyNoWrite(t *testing.T) { // cluster:I21
	var all tally
	t.Run("seeds", func(t *testing.T) {
		nodetest.Run(t, nodetest.Options{Bare: true, Usual: 100, Part: 5}, func(t *testing.T, bare *nodetest.World) {
			w := newWorld(bare, drawRollbackPlan(bare, 2, 3, 3, 3, 5))
			newRollback(t, w).run()
			all.add(w.labels)
		})
	})
	t.Log(all.String())
}

// runSurvivor sets two of three disks back by some writes, while the third server is down. f begins when the two serve.
func runSurvivor(t *testing.T, snapshot int64, writes int, f func(t *testing.T, r *rollback, survivor *server)) {
	plan := threeReplicated
	if snapshot != 0 {
		plan = shortLogs()
		plan.Snapshot = snapshot
	}
	runQuiet(t, plan, func(t *testing.T, w *World) {
		r, survivor := newRollback(t, w), w.leaderOf(0)
		r.write(w.servers, 1)
		w.pass(commitStored)
		for _, s := range w.servers {
			if s != survivor {
				r.images[s] = s.disk.Durable()
			}
		}
		require.Equal(t, "+OK", w.talk(survivor).say("ACL SETUSER latecomer"))
		w.pass(commitStored)
		r.write([]*server{survivor}, writes)
		w.Await("the survivor's disk, which a majority of followers can overtake", time.Second, func() bool {
			view := survivor.report(1).View
			return view.Durable == view.Last
		})
		if writes == 1 {
			w.pass(commitStored)
		}
		restored, _ := r.restoreAll()
		survivor.crash(true)
		for _, s := range restored {
			s.start()
		}
		w.pass(time.Second)
		require.True(t, r.write(restored, 1))
		require.Len(t, r.keys, writes+2)
		f(t, r, survivor)
	})
}

func (r *rollback) others(s *server) []*server {
	return slices.DeleteFunc(slices.Clone(r.servers), func(other *server) bool { return other == s })
}

func TestScenarioASurvivorSetsItsWritesAside(t *testing.T) { // cluster:I21
	simtest.Slow(t)
	forget := func(r *rollback, s *server) {
		require.Equal(r.t, "+OK", r.talk(r.others(s)[0]).do("CLUSTER", "FORGET", s.id()))
		r.pass(calmTime)
	}
	for name, tt := range map[string]struct {
		snapshot  int64
		writes    int
		meanwhile func(r *rollback, survivor *server)
	}{
		"at once":             {0, 20, func(*rollback, *server) {}},
		"a single write":      {0, 1, func(*rollback, *server) {}},
		"below its snapshots": {256, 40, func(*rollback, *server) {}},
		"under a snapshot":    {256, 5, func(r *rollback, s *server) { r.write(r.others(s), 60) }},
		"after its removal":   {0, 20, forget},
		"after a split": {0, 20, func(r *rollback, s *server) {
			forget(r, s)
			require.Equal(r.t, "+OK", r.talk(r.others(s)[0]).say("CLUSTER SPLIT FORCE"))
			r.pass(calmTime)
			require.False(r.t, r.others(s)[0].member.Audit().Topology.Has(0))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			runSurvivor(t, tt.snapshot, tt.writes, func(t *testing.T, r *rollback, survivor *server) {
				tt.meanwhile(r, survivor)
				survivor.start()
				r.check()
				assert.Zero(t, r.labels["rollback: --recover is needed"])
				require.Len(t, survivor.asideFiles(".rdb"), 1)
				require.Len(t, survivor.asideFiles(".json"), 1)
				texts, _ := survivor.disk.Durable().Bytes(survivor.asideFiles(".json")[0])
				assert.Contains(t, string(texts), "latecomer")
			})
		})
	}
}

func TestScenarioASurvivorWithoutRoomWaitsForTheOperator(t *testing.T) { // cluster:I21
	simtest.Slow(t)
	runSurvivor(t, 0, 20, func(t *testing.T, r *rollback, survivor *server) {
		survivor.disk.Faults.Capacity = 32 << 20
		survivor.start()
		r.check()
		assert.Contains(t, r.findings(survivor), "replica-held")
		assert.Empty(t, survivor.asideFiles(""))

		survivor.disk.Faults.Capacity = 0
		r.settle()
		survivor.crash(true)
		survivor.start()
		r.check()
		assert.NotContains(t, r.findings(survivor), "replica-held")

		for _, name := range survivor.asideFiles("") {
			require.NoError(t, survivor.disk.Remove(name))
		}
		r.pass(3 * time.Second)
		assert.NotContains(t, r.findings(survivor), "replica-set-aside")
	})
}

// shortLogs returns the plan of a cluster whose snapshots soon replace its entries.
func shortLogs() Plan {
	plan := threeReplicated
	plan.SyncMax, plan.Segment, plan.Snapshot, plan.LogBytes = time.Millisecond, 16<<10, 256, 128<<10
	return plan
}

// leaveBehind stops a server, and returns it when the others have elected new leaders and deleted its entries.
func (w *World) leaveBehind(t *testing.T) *server {
	r, laggard := newRollback(t, w), w.servers[0]
	r.write(w.servers, 5)
	w.pass(commitStored)
	laggard.crash(false)
	r.moveOn(laggard)
	return laggard
}

// moveOn lets the cluster continue without a server.
func (r *rollback) moveOn(absent *server) {
	t, w, others := r.t, r.World, r.others(absent)
	// In each round, snapshots replace the entries of all earlier terms. After the last restart, only the stored
	// history therefore has the term of the absent server.
	for range 3 {
		for _, s := range others {
			s.crash(true)
			s.start()
		}
		w.pass(time.Second)
		require.True(t, r.write(others, 1))
		first := w.leader(1).report(1).View.Last
		lacksSnapshot := func(s *server) bool { return s.report(1).View.Floor < first }
		for i := 0; i < 100 && slices.ContainsFunc(others, lacksSnapshot); i++ {
			require.True(t, r.write(others, 10))
			w.pass(100 * time.Millisecond)
		}
		require.False(t, slices.ContainsFunc(others, lacksSnapshot))
	}
}

func TestScenarioAStoredHistoryProvesALoss(t *testing.T) { // cluster:I21
	simtest.Slow(t)
	runSurvivor(t, 256, 5, func(t *testing.T, r *rollback, survivor *server) {
		r.moveOn(survivor)
		survivor.start()
		r.check()
		assert.Len(t, survivor.asideFiles(".rdb"), 1)
	})
}

func TestScenarioALaggingNodeSetsNothingAside(t *testing.T) { // cluster:I21
	simtest.Slow(t)
	runQuiet(t, shortLogs(), func(t *testing.T, w *World) {
		laggard := w.leaveBehind(t)
		laggard.start()
		w.settle()
		assert.Empty(t, laggard.asideFiles(""))
	})
}

func TestScenarioARetiredMachineStaysOut(t *testing.T) { // cluster:I22
	for _, retiredFirst := range []bool{true, false} {
		t.Run(fmt.Sprint("first=", retiredFirst), func(t *testing.T) {
			runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
				s := w.servers[0]
				s.crash(false)
				retired := w.copyOf(s)
				retired.client, retired.peer = s.client, s.peer
				s.relocate()
				s.start()
				w.settle()

				for _, each := range w.servers {
					each.crash(true)
				}
				for _, each := range w.servers {
					if each != s || !retiredFirst {
						each.start()
					}
				}
				w.pass(time.Second)
				for _, why := range []string{"has left behind", "delete the file", "delete the file"} {
					retired.start()
					w.pass(time.Second)
					require.ErrorContains(t, retired.dying, why)
				}
				s.start()
				w.settle()
			})
		})
	}
}

// moveAndCrash moves the first server, and kills all as soon as the others show its new address. So they have the entry
// in their logs, but have not stored its commit. It returns the old machine, which is down as well.
func (w *World) moveAndCrash(t *testing.T) (retired *server) {
	s := w.servers[0]
	id := s.member.Self().Node
	w.pass(commitStored)
	s.crash(false)
	retired = w.copyOf(s)
	retired.client, retired.peer, retired.flags = s.client, s.peer, nil
	w.pass(2 * time.Second)
	s.relocate()
	s.start()
	lags := func(other *server) bool { return other.member.Audit().Topology.Member(id).Client != s.client }
	w.RunUntil(func() bool { return !slices.ContainsFunc(w.servers[1:], lags) }, restWithin)
	require.False(t, slices.ContainsFunc(w.servers[1:], lags))
	for _, each := range w.servers {
		each.crash(false)
	}
	return retired
}

func TestScenarioARetiredMachineDoesNotUndoAFreshMove(t *testing.T) { // cluster:I22
	simtest.Slow(t)
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		retired := w.moveAndCrash(t)
		retired.start()
		w.pass(2 * time.Second)
		for _, member := range w.servers[1:] {
			member.start()
		}
		w.pass(5 * time.Second)
		retired.start()
		require.ErrorContains(t, retired.dying, "delete the file")
		w.servers[0].start()
		w.settle()
	})
}

// A single member cannot learn that the move is committed, so it admits the old machine at last.
func TestScenarioARetiredMachineThatHasVotedIsRefused(t *testing.T) { // cluster:I22
	simtest.Slow(t)
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		s, member := w.servers[0], w.servers[1]
		id, retired := s.member.Self().Node, w.moveAndCrash(t)
		retired.start()
		member.start()
		w.pass(clusterjoin.PauseTimeout - time.Second)
		require.NoError(t, retired.dying)
		w.pass(10 * time.Second)
		assert.ErrorContains(t, retired.dying, "this data directory is a copy")
		assert.Equal(t, s.client, member.member.Audit().Topology.Member(id).Client)
	})
}

func TestScenarioARetiredMachineDoesNotMarkItsSuccessor(t *testing.T) { // cluster:I22
	simtest.Slow(t)
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		retired, s := w.moveAndCrash(t), w.servers[0]
		retired.start()
		w.pass(time.Second)
		s.mayEnd = true
		s.start()
		w.pass(3 * time.Second)
		_, err := s.disk.Stat(datadir.Copied)
		require.ErrorIs(t, err, os.ErrNotExist)
		require.ErrorContains(t, s.dying, "only the cluster can tell")
		s.crash(false)
		s.mayEnd = false

		for _, member := range w.servers[1:] {
			member.start()
		}
		w.pass(5 * time.Second)
		s.start()
		w.settle()
	})
}

func TestScenarioADiskFromBeforeARestartIsToldToStartAgain(t *testing.T) {
	runQuiet(t, threeReplicated, func(t *testing.T, w *World) {
		s := w.servers[0]
		image := s.disk.Durable()
		s.crash(false)
		s.start()
		w.settle()
		s.restore(image)
		s.start()
		w.RunUntil(func() bool { return s.dying != nil }, restWithin)
		require.ErrorContains(t, s.dying, "was set back")
		require.ErrorContains(t, s.dying, "further starts: 1")
		lives := s.lives
		w.pass(2 * time.Second) // the supervisor starts it again
		w.settle()
		assert.Equal(t, lives+1, s.lives)
	})
}

// The survivor learns that its replica of the meta group is gone, and restarts without any topology. As a
// learner of the shard, it sends no message to which anybody could answer.
func TestScenarioAForgottenSurvivorReportsTheKeysOfAShardThatHasSplit(t *testing.T) { // cluster:I21
	plan := threeReplicated
	plan.Servers, plan.Factor = 4, 4
	runQuiet(t, plan, func(t *testing.T, w *World) {
		r, ignore := newRollback(t, w), func(string) {}
		w.pass(calmTime)
		leader := w.leaderOf(0)
		for _, s := range w.servers {
			if s.report(1).View.Role != raft.Learner {
				r.images[s] = s.disk.Durable()
			}
		}
		require.True(t, r.write(w.servers, 20))
		w.pass(commitStored)
		restored, survivors := r.restoreAll()
		r.isolate(survivors[0])
		for _, s := range restored {
			s.start()
		}
		w.pass(time.Second)
		r.order(leader, ignore, "FORGET", survivors[0].id())
		w.pass(time.Second)
		r.order(leader, ignore, "SPLIT", "SLOT", "0", "FORCE")
		w.pass(calmTime)
		r.net.heal()
		dropped := func() bool { return survivors[0].report(0).View.Self == 0 }
		require.True(t, w.RunUntil(dropped, restWithin))
		w.pass(20 * time.Millisecond) // for the disk
		survivors[0].crash(false)
		survivors[0].start()
		r.check()
		assert.NotEmpty(t, survivors[0].asideFiles(".rdb"))
	})
}

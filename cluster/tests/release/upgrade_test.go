//go:build processes

package release

import (
	"fmt"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster"
	"duva/cluster/level"
	"duva/cluster/tests/porttest"
	"duva/cluster/tests/releasetest"
	"duva/resp"
	"duva/resp/proctest"
)

// upgraded returns the releases from which the tests upgrade node by node: those from level.Floor on, or with -short
// only the last. TestFilesOfTheReleaseOpenWhole covers the others.
func upgraded() []release {
	if testing.Short() {
		return []release{lastPublished}
	}
	return slices.DeleteFunc(slices.Clone(published), func(r release) bool { return r.level < level.Floor })
}

// TestProcessesUpgradeNodeByNode upgrades a cluster, rolls it back, upgrades it again, raises its level and stores the
// new types, while clients write. No acknowledged write may be lost or applied twice.
func TestProcessesUpgradeNodeByNode(t *testing.T) {
	modes := []mode{withHome}
	if !testing.Short() {
		modes = append(modes, sharded, inMemory, replicated, afterSplit)
	}
	for _, r := range upgraded() {
		t.Run(r.version, func(t *testing.T) {
			old := releasetest.Program(t, r.commit)
			r.inModes(t, modes, func(t *testing.T, m mode) {
				upgrade(t, r, old, m)
			})
		})
	}
}

// A cluster on the last release may still be below the floor. Its nodes would wait for a day before each level, so a
// single upgraded node must raise it.
func TestProcessesReachTheFloorWithOneUpgradedNode(t *testing.T) {
	f := stored{releases[0], sharded}
	dir, want := f.unpack(t)
	all := newServers(t, dir, f.servers)
	f.start(all, releasetest.Program(t, releasetest.Last))
	all[0].stop(syscall.SIGTERM) // it hands over the meta group
	assert.Contains(t, all[0].check(f.flags(all)...), "the cluster is at feature level 3")
	all[0].start(porttest.Program(t), f.flags(all)...)
	awaitReady(all...)
	for _, s := range all {
		s.awaitText(clusterInfo, "cluster_level:"+strconv.Itoa(level.Floor))
		require.Equal(t, want, f.contents(s, f.release, rounds))
	}
}

// upgrade begins with old, the program of a release.
func upgrade(t *testing.T, from release, old string, m mode) {
	all, present := newServers(t, t.TempDir(), m.servers), porttest.Program(t)
	m.start(all, old)
	m.fillFirst(from, all)
	u := &upgrading{t: t, mode: m, from: from, all: all, rounds: rounds[:1]}
	u.want = u.contents(all[0])
	if m.splits {
		split(all, 3)
	}
	u.writers = startWriters(all)
	defer u.writers.stop()
	u.writers.progress(t)

	u.replace(present, all[0])
	if m.splits {
		split(all, 4) // both releases take part
	}
	u.requireRefusals(all[0])
	switch {
	case from != lastPublished: // rolling back to an earlier release takes extra steps
		u.replace(present, all[1:]...)
	case testing.Short():
		u.replace(old, all[0])
		u.replace(present, all...)
	default:
		u.replace(present, all[1:]...)
		u.fillSecond()
		u.replace(old, all...)
		u.replace(present, all...)
	}
	u.requireRefusals(all...)
	u.raiseLevel()
	u.storeNewTypes()
	u.requireNewTypes(all...)

	leader := u.leaderOf("{" + rounds[0] + "}:raw")
	leader.stop(syscall.SIGKILL) // the copies on the other two must be complete
	u.writers.progress(t)
	u.writers.stop()
	rest := slices.DeleteFunc(slices.Clone(all), func(s *server) bool { return s == leader })
	u.requireContents(rest[0])
	u.requireNewTypes(rest...)
	u.writers.check(rest[0])

	if m.name != inMemory.name {
		rest[0].rewriteLog() // this node loads the new types from a snapshot, and the others from their logs
		for _, s := range rest {
			s.stop(syscall.SIGKILL)
		}
		for _, s := range all {
			s.start(present, u.settings()...)
		}
		awaitReady(all...)
		u.requireContents(leader)
		u.requireNewTypes(all...)
		u.writers.check(leader)
	}
}

// upgrading is a cluster that a release has created, and what it must contain.
type upgrading struct {
	t       *testing.T
	mode    mode
	from    release
	all     []*server
	writers *writers

	rounds []string // whose values the cluster has
	want   []string // the lines for those values
}

func (u *upgrading) contents(s *server) []string { return u.mode.contents(s, u.from, u.rounds) }

func (u *upgrading) requireContents(s *server) { require.Equal(u.t, u.want, u.contents(s), s.dir) }

// settings returns the settings for a restart. A node finds its cluster and its mode on its disk, if it has one.
func (u *upgrading) settings() []string {
	if u.mode.name == inMemory.name {
		return u.mode.flags(u.all)
	}
	return append(u.mode.compression(), shortDelay...)
}

// replace restarts some nodes with a program, one after the other.
func (u *upgrading) replace(program string, nodes ...*server) {
	for _, s := range nodes {
		s.stop(syscall.SIGTERM)
		u.writers.progress(u.t)
		s.start(program, u.settings()...)
		awaitReady(u.all...)
		u.writers.progress(u.t)
		u.requireContents(s)
	}
}

// fillSecond makes the upgraded nodes write entries and snapshots, which the release must read after a rollback.
func (u *upgrading) fillSecond() {
	if u.mode.name != inMemory.name {
		for _, s := range u.all {
			s.rewriteLog()
		}
	}
	u.all[0].fill(u.from, rounds[1], u.mode.databases...)
	u.rounds = rounds
	u.want = u.contents(u.all[0])
}

func (u *upgrading) raiseLevel() {
	s := u.all[1]
	c := s.client()
	defer c.Close()
	for next := u.from.level + 1; next <= cluster.Level; next++ { // a cluster rises by one level at a time
		number := strconv.Itoa(next)
		s.await(func() error {
			_, err := c.Do("CLUSTER", "LEVEL", number)
			return err
		})
		for _, s := range u.all {
			s.awaitText(clusterInfo, "cluster_level:"+number)
		}
		u.writers.progress(u.t)
	}
}

// newTypes returns the types that the release doesn't have.
func (u *upgrading) newTypes() []addition {
	return slices.DeleteFunc(slices.Clone(newTypes), func(a addition) bool { return a.level <= u.from.level })
}

// requireRefusals checks that upgraded nodes refuse all writes of the new types, and give the level as the reason.
func (u *upgrading) requireRefusals(nodes ...*server) {
	for _, s := range nodes {
		c := proctest.Connect(u.t, "tcp", s.address())
		for _, a := range u.newTypes() {
			for _, args := range inRound(rounds[0], a.writes) {
				_, err := c.Do(args...)
				require.EqualError(u.t, err, fmt.Sprintf("ERR %s needs level %d, the cluster has %d", args[0], a.level, u.from.level))
			}
		}
	}
}

// storeNewTypes writes the new types through each node in turn.
func (u *upgrading) storeNewTypes() {
	for i, a := range u.newTypes() {
		s := u.all[i%len(u.all)]
		c := s.client()
		for _, args := range inRound(rounds[0], a.writes) {
			s.must(c, args...)
		}
		c.Close()
	}
}

// requireNewTypes checks that some nodes give the replies that are recorded in the files of the newest release.
func (u *upgrading) requireNewTypes(nodes ...*server) {
	_, recorded := stored{releases[len(releases)-1], withDump}.unpack(u.t)
	for _, s := range nodes {
		var lines []string
		s.await(func() error { // leaders may change meanwhile
			r := reading{ClusterClient: s.client()}
			defer r.Close()
			lines = nil
			for _, a := range u.newTypes() {
				for _, question := range inRound(rounds[0], a.questions) {
					lines = append(lines, r.answer(question))
				}
			}
			return r.err
		})
		require.Subset(u.t, recorded, lines, s.dir)
	}
}

// leaderOf returns the node that clients take for the master of a key.
func (u *upgrading) leaderOf(key string) *server {
	ask := func(args ...string) resp.Value {
		v, err := proctest.Ask(u.all[0].address(), args...)
		require.NoError(u.t, err, args)
		return v
	}
	var port string
	if slices.Contains(u.mode.settings, "--replicated") {
		port = string(ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").List[1].Text)
	} else {
		slot := ask("CLUSTER", "KEYSLOT", key).Int
		for _, slots := range ask("CLUSTER", "SLOTS").List {
			if first, last, leader := slots.List[0].Int, slots.List[1].Int, slots.List[2]; first <= slot && slot <= last {
				port = strconv.FormatInt(leader.List[1].Int, 10)
			}
		}
	}
	i := slices.IndexFunc(u.all, func(s *server) bool { return strconv.Itoa(s.port) == port })
	require.NotEqual(u.t, -1, i, "no node leads the shard of %s", key)
	return u.all[i]
}

//go:build processes

package release

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster"
	"duva/cluster/level"
	"duva/cluster/tests/porttest"
	"duva/cluster/tests/releasetest"
	"duva/resp/proctest"
)

// upgraded returns the releases from which the tests upgrade node by node: those from level.Floor on, or with -short
// only the last. TestFilesOfTheReleaseOpenWhole covers the others.
func upgraded() []release {
	if testing.Short() {
		return releases[len(releases)-1:]
	}
	return slices.DeleteFunc(slices.Clone(releases), func(r release) bool { return r.level < level.Floor })
}

// TestProcessesUpgradeNodeByNode replaces the program of one node after the other, and then raises the level of the cluster, while
// clients write. No acknowledged write may be lost or applied twice.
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
	all := newServers(t, t.TempDir(), m.servers)
	m.start(all, old)
	m.fillFirst(from, all)
	contents := func(s *server) []string { return m.contents(s, from, rounds[:1]) }
	want := contents(all[0])
	if m.splits {
		split(all, 3)
	}
	settings := append(m.compression(), shortDelay...) // a node finds its cluster and its mode on its disk
	if m.name == inMemory.name {
		settings = m.flags(all)
	}

	var ended atomic.Bool
	var running sync.WaitGroup
	stop := func() {
		ended.Store(true)
		running.Wait()
	}
	defer stop()
	writers := make([]writer, 6)
	for i := range writers {
		running.Go(func() { writers[i].run(i, all, &ended) })
	}
	progress := func() {
		for i := range writers {
			goal := writers[i].count.Load() + 2*lists
			proctest.Await(t, func() error {
				if writers[i].count.Load() < goal {
					return fmt.Errorf("client %d cannot write", i)
				}
				return nil
			})
		}
	}

	progress()
	for i, s := range all {
		s.stop(syscall.SIGTERM)
		progress()
		s.start(porttest.Program(t), settings...)
		awaitReady(all...)
		if m.splits && i == 0 {
			split(all, 4) // both releases take part
		}
		progress()
		require.Equal(t, want, contents(s), "with %d new nodes", i+1)
	}
	c := all[1].client()
	defer c.Close()
	for next := from.level + 1; next <= cluster.Level; next++ { // a cluster rises by one level at a time
		number := strconv.Itoa(next)
		all[1].await(func() error {
			_, err := c.Do("CLUSTER", "LEVEL", number)
			return err
		})
		all[1].awaitText(clusterInfo, "cluster_level:"+number)
		progress()
	}
	all[0].stop(syscall.SIGKILL) // the copies on the other two must be complete
	progress()
	stop()
	require.Equal(t, want, contents(all[1]))
	for i := range writers {
		writers[i].check(i, all[1])
	}
}

// lists is the number of lists of each writer.
const lists = 16

// writer appends 0, 1, 2 and so on to its lists in turn. It sends no number twice.
type writer struct {
	count        atomic.Int64 // of acknowledged writes
	acknowledged []bool       // by number
}

func listOf(writer, number int) string { return fmt.Sprintf("w%d:%d", writer, number%lists) }

func (w *writer) run(id int, all []*server, ended *atomic.Bool) {
	c := all[id%len(all)].client()
	defer c.Close()
	for n := 0; !ended.Load(); n++ {
		_, err := c.Do("RPUSH", listOf(id, n), strconv.Itoa(n))
		w.acknowledged = append(w.acknowledged, err == nil)
		if err == nil {
			w.count.Add(1)
		} else {
			c.Home = all[n%len(all)].address()
		}
		<-time.After(4 * time.Millisecond)
	}
}

// check compares the lists with the replies. A write without an acknowledgement may be missing, but not there twice.
func (w *writer) check(id int, s *server) {
	c := s.client()
	defer c.Close()
	for list := range lists {
		var want, found []int
		for n := list; n < len(w.acknowledged); n += lists {
			if w.acknowledged[n] {
				want = append(want, n)
			}
		}
		s.await(func() error {
			v, err := c.Do("LRANGE", listOf(id, list), "0", "-1")
			for _, element := range v.List {
				n, _ := strconv.Atoi(string(element.Text))
				found = append(found, n)
			}
			return err
		})
		assert.Len(s.t, slices.Compact(slices.Sorted(slices.Values(found))), len(found), "%s has a number twice", listOf(id, list))
		assert.Equal(s.t, want, slices.DeleteFunc(found, func(n int) bool { return !w.acknowledged[n] }), listOf(id, list))
	}
}

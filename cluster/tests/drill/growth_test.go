//go:build processes

package drill

import (
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// cacheSettings are those that the README gives a cache, and the list that lets it grow.
var cacheSettings = []setting{{"maxmemory-policy", "allkeys-lhd"}, {"compression", "yes"}, {"spread-keys", "page:*"}}

// The cluster follows .docs/grow.md from three replicated nodes to six sharded ones, and then loses the home's leader.
func TestProcessesGrowACacheBesideAnUnchangedApplication(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes minutes")
	}
	duva := underTest(t)
	duva.earlier, duva.settings = "", append(cacheSettings, duva.settings...)
	result := &tally{subject: duva.name}
	defer func() { t.Log("\n" + table([]*tally{result})) }()
	a := newApplication(newSite(t, mode{name: "growth", nodes: 3, logged: true}, duva, result), installLibraries(t))
	a.wrapsPages = true // otherwise each page waits for the commit of the one before it, which is in another shard
	a.begin()

	var before, after int
	a.phase("full cache", func() { before = a.fillCache() })
	a.phase("split", a.split)
	a.phase("growth", a.grow)
	a.phase("larger cache", func() { a.fillCache() })
	a.phase("kill", a.kill)
	for end := time.Now().Add(*duration); time.Now().Before(end); {
		a.phase("full cache", a.keepFull)
		a.phase("backlog", a.backlog)
		a.phase("pause", a.pause)
		a.phase("kill", a.kill)
	}
	a.phase("full cache again", func() { after = a.fillCache() })
	a.inspect()

	t.Logf("three nodes hold %d pages, and six hold %d", before, after)
	assert.GreaterOrEqual(t, float64(after), 1.6*float64(before))
	assert.Empty(t, result.worseThan())
}

// fillCache runs the application until the number of cached pages has ceased to grow, and returns that number.
func (a *application) fillCache() (pages int) {
	for {
		a.run(2 * cycle)
		a.storeBatch()
		before := pages
		pages = len(a.do(a.at(0), "KEYS", "page:*").List)
		if pages <= before+before/100 {
			return pages
		}
	}
}

// storeBatch stores some pages through each node, as set_many of Django does.
func (a *application) storeBatch() {
	commands := [][]string{{"MULTI"}, {"MSET"}}
	for i := range 30 {
		key := "page:" + strconv.Itoa(i)
		commands[1] = append(commands[1], key, a.content(*pageBytes))
		commands = append(commands, []string{"EXPIRE", key, ttlSeconds})
	}
	for _, n := range a.healthy() {
		a.pipeline(n, append(commands, []string{"EXEC"})...)
	}
}

// split makes the cluster sharded. It must need no FORCE.
func (a *application) split() {
	a.bull.add(batch)
	require.Equal(a.t, "+OK", a.do(a.at(0), "CLUSTER", "SPLIT").String())
	a.runUntilSpread()
}

// grow doubles the number of nodes.
func (a *application) grow() {
	added := a.addNodes(len(a.nodes))
	a.launch(added...)
	a.runUntilSpread()
	for _, n := range added {
		a.setHealthy(n, true)
	}
}

// runUntilSpread runs the application until each node leads a shard, and no replica moves.
func (a *application) runUntilSpread() {
	spread := func() (err error) {
		for _, n := range a.nodes {
			err = errors.Join(err, a.ready(n))
			if leaders := n.info("cluster", "cluster_size"); leaders != strconv.Itoa(len(a.nodes)) {
				err = errors.Join(err, fmt.Errorf("%s knows %s leaders", n.address(), leaders))
			}
		}
		return err
	}
	for end := time.Now().Add(4 * *proctest.Patience); ; {
		a.run(cycle)
		a.storeBatch()
		err := spread()
		if err == nil {
			return
		}
		require.True(a.t, time.Now().Before(end), "the shards do not spread: %v", err)
	}
}

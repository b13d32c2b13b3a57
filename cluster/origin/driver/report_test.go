package driver

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/freshness"
	"duva/config"
)

// reasonList is a follower that lists why all keys have changed.
type reasonList struct {
	freshness.Follower
	all []freshness.Reason
}

func (l *reasonList) ChangedAll(why freshness.Reason, done func()) {
	l.all = append(l.all, why)
	done()
}

func (*echo) Horizon(*Origin) (uint64, error) { return 0, nil }

func TestEachInvalidationOfAllKeysHasItsReason(t *testing.T) {
	row := func(bytes int) changes.Change { return changes.Change{Values: [][]byte{make([]byte, bytes)}} }
	for want, cause := range map[freshness.Reason]func(*Origin, *changes.Commit){
		freshness.Schema:   func(_ *Origin, c *changes.Commit) { c.Version = 1 },
		freshness.Unkeyed:  func(_ *Origin, c *changes.Commit) { c.Add(changes.Change{}) },
		freshness.Overflow: func(_ *Origin, c *changes.Commit) { c.Add(row(17 << 20)) },
		freshness.Lookup:   func(_ *Origin, c *changes.Commit) { c.Add(row(1)) },
		freshness.Spelling: func(l *Origin, _ *changes.Commit) { l.InvalidateAll(freshness.Spelling) },
	} {
		l := &Origin{pool: new(pool), Settings: config.Origin{Depends: []config.Dependency{{Query: "SELECT"}}}}
		r := &reporter{origin: l, source: &echo{times: MaxResults + 1}}
		r.status.Version = 2
		var commit changes.Commit
		var queue changes.Queue
		var got reasonList
		cause(l, &commit)
		require.NoError(t, queue.Push(commit))
		require.NoError(t, r.report(&got, new(queue.Pop(nil)), false))
		assert.Equal(t, []freshness.Reason{want}, got.all)
	}
}

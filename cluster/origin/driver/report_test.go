package driver

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/changes"
	"duva/config"
)

// reasonList is a follower that lists why all keys have changed.
type reasonList struct {
	origin.Follower
	all []origin.Reason
}

func (l *reasonList) ChangedAll(why origin.Reason, done func()) {
	l.all = append(l.all, why)
	done()
}

func (*echo) Horizon(*Origin) (uint64, error) { return 0, nil }

func TestEachInvalidationOfAllKeysHasItsReason(t *testing.T) {
	row := func(bytes int) changes.Change { return changes.Change{Values: [][]byte{make([]byte, bytes)}} }
	for want, cause := range map[origin.Reason]func(*Origin, *changes.Commit){
		origin.ReasonSchema:   func(_ *Origin, c *changes.Commit) { c.Version = 1 },
		origin.ReasonUnkeyed:  func(_ *Origin, c *changes.Commit) { c.Add(changes.Change{}) },
		origin.ReasonOverflow: func(_ *Origin, c *changes.Commit) { c.Add(row(17 << 20)) },
		origin.ReasonLookup:   func(_ *Origin, c *changes.Commit) { c.Add(row(1)) },
		origin.ReasonSpelling: func(l *Origin, _ *changes.Commit) { l.InvalidateAll(origin.ReasonSpelling) },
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
		assert.Equal(t, []origin.Reason{want}, got.all)
	}
}

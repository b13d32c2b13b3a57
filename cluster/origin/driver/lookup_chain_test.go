package driver

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver/changes"
	"duva/config"
)

// noHorizon is a Source that fails with io.EOF when all keys are about to be reported.
type noHorizon struct{ echo }

func (*noHorizon) Horizon(*Origin) (uint64, error) { return 0, io.EOF }

func TestSyncFollowsEachLinkOrOutdatesAllKeys(t *testing.T) {
	const tree = "WITH Recursive r AS (TABLE t) TABLE r"
	for _, tt := range []struct {
		get, views     string
		cuts, barriers int
		all            bool
	}{
		{`SELECT t.a, "t".b, recursive_id FROM t`, "", 99, 2, false},
		{`SELECT 1 FROM t a, s.t b, "t" c`, "", 99, 4, false},
		{"SELECT 1 FROM v a JOIN v b USING (id)", "SELECT id FROM t", 99, 4, false},
		{tree, "", 9, 10, false},
		{tree, "", 99, recursiveLinks + 3, true},
		{"TABLE v", tree, 99, recursiveLinks + 3, true},
	} {
		l := &Origin{feed: &Feed{relaying: true}}
		l.Settings = config.Origin{Get: tt.get, Depends: []config.Dependency{{Table: "s.t", Query: "SELECT 1"}}}
		l.SetViews(tt.views)
		r := &reporter{origin: l, source: new(noHorizon), status: Status{Version: 1}}
		synced, all, barriers := false, false, 0
		l.Sync(func(err error) { synced = err == nil })
		for ; !synced; barriers++ {
			waiters := l.feed.takeWaiters(true)
			require.Len(t, waiters, 1)
			var batch changes.Batch
			if barriers < tt.cuts {
				batch.Changes = []changes.Change{{Values: [][]byte{nil}}}
			}
			all = r.report(nil, &batch, false) == io.EOF
			waiters[0].Done(nil)
		}
		assert.Equal(t, tt.barriers, barriers, "%+v", tt)
		assert.Equal(t, tt.all, all, "%+v", tt)
	}
}

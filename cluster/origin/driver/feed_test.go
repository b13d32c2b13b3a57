package driver

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/driver/keyvariants"
	"duva/config"
)

func TestOnlyTheLinesOfOneDatabaseShareAFeed(t *testing.T) {
	d := Driver(func(context.Context, string) (Dialer, error) { return nil, nil })
	var all []origin.Origin
	for _, url := range []string{"postgres://a", "postgres://b", "postgres://a"} {
		o, err := d.Open(config.Origin{URL: url, Table: "t", Follow: true}, all)
		require.NoError(t, err)
		t.Cleanup(o.Close)
		all = append(all, o)
	}
	assert.NotSame(t, all[0].(*Origin).feed, all[1].(*Origin).feed)
	assert.Same(t, all[0].(*Origin).feed, all[2].(*Origin).feed)
}

// idleSource is a Source whose log ends at the position 1.
type idleSource struct{ echo }

func (*idleSource) Guard() error                    { return nil }
func (*idleSource) Flushed() (uint64, error)        { return 1, nil }
func (*idleSource) Inspect(*Origin) (Status, error) { return Status{Version: 1}, nil }

func TestABarrierWaitsForADelayedDeletionOfAllKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, source, follower := &Origin{pool: new(pool)}, new(idleSource), new(reasonList)
		l.feed = &Feed{relaying: true, followers: map[*Origin]origin.Follower{l: follower}}
		r := &relay{feed: l.feed, source: source}
		r.reporters = []*reporter{{origin: l, source: source, status: Status{Version: 1}}}
		var deletions []int // before the end of each barrier
		for range 2 {
			require.NoError(t, r.queue.Push(changes.Commit{All: allOrigins, End: 1}))
			l.CatchUp(func(error) { deletions = append(deletions, len(follower.all)) })
			require.NoError(t, r.step())
		}
		outbound.Sleep(t.Context(), r.pause())
		require.NoError(t, r.step())
		assert.Equal(t, []int{1, 2}, deletions)
	})
}

func TestOtherColumnsAreOtherDependencies(t *testing.T) {
	l := new(Origin)
	set := func(column string) bool {
		return l.SetDepends(&autodepends.Result{Depends: []config.Dependency{{Table: "t", Columns: []string{column}}}})
	}
	assert.Equal(t, []bool{true, false, true}, []bool{set("a"), set("a"), set("b")})
}

func TestAChangeConcernsTheLoadedSpellingsOfItsKey(t *testing.T) {
	l, loaded, changed := &Origin{Settings: config.Origin{Pattern: "*"}}, []byte("aNn"), []byte("ann")
	l.SetSpelling(keyvariants.Rule{keyvariants.Caseless})
	l.NoteKey(origin.Key{Name: loaded, Stars: [][]byte{loaded}})
	assert.Equal(t, [][]byte{changed, loaded}, l.appendIrregular([][]byte{changed}))
}

func TestAnAddressStaysAstrayUntilAProbeSucceeds(t *testing.T) {
	p := new(prober)
	p.note(time.Time{}, errWrongServer)
	p.note(time.Time{}, io.EOF)
	assert.Equal(t, errWrongServer, p.checkServer())
	p.note(time.Time{}, nil)
	assert.NoError(t, p.checkServer())
}

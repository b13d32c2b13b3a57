package postgres

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/changes"
	"duva/config"
)

// quietPrimary is a database without commits, whose log ends at the position 100. It is also its own follower.
type quietPrimary struct {
	driver.Conn
	driver.Source
	origin.Follower
	running context.Context
}

func (p *quietPrimary) Follow(f *driver.Feed) error          { return f.Relay(p) }
func (*quietPrimary) Close() error                           { return nil }
func (*quietPrimary) Guard() error                           { return nil }
func (*quietPrimary) Began(done func())                      { done() }
func (*quietPrimary) Horizon(*driver.Origin) (uint64, error) { return 100, nil }

func (*quietPrimary) Inspect(*driver.Origin) (driver.Status, error) {
	return driver.Status{Version: 1}, nil
}

func (p *quietPrimary) Read() ([]changes.Commit, bool, error) {
	<-p.running.Done()
	return nil, false, io.EOF
}

func TestAStandbyLoadsOnlyAfterItsReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &quietPrimary{running: t.Context()}
		o, err := driver.Driver(func(context.Context, string) (driver.Dialer, error) {
			return func() (driver.Conn, error) { return p, nil }, nil
		}).Open(config.Origin{Pattern: "k", Get: "SELECT 1", Follow: true}, nil)
		require.NoError(t, err)
		defer o.Close()
		o.Follow(p)
		synctest.Wait()
		for replayed, want := range map[string]error{"99": errStandbyBehind, "100": nil} {
			c := scriptedConn(t, answers{"pg_last_wal_replay_lsn": replayed})
			c.standby = true
			var got []error
			load := &driver.Load{Origin: o.(*driver.Origin), Deadline: time.Now().Add(time.Second)}
			load.Done = func(_ origin.Found, err error) { got = append(got, err) }
			_, err := c.Load([]*driver.Load{load})
			require.NoError(t, err)
			assert.Equal(t, []error{want}, got)
		}
	})
}

func TestAStandbyOfAStrangerOrASuccessorIsExcluded(t *testing.T) {
	for standby, want := range map[lineage]bool{{"a", 1}: false, {"a", 2}: false, {"a", 3}: true, {"b", 2}: true} {
		assert.Equal(t, want, lineage{"a", 2}.excludes(standby), standby)
	}
}

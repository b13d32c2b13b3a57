package postgres

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/postgres/pgwire"
	"duva/config"
)

func TestNoticesAreTriedOnlyBehindAPooler(t *testing.T) {
	c := scriptedConn(t, answers{pgwire.TrialListen: refusedAnswer})
	assert.NoError(t, c.tryNotices())
	c.pooled = true
	assert.ErrorContains(t, c.tryNotices(), "permission denied")
}

func TestAnEmptyNoticeConcernsAllLinesUnlessItIsEnclosed(t *testing.T) {
	s := &noticeSource{origins: []*driver.Origin{{}}, patterns: []origin.Pattern{origin.NewPattern("k:*")}}
	outdates := func(channel, text string) bool {
		return s.appendNotice(nil, []byte("1234"+channel+"\x00"+text+"\x00"))[0].All.Has(0)
	}
	assert.False(t, outdates(originChannel, "(0badcafe"))
	assert.False(t, outdates(pgwire.Channel, ""))
	assert.False(t, outdates(originChannel, ")0badcafe"))
	assert.True(t, outdates(pgwire.Channel, ""))
}

func TestANoticeForDerivedDependenciesHasTheirVersion(t *testing.T) {
	l := &driver.Origin{Settings: config.Origin{Depends: []config.Dependency{{Table: autodepends.Auto}}}}
	l.SetDepends(&autodepends.Result{Depends: []config.Dependency{{Table: "t", Columns: []string{"id"}}}})
	var commit changes.Commit
	newWatchers([]*driver.Origin{l}, 3).add(&commit, fmt.Appendf(nil, `[%q, "7"]`, watchOf(l, l.Depends()[0]).Name()))
	assert.Len(t, commit.Changes, 1)
	assert.EqualValues(t, 3, commit.Version)
}

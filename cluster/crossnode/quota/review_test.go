package quota

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEntriesThatAReportIncludesDoNotCountTwice(t *testing.T) {
	const limit, each = 5 << 20, 1 << 20
	for name, tt := range map[string]struct {
		index       uint64
		used, reach int64
	}{
		"at the end of the next entry": {index: 1, used: 2 * each, reach: limit - 4*each},
		"ahead of the leader":          {index: 4, used: 4 * each, reach: limit - 4*each},
		"between two entries":          {index: 1, used: each, reach: limit - 3*each},
	} {
		var l Ledger
		l.Add(1, each)
		free := limit - tt.used
		g := l.Grant(&Report{Limit: limit, Free: free}, &Row{Index: tt.index, Quota: free})
		for index := uint64(2); index <= 4; index++ {
			l.Add(index, each)
			l.Review(&g)
		}
		room := Unlimited.Within(g, l.Grown(), false, false)
		assert.Equal(t, tt.reach, room.Reach, name)
		assert.LessOrEqual(t, room.Credit, int64(limit-4*each), name)
	}
}

func TestASmallWriteBeyondTheLimitLeavesNoRoom(t *testing.T) {
	var l Ledger
	l.Add(1, 0)
	g := l.Grant(&Report{Limit: 1 << 20, Free: 10}, &Row{Index: 1})
	l.Add(2, 3000)
	l.Review(&g)
	assert.Negative(t, Unlimited.Within(g, l.Grown(), false, false).Reach)
}

func TestNoKeyLeavesForAnEntryThatAnotherNodeHasAppliedFirst(t *testing.T) {
	var l Ledger
	l.Add(1, 0)
	g := l.Grant(&Report{Limit: 1 << 30, Free: 1 << 20}, &Row{Index: 2, Quota: 1 << 20})
	l.Add(2, 2<<20)
	l.Review(&g)
	assert.EqualValues(t, 1<<20, Unlimited.Within(g, l.Grown(), true, true).Credit)
}

package quota

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// reportAt returns a report in which shard i has applied the entries up to indexes[i].
func reportAt(indexes ...uint64) *Report {
	r := new(Report)
	for shard, index := range indexes {
		r.Rows = append(r.Rows, Row{Shard: shard, Index: index})
	}
	return r
}

func TestANodeIsBehindIfAnotherHasAppliedMoreOfASharedShard(t *testing.T) {
	assert.True(t, reportAt(9, 5).Behind(reportAt(1, 6)))
	assert.False(t, reportAt(9, 5).Behind(reportAt(9, 5)))
	assert.False(t, reportAt(9).Behind(reportAt(9, 6)), "a shard that only the other node holds")
	assert.False(t, reportAt(9, 5).Behind(reportAt(9)), "a shard that only this node holds")
	assert.False(t, reportAt(9, 0).Behind(reportAt(9, 6)), "a shard that was just loaded from a snapshot")
}

func TestANodeIsStalledAfterASecondOfLagWithoutProgress(t *testing.T) {
	var s Stall
	for _, tt := range []struct {
		name         string
		millis       int
		own          *Report
		behind, want bool
	}{
		{"start", 0, reportAt(1, 1), false, false},
		{"idle", 5000, reportAt(1, 1), false, false},
		{"just fallen behind", 9000, reportAt(1, 1), true, false},
		{"briefly behind", 9900, reportAt(1, 1), true, false},
		{"stalled", 10_100, reportAt(1, 1), true, true},
		{"progress in one shard", 10_200, reportAt(1, 2), true, false},
		{"stalled again", 11_300, reportAt(1, 2), true, true},
		{"the node that was ahead has left", 11_400, reportAt(1, 2), false, false},
	} {
		assert.Equal(t, tt.want, s.Note(tt.own, tt.behind, time.Duration(tt.millis)*time.Millisecond), tt.name)
	}
}

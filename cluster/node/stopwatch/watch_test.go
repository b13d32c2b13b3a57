package stopwatch

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestBucketsFollowEachOtherWithoutGaps(t *testing.T) {
	for b := range buckets {
		assert.Equal(t, b, bucketOf(endOf(b)-1))
		assert.Equal(t, min(b+1, buckets-1), bucketOf(endOf(b)))
	}
	assert.Equal(t, buckets-1, bucketOf(time.Hour))
}

func TestRequestsThatArriveTogetherShareTheirTimeAndItsCauses(t *testing.T) {
	var tally Tally
	var w Watch
	w.Start(time.Second)
	w.Blame(Disk, w.Lap(1010*time.Millisecond))
	w.Answer(98)
	w.Skip(w.Lap(9010 * time.Millisecond))
	w.Lap(9011 * time.Millisecond)
	w.Answer(1)
	w.Record(&tally, 1)
	w.Record(&tally, 1)
	first := tally.Totals()
	assert.Equal(t, [Causes]int64{Disk: 99 * 10_000, Other: 99 * 1000}, first.Micros)

	w.Start(time.Minute)
	w.Blame(Origin, w.Lap(2*time.Minute))
	w.Answer(1)
	w.Record(&tally, 2)
	all := tally.Totals()
	assert.InEpsilon(t, 11*time.Millisecond, all.Percentile(99), 0.125)
	assert.Greater(t, all.Percentile(100), 30*time.Second)
	shorter := maps.Collect(all.Doublings())
	assert.Len(t, shorter, 21)
	assert.Equal(t, []int64{0, 0, 99, 99}, []int64{shorter[1<<14], shorter[1<<23], shorter[1<<24], shorter[1<<34]})

	recent := all.Since(&first)
	assert.EqualValues(t, 1, recent.Requests)
	assert.Equal(t, [Causes]int64{Origin: 60e6}, recent.Micros)
	assert.Zero(t, new(Totals).Percentile(50))
}

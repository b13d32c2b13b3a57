package commit

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/crossnode/quota"
)

// pass lets time pass, and ends all timers.
func (r *replica) pass(d time.Duration) {
	timers := r.timers
	r.elapsed, r.timers = r.elapsed+d, nil
	for _, f := range timers {
		f()
	}
}

// newDistant returns a leader that has only had writes, and has learned how long the network and the disk take.
func newDistant(network, disk time.Duration) *replica {
	r := newReplica(1)
	for range probeEvery*len(r.inFlight.trips) + 2 {
		r.send("del k")
		r.send("del k")
		for len(r.proposals) > 0 {
			r.elapsed += network
			if len(r.confirms) > 0 {
				r.confirm(0, Fresh)
			}
			r.elapsed += disk
			r.commit()
		}
	}
	r.pass(0)
	return r
}

// trickle sends a command of a new client each millisecond. %d stands for its number.
func (r *replica) trickle(clients int, command string) (all []*client) {
	for i := range clients {
		all = append(all, r.send(fmt.Sprintf(command, i)))
		r.pass(ms)
	}
	return all
}

func TestEntriesFollowEachOtherOnlyWhereTheNetworkTakesMostOfTheTime(t *testing.T) {
	for _, tt := range []struct {
		network, disk    time.Duration
		entries, indexes int
	}{{3 * ms, ms, 4, 4}, {ms, 3 * ms, 1, 4}, {ms / 10, 0, 1, 2}, {16 * ms, 0, 2, 3}} {
		r := newDistant(tt.network, tt.disk)
		r.trickle(6, "incr k%d")
		assert.Len(t, r.proposals, tt.entries, "%+v", tt)
		r.trickle(6, "get k%d")
		assert.Len(t, r.confirms, tt.indexes, "%+v", tt)
	}
}

func TestUnevenConfirmationsAreNoSignOfDistance(t *testing.T) {
	for jitter, want := range map[time.Duration]time.Duration{ms / 10: ms, ms: 0} {
		var c inFlightTimes
		for i := range time.Duration(40) {
			c.confirmed(ms + i%4*jitter)
		}
		assert.Equal(t, want, c.trip)
	}
}

func TestAnySubsetOfFourEntriesMaySurviveAFailover(t *testing.T) {
	for survivors := range 1 << UnderWay {
		r := newDistant(4*ms, 0)
		r.Submits = true
		r.Lead(false)
		clients := r.trickle(UnderWay, "incr k%d")
		require.Len(t, r.proposals, UnderWay)
		submitted := r.proposals
		r.proposals = nil
		for i, data := range submitted {
			if survivors>>i&1 == 1 {
				r.apply(data)
			}
		}
		r.term++
		r.apply(nil)
		r.Retry()
		for r.Advance(); len(r.proposals) > 0; {
			r.commit()
		}
		for i, c := range clients {
			assert.Equal(t, []string{"1"}, c.replies(), "survivors %04b", survivors)
			assert.Equal(t, "1", r.get(fmt.Sprint("k", i)), "survivors %04b", survivors)
		}
	}
}

func TestLaterWritesWaitBehindATransactionThatWatchesKeys(t *testing.T) {
	r := newDistant(4*ms, 0)
	r.trickle(3, "incr k%d")
	c := r.request("incr k")
	c.Batch.Whole, c.watches = true, 1
	r.add(c)
	for left := 3; left > 0; left-- {
		r.trickle(2, "incr k%d")
		require.Len(t, r.proposals, left)
		require.True(t, r.Writing())
		r.commit()
	}
	r.commit()
	assert.Equal(t, []string{"1"}, c.replies())
}

func TestEntriesUnderWayHaveLimitsBesideTheirNumber(t *testing.T) {
	r := newDistant(4*ms, 0)
	r.most = 40
	r.trickle(6, "incr k%d")
	assert.Len(t, r.proposals, 2, "their bytes")

	r = newDistant(4*ms, 0)
	r.bound = 2
	r.trickle(6, "setrange k%d 200000 x")
	assert.Len(t, r.proposals, 1, "the bound of the next entry follows from the memory that this one leaves")

	r = newDistant(4*ms, 0)
	r.trickle(1, "incr k%d")
	r.Hook = &locks{}
	r.trickle(6, "incr k%d")
	assert.Len(t, r.proposals, 1, "a Hook")
}

func TestNoEntryJoinsOneWhoseGrowthIsUnknown(t *testing.T) {
	for command, want := range map[string]int{"incr first": UnderWay, "restore first 0 payload": 1} {
		l := &tightLog{replica: newDistant(4*ms, 0)}
		l.room = quota.Room{Credit: 1 << 30, Reach: 1 << 30, Limit: 1 << 30, Slack: SmallWrite}
		l.Log = l
		l.send(command)
		l.trickle(6, "incr k%d")
		assert.Len(t, l.proposals, want, command)
	}
}

package commit

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/commit/entry"
)

const hour = 3600_000

// writeAhead commits a write while the clock of the leader is an hour ahead.
func (r *replica) writeAhead(others ...*replica) {
	r.now += hour
	r.send("set any v")
	r.commit(others...)
	r.now -= hour
}

func TestARewindBringsNoExpiredKeyBack(t *testing.T) {
	leader, follower := newReplica(1), newReplica(2)
	leader.send("set minute v ex 60", "set day v ex 86400", "hset h kept v", "hsetex h ex 60 fields 1 gone v")
	leader.commit(follower)
	leader.writeAhead(follower)
	leader.send("set lock v px 1000")
	for len(leader.proposals) > 0 {
		leader.commit(follower)
	}
	for _, r := range []*replica{leader, follower} {
		assert.Equal(t, r.now, r.Time())
		c := r.request("exists minute", "ttl day", "hlen h", "pttl lock")
		r.executor.space.Run(c.Batch)
		assert.Equal(t, []string{"0", "86400", "1", "1000"}, c.replies())
	}
}

func TestALateRewindDeletesNothing(t *testing.T) {
	leader, former := newReplica(1), newReplica(2)
	leader.writeAhead(former)
	former.send("set k v")
	leader.send("set lock v px 1000")
	leader.commit(former)
	leader.commit(former)
	former.commit(leader)
	assert.Equal(t, "v", leader.get("lock"))
}

func TestWritesFailIfTheDiskHasNoRoomForTheRewind(t *testing.T) {
	r := newReplica(1)
	r.writeAhead()
	c := r.send("set k v")
	r.Ended(entry.ID(r.proposals[0]), DiskFull)
	r.Advance()
	require.Len(t, c.replies(), 1)
	assert.Contains(t, c.replies()[0], "MISCONF")
}

func TestALostEntryDoesNotMoveTheClock(t *testing.T) {
	r := newReplica(1)
	r.now += hour
	r.send("set k v")
	r.now -= hour
	r.Ended(entry.ID(r.proposals[0]), Elsewhere)
	assert.Equal(t, r.now, r.Time())
}

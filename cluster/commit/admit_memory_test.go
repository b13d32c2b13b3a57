package commit

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/commit/entry"
	"duva/cluster/crossnode/quota"
	"duva/cluster/level"
)

// tightLog is the Log of a replica whose free memory never changes. It notes what the Pipeline asks for.
type tightLog struct {
	*replica
	room    quota.Room
	evicted int64 // the most bytes that one entry was to evict
	wanted  int64 // the most bytes that other shards were to give way for
	full    bool  // an entry was to refuse the writes of scripts
}

// withCredit returns a replica with a string of 50 KB in the key page. It finds no key to evict.
func withCredit(credit int64) *tightLog {
	l := &tightLog{replica: newReplica(1)}
	l.room = quota.Room{Credit: credit, Reach: 1 << 30, Limit: 1 << 30, Slack: SmallWrite}
	l.send("setrange page 50000 x")
	l.commit()
	l.Log = l
	return l
}

func (*tightLog) Due() bool { return true }

func (l *tightLog) Prepare() {
	l.Terms = entry.Header{Level: level.Newest}
	l.Allow(l.room, l.room.Credit, func(bytes int64, _ int) *Request {
		l.evicted = max(l.evicted, bytes)
		return nil
	})
	l.wanted = max(l.wanted, l.Target-l.Ledger.Grown())
	l.full = l.full || l.Terms.Full
}

// request is replica.request for commands with several keys.
func (l *tightLog) request(commands ...string) *client {
	c := l.replica.request(commands...)
	for call := c.Batch.First; call != nil; call = call.Next {
		keys, _ := call.Cmd.CountKeys(call.Args)
		for i := 1; i < keys; i++ {
			call.Keys = append(call.Keys, l.executor.space.Layout().Key(call.Args[call.Cmd.KeyAt(call.Args, i)]))
		}
	}
	return c
}

// drain commits all entries, and returns their number.
func (l *tightLog) drain() (entries int) {
	for ; len(l.proposals) > 0; entries++ {
		l.commit()
	}
	return entries
}

func TestAnEstimateEvictsNothing(t *testing.T) {
	for _, command := range []string{"copy page other replace", "sinterstore s a b", "setbit bits 4000000 1"} {
		for _, whole := range []bool{false, true} {
			l := withCredit(600_000)
			c := l.request(slices.Repeat([]string{command}, 30)...)
			c.Batch.Whole = whole
			l.add(c)
			visit := l.send("incr visits")
			l.drain()
			assert.Len(t, c.replies(), 30, command)
			assert.Equal(t, []string{"1"}, visit.replies(), command)
			assert.Zero(t, l.evicted, command)
			assert.Less(t, l.wanted, int64(5000), command)
		}
	}
}

func TestManyCopiesShareAnEntry(t *testing.T) {
	l := withCredit(1 << 30)
	l.add(l.request(slices.Repeat([]string{"sinterstore s a b"}, 100)...))
	assert.Equal(t, 1, l.drain())
}

func TestACopyOfACopyInFlightCounts(t *testing.T) {
	l := withCredit(120_000)
	l.room.Reach = l.room.Credit
	c := l.add(l.request("copy page a", "copy a b", "copy b c", "copy c d"))
	l.commit()
	assert.Len(t, c.replies(), 3)
}

func TestASlowEntryRefusesNothingForAnEstimate(t *testing.T) {
	l := withCredit(600_000)
	l.elapsed = time.Second
	l.send("setbit bits 8000000 1")
	l.send("incr visits")
	l.span[0] = Entry{Index: l.Index() + 1, Data: l.proposals[0]}
	l.Begin(l.span[:])
	l.open(&l.span[0])
	l.elapsed += 2 * maxStuck
	l.Advance()
	assert.False(t, l.full)
}

func TestTheWaitOfAWriteThatHasLeftRefusesNoLaterOne(t *testing.T) {
	l := withCredit(0)
	l.elapsed = time.Second
	l.send("incr visits")
	l.ReturnWaiting() // as after a change of the leader
	l.Advance()
	l.elapsed += 2 * maxStuck
	later := l.send("incr visits")
	assert.False(t, l.full)
	l.room.Credit = SmallWrite
	l.Advance()
	l.drain()
	assert.Equal(t, []string{"1"}, later.replies())
}

func TestAfterAWaitInVainFurtherWritesAreRefusedAtOnce(t *testing.T) {
	l := withCredit(0)
	l.elapsed = time.Second
	l.send("incr visits")
	l.elapsed += 2 * maxStuck
	l.Advance()
	l.send("incr visits")
	assert.True(t, l.full)
	assert.Zero(t, l.Writes())
	assert.Empty(t, l.proposals)
}

func TestAWriteThatWaitsForTheNextEntryCountsOnce(t *testing.T) {
	l := withCredit(3 * EntryBytes)
	large := l.request("set large " + strings.Repeat("v", 2*EntryBytes))
	l.Add(&l.request("incr visits").Request)
	l.add(large)
	l.drain()
	assert.Equal(t, []string{"OK"}, large.replies())
	assert.Zero(t, l.evicted)
	assert.Less(t, l.wanted, l.room.Credit)
}

func TestBytesThatAReportMayHaveCountedEvictNothing(t *testing.T) {
	l := withCredit(3 << 20)
	l.send("set large " + strings.Repeat("v", 2<<20))
	l.room.Credit = 1 << 20 // another replica has applied the write
	l.drain()
	assert.Zero(t, l.evicted)
}

func TestTheOldReportOfASlowFollowerDoesNotStopEvictions(t *testing.T) {
	var ledger quota.Ledger
	ledger.Add(1, 0)
	g := ledger.Grant(&quota.Report{Limit: 1 << 30, Free: 1 << 20}, &quota.Row{Index: 1, Quota: 1 << 20})
	ledger.Add(2, 2<<20)
	ledger.Review(&g)

	l := withCredit(3 << 20)
	l.room = quota.Unlimited.Within(g, ledger.Grown(), true, true)
	l.send("set session ann")
	assert.InDelta(t, 1<<20, l.evicted, 1000)
}

func TestALeaderWantsNoRoomForWhatItHasDeleted(t *testing.T) {
	l := withCredit(3 << 20)
	l.send("del page")
	l.Ledger.Add(100, -50_000)
	assert.Zero(t, l.Wants())

	l = withCredit(3 << 20)
	l.send("set large " + strings.Repeat("v", 1<<20))
	assert.InDelta(t, 1<<20, l.Wants(), 1000)
}

func TestOnlyTheLeaderEvictsAnExcess(t *testing.T) {
	for leads, evicted := range map[bool]int64{true: 10 << 20, false: SmallWrite} {
		l := withCredit(-10 << 20)
		l.Submits = true
		l.Lead(leads)
		l.send("del page")
		assert.Equal(t, evicted, l.evicted)
	}
}

func TestEstimatesShareAnEntryWithinTheSlack(t *testing.T) {
	var pads []string
	for i := range 10 {
		pads = append(pads, fmt.Sprintf("setrange k%d 5000 x", i))
	}
	for reach, entries := range map[int64]int{1 << 30: 1, 1000: len(pads)} {
		l := withCredit(1000)
		l.room.Reach = reach
		l.send(pads...)
		assert.Equal(t, entries, l.drain(), "reach %d", reach)
	}
}

func TestASmallCacheEvictsLittleForWritesThatMayOnlyReplace(t *testing.T) {
	l := withCredit(0)
	l.send(slices.Repeat([]string{"set report " + strings.Repeat("v", 30_000)}, 35)...)
	assert.InDelta(t, 4*l.room.Slack, l.evicted, 30_000)
}

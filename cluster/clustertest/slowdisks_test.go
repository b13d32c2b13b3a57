package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/raft"
)

// slowDisks describes a period in which disks are slow.
type slowDisks struct {
	servers      int
	slow         int           // how many are affected, starting with the leader of the key that is written
	sync         time.Duration // how long each of their syncs takes
	fsync, reads string
}

const slowFor = 8 * time.Second

// terms returns the term of each group.
func (w *World) terms() (terms []raft.Term) {
	for _, r := range w.servers[0].member.Audit().Groups {
		terms = append(terms, r.View.Term)
	}
	return terms
}

// run reads through every server while clients write through every server.
func (d slowDisks) run(t *testing.T, w *World) {
	w.setFsync(t, d.fsync)
	for _, s := range w.servers {
		require.Equal(t, "+OK", w.talk(s).do("CONFIG", "SET", "reads", d.reads))
	}
	w.until(restWithin, func() string { return w.unrest() + w.uneven() })
	leader := w.leaderOfKey("bar")
	servers := append([]*server{leader}, w.others(leader)...)
	require.Equal(t, "+OK", w.talk(leader).do("SET", "{bar}session", "ann"))
	var readers, writers []*talk
	for _, s := range servers {
		readers, writers = append(readers, w.talk(s)), append(writers, w.talk(s))
	}
	terms, reads, writes := w.terms(), make([]int, len(servers)), make([]int, len(servers))
	for step := range int(slowFor / (100 * time.Millisecond)) {
		for i, s := range servers {
			if i < d.slow && step == 5+i { // the last ones are fast for a little longer, and so get ahead
				s.slow = d.sync
			}
			if len(writers[i].replies) == writes[i] {
				writers[i].send("INCR", "bar")
				writes[i]++
			}
			if len(readers[i].replies) == reads[i] {
				readers[i].send("GET", "{bar}session")
				reads[i]++
			}
		}
		w.pass(100 * time.Millisecond)
		require.Len(t, readers[0].replies, reads[0], "the leader answers without its disk, in step %d", step)
	}
	for i, c := range readers {
		c.reply(reads[i] - 1)
		for _, reply := range c.replies {
			require.Equal(t, `"ann"`, reply, "server %d", i)
		}
	}
	assert.Equal(t, terms, w.terms(), "no group has held an election")
	for _, s := range servers {
		s.slow = 0
	}
	w.pass(d.sync)
	w.until(restWithin, w.unrest)
	assert.Equal(t, "+OK", w.talk(leader).do("SET", "bar", "0"))
}

func TestScenarioSlowDisksDoNotStopReads(t *testing.T) { // raft:D12
	simtest.Slow(t)
	const slow, hung = 2 * time.Second, 2 * slowFor
	for _, d := range []slowDisks{
		{3, 3, slow, "everysec", "linearizable"},
		{3, 3, slow, "always", "lease-all"},
		{3, 2, slow, "everysec", "lease"},
		{3, 3, hung, "everysec", "linearizable"},
		{3, 3, hung, "always", "linearizable"},
		{3, 2, hung, "always", "lease"},
	} {
		t.Run(fmt.Sprint(d), func(t *testing.T) { inBothKinds(t, d.servers, d.run) })
	}
}

func TestScenarioOthersTakeOverFromAHungDisk(t *testing.T) { // raft:D12
	simtest.Slow(t)
	for _, policy := range []string{"always", "everysec"} {
		t.Run(policy, func(t *testing.T) {
			inBothKinds(t, 3, func(t *testing.T, w *World) {
				w.setFsync(t, policy)
				w.until(restWithin, func() string { return w.unrest() + w.uneven() })
				old := w.leaderOfKey("bar")
				reader, writer := w.talk(old), w.talk(w.others(old)[0])
				require.Equal(t, "+OK", writer.do("SET", "{bar}session", "ann"))
				old.slow = slowFor
				writer.send("INCR", "bar")
				w.until(2500*time.Millisecond, func() string {
					if s := w.leaderOfKey("bar"); s == nil || s == old {
						return "nobody has taken over"
					}
					return ""
				})
				w.pass(200 * time.Millisecond)
				assert.Equal(t, "+OK", w.talk(w.others(old)[1]).do("SET", "bar", "0"))
				assert.Equal(t, `"ann"`, reader.do("GET", "{bar}session"))
			})
		})
	}
}

func TestScenarioWritesContinueWhileOnlyTheLeadersDiskHangs(t *testing.T) { // raft:D12
	simtest.Slow(t)
	for _, policy := range []string{"always", "everysec"} {
		t.Run(policy, func(t *testing.T) {
			inBothKinds(t, 3, func(t *testing.T, w *World) {
				w.setFsync(t, policy)
				w.until(restWithin, func() string { return w.unrest() + w.uneven() })
				old := w.leaderOfKey("bar")
				writer := w.talk(w.others(old)[0])
				old.slow = slowFor
				count, longest := 0, time.Duration(0)
				for end := w.Elapsed() + 2500*time.Millisecond; w.Elapsed() < end; w.pass(5 * time.Millisecond) {
					began := w.Elapsed()
					count++
					require.Equal(t, fmt.Sprint(":", count), writer.do("INCR", "bar"))
					longest = max(longest, w.Elapsed()-began)
				}
				assert.Less(t, longest, 100*time.Millisecond, "in simulated time")
				assert.NotSame(t, old, w.leaderOfKey("bar"))

				old.slow = 0
				old.crash(true)
				old.start()
				w.until(restWithin, w.unrest)
				assert.Equal(t, fmt.Sprintf(`"%d"`, count), w.talk(old).do("GET", "bar"))
			})
		})
	}
}

package node_test

import (
	"bytes"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// A long write from a log runs in many turns, so that other clients do not wait for its end.
func TestLongWritesFromALogRunInSlices(t *testing.T) { // types:T12
	simtest.Slow(t)
	for _, alone := range []bool{true, false} {
		var log *fakeCluster
		o := nodetest.Options{Settings: []string{"--shards", "1"}, Seeds: 1}
		o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
			if alone {
				log = startSlowLog(sys, cfg, ports)
			} else {
				log = newFakeCluster(sys, cfg, ports, node.NewSingle)
				log.late = time.Millisecond // a transaction needs routes to use the log of a shard
			}
			log.busy, log.elsewhere, log.lost = 0, 0, 0
			return log.node
		}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			const size = 30_000
			fill := func(key string, from int) []string {
				args := []string{"SADD", key}
				for i := range size {
					args = append(args, strconv.Itoa(from+i))
				}
				return args
			}
			w.Pipeline(fill("{1}a", 0), fill("{1}b", size/2)).Wait()
			turns := func(commands ...[]string) (n int, replies []string) {
				shard := log.shards[len(log.shards)-1]
				p := w.Pipeline(commands...)
				w.Await("the replies", time.Minute, func() bool {
					if shard.applying {
						n++
					}
					return len(p.Replies) == len(commands)
				})
				return n, p.Replies
			}
			short, _ := turns([]string{"SADD", "{1}a", "1"})
			long, replies := turns([]string{"SET", "{1}x", "1"}, []string{"SUNIONSTORE", "{1}to", "{1}a", "{1}b"}, []string{"SCARD", "{1}to"}, []string{"APPEND", "{1}x", "2"})
			require.Equal(t, []string{"+OK", ":45000", ":45000", ":2"}, replies)
			require.Greater(t, long, short+size/4000, "the node should take a turn for some 4000 elements")
			whole, replies := turns([]string{"MULTI"}, []string{"APPEND", "{1}x", "3"}, []string{"SUNIONSTORE", "{1}to", "{1}b", "{1}a"}, []string{"EXEC"})
			require.Equal(t, "[:3 :45000]", replies[3])
			require.Greater(t, whole, short+size/4000, "so should a transaction")

			// A replica runs the same entries without a client.
			number := len(log.shards) - 1
			shard, again := log.shards[number], 0
			shard.index++
			shard.entries = append(shard.entries, node.Entry{Index: shard.index, Data: shard.entries[len(shard.entries)-1].Data})
			log.apply(number)
			w.Await("the entry", time.Minute, func() bool {
				again++
				return !shard.applying
			})
			require.Greater(t, again, size/4000, "so should a replica")
			_, replies = turns([]string{"GET", "{1}x"}, []string{"SCARD", "{1}to"})
			require.Equal(t, []string{`"1233"`, ":45000"}, replies)
		})
	}
}

// The leader of a shard changes while transactions read it in slices. Another leader changes the keys meanwhile. Each reply must
// show all keys at one instant. If the shard has no leader in the end, the client must not wait for ever.
func TestTransactionsReadInSlicesWhileTheLeaderChanges(t *testing.T) { // types:T12
	var clusters sync.Map // *node.Node -> *fakeCluster
	o := nodetest.Options{Settings: []string{"--shards", "1"}, Seeds: 6}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		c := newFakeCluster(sys, cfg, ports, node.NewSingle)
		c.late = 40 * time.Millisecond
		clusters.Store(c.node, c)
		return c.node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		value, _ := clusters.LoadAndDelete(w.Node)
		c := value.(*fakeCluster)
		w.RunFor(100 * time.Millisecond) // the leader is known
		const size = 25_000
		fill := []string{"SADD", "{1}a"}
		for i := range size {
			fill = append(fill, strconv.Itoa(i))
		}
		w.Pipeline(fill, words("COPY {1}a {1}b")).Wait()

		// The other leader repeats an entry that adds a member to both sets.
		w.Pipeline(words("MULTI"), words("SADD {1}a x"), words("SADD {1}b x"), words("EXEC")).Wait()
		shard, members := c.shards[0], size+1
		add := shard.entries[len(shard.entries)-1].Data
		elsewhere := func() {
			members++
			shard.index++
			data := bytes.ReplaceAll(add, []byte("$1\r\nx\r\n"), fmt.Appendf(nil, "$5\r\n%d\r\n", 10_000+members))
			shard.entries = append(shard.entries, node.Entry{Index: shard.index, Data: data})
			c.apply(0)
		}
		lead := func(leads bool) {
			if c.elsewhere = 0; !leads {
				c.elsewhere = 1
			}
			c.self.Tell(func() { c.lead(0, leads) })
		}
		read := [][]string{words("MULTI"), words("SCARD {1}a"), words("SINTERCARD 2 {1}a {1}b"), words("SDIFF {1}a {1}b"), words("SCARD {1}b"), words("EXEC")}
		for range 5 {
			least := members
			p := w.Pipeline(read...)
			w.RunFor(w.UpTo(15 * time.Millisecond))
			lead(false)
			w.RunFor(w.UpTo(20 * time.Millisecond))
			c.self.Tell(elsewhere)
			w.RunFor(w.UpTo(20 * time.Millisecond))
			lead(true)
			reply := p.Wait()[5]
			var n int
			_, err := fmt.Sscanf(reply, "[:%d ", &n)
			require.NoError(t, err, reply)
			require.Equal(t, fmt.Sprintf("[:%d :%d [] :%d]", n, n, n), reply)
			require.GreaterOrEqual(t, n, least, "the transaction shows a state from before it was sent")
		}
		w.RunFor(100 * time.Millisecond)
		p := w.Pipeline(read...)
		w.RunFor(10 * time.Millisecond)
		c.late = 0 // the routes do not change any more
		lead(false)
		w.Await("the client is refused", 2*time.Second, p.Done)
		require.Equal(t, "-CLUSTERDOWN Hash slot not served", p.Replies[5])
	})
}

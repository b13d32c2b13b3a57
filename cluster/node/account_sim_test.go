package node_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/resp"
)

func TestNoKeyIsEvictedForUnauthenticatedClients(t *testing.T) { // seed:X36
	o := nodetest.Options{Settings: []string{"--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru", "--shards", "4"}, Cores: 2, Seeds: 2}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		const keys = 1500
		for _, k := range keysOf(w, 1, keys) {
			d.Do("SET", k, strings.Repeat("v", 2000))
		}
		d.Do("CONFIG", "SET", "requirepass", "p")
		before := fact(t, d.Text("INFO"), "used_memory")
		var strangers []*nodetest.Direct
		for range 500 {
			s := w.Direct()
			s.Send([]byte("*2\r\n$900\r\n" + strings.Repeat("x", 800)))
			strangers = append(strangers, s)
		}
		w.RunFor(2 * time.Second)
		d.Do("SET", "k", "v")
		facts := d.Text("INFO")
		assert.Greater(t, fact(t, facts, "used_memory"), before+500*(8<<10), "clients that have not authenticated count as used memory")
		assert.InDelta(t, fact(t, facts, "used_memory")-before, fact(t, facts, "mem_not_counted_for_evict"), 2000)
		assert.Zero(t, fact(t, facts, "evicted_keys"))
		assert.Equal(t, int64(keys+1), d.Int("DBSIZE"))

		friend := strangers[0]
		friend.Send([]byte(strings.Repeat("x", 100) + "\r\n$1\r\nx\r\n")) // AUTH is still missing, so any command is refused
		without := fact(t, d.Text("INFO"), "mem_not_counted_for_evict")
		require.Equal(t, "OK", friend.Text("AUTH", "p"))
		w.RunFor(time.Second)
		assert.LessOrEqual(t, fact(t, d.Text("INFO"), "mem_not_counted_for_evict"), without-8<<10, "after AUTH, keys are evicted for the client")
		friend.Do("RESET")
		w.RunFor(time.Second)
		assert.GreaterOrEqual(t, fact(t, d.Text("INFO"), "mem_not_counted_for_evict"), without-100)
		for _, s := range strangers {
			s.Close()
		}
		w.RunFor(time.Second)
		assert.Zero(t, fact(t, d.Text("INFO"), "mem_not_counted_for_evict"))
		d.Close()
	})
}

// Subscribers that do not read their messages can evict at most half of the keys.
func TestClientsLeaveHalfOfMaxmemoryToKeys(t *testing.T) {
	const limit = 8 << 20
	o := nodetest.Options{Settings: []string{"--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru", "--shards", "4"}, Cores: 2, Seeds: 2}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		ports.Memory = 44 << 20 // a larger machine would have room for the messages
		return node.New(sys, cfg, ports)
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for i := range 4000 {
			d.Do("SET", fmt.Sprint("k", i), strings.Repeat("v", 2000))
		}
		for i := range 4 {
			w.Direct().Do("SUBSCRIBE", fmt.Sprint("c", i)) // those of one channel would share the messages
		}
		for i := range 4 * 40 {
			d.Do("PUBLISH", fmt.Sprint("c", i%4), strings.Repeat("m", 100_000))
			require.Equal(t, "OK", d.Text("SET", "k", "v"))
		}
		w.RunFor(time.Second)
		facts := d.Text("INFO")
		clients := fact(t, facts, "mem_clients_normal")
		assert.Greater(t, clients, 4*40*100_000)
		assert.InDelta(t, clients-limit/2, fact(t, facts, "mem_not_counted_for_evict"), 1000)
		assert.InDelta(t, limit/2, fact(t, facts, "used_memory")-clients, limit/10)
		assert.Greater(t, d.Int("DBSIZE"), int64(1650), "memory is freed in chunks, so up to 130 of the 1,780 keys that fit may go too")
		d.Close()
	})
}

func TestTheLargestClientsAreEvictedFirst(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--maxmemory", "100mb", "--maxmemory-clients", "50%"}, Seeds: 4}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		value := resp.AppendCommandString(nil, "SET", "k", strings.Repeat("v", 4<<20))
		send := func(kilobytes int, first ...string) *nodetest.Direct {
			c := w.Direct()
			if len(first) > 0 {
				require.Equal(t, "OK", c.Text(first...))
			}
			c.Send(value[:kilobytes<<10])
			return c
		}
		listed := func(c *nodetest.Direct) bool {
			return strings.Contains(d.Text("CLIENT", "LIST"), fmt.Sprintf("id=%d ", c.ID()))
		}

		spared, large, small := send(1500, "CLIENT", "NO-EVICT", "ON"), send(1100), send(600)
		w.RunFor(time.Second)
		assert.Zero(t, fact(t, d.Text("INFO"), "evicted_clients"))
		d.Do("CONFIG", "SET", "maxmemory-clients", fmt.Sprint(fact(t, d.Text("INFO"), "mem_clients_normal")+300<<10))
		assert.Contains(t, d.Text("CLIENT", "LIST"), " flags=e ")
		last := send(900)
		w.RunFor(100 * time.Millisecond) // the check does not wait for the next tick
		assert.Equal(t, 1, fact(t, d.Text("INFO"), "evicted_clients"))
		assert.Equal(t, []bool{true, false, true, true}, []bool{listed(spared), listed(large), listed(small), listed(last)})

		d.Do("CLIENT", "NO-EVICT", "ON")
		d.Do("CONFIG", "SET", "maxmemory-clients", "200kb")
		w.RunFor(time.Second)
		assert.Equal(t, []bool{true, true, false, false}, []bool{listed(d), listed(spared), listed(small), listed(last)})
		d.Do("CONFIG", "RESETSTAT")
		assert.Zero(t, fact(t, d.Text("INFO"), "evicted_clients"))
	})
}

// A client that reads a million keys with CLIENT TRACKING on evicts no key and makes no write of other clients fail.
func TestTrackingTableShrinksBeforeKeysAreEvicted(t *testing.T) {
	simtest.Slow(t)
	for _, policy := range []string{"noeviction", "allkeys-lru"} {
		o := nodetest.Options{Settings: []string{"--maxmemory", "4mb", "--maxmemory-policy", policy, "--shards", "4"}, Cores: 2, Seeds: 2}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			d, reader := w.Direct(), w.Direct()
			const keys = 1000
			for _, k := range keysOf(w, 1, keys) {
				d.Do("SET", k, strings.Repeat("v", 2000))
			}
			reader.Do("HELLO", "3")
			reader.Do("CLIENT", "TRACKING", "ON")
			for i := range 40 {
				command := []string{"MGET"}
				for j := range 1000 {
					command = append(command, fmt.Sprintf("missing:%d:%d", i, j))
				}
				reader.Do(command...)
				require.Equal(t, "OK", d.Text("SET", "k", "v"))
			}
			w.RunFor(time.Second)
			reader.Do("PING") // receives the invalidations, which may exceed maxmemory while they are unread
			facts := d.Text("INFO")
			assert.Equal(t, int64(keys+1), d.Int("DBSIZE"))
			assert.Zero(t, fact(t, facts, "evicted_keys"))
			assert.Greater(t, fact(t, facts, "tracking_total_keys"), 1000)
			assert.LessOrEqual(t, fact(t, facts, "used_memory"), 4<<20)
			d.Close()
		})
	}
}

// Clients randomly do everything that changes their memory. At its end, nodetest.Run calls Audit, which checks all
// sums.
func TestSumsOfMemoryDoNotDrift(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--requirepass", "p", "--maxmemory", "2mb", "--maxmemory-policy", "allkeys-random"}, Part: 4}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		var clients []*nodetest.Direct
		for range 400 {
			if len(clients) == 0 || w.Rand.IntN(20) == 0 {
				clients = append(clients, w.Direct())
			}
			i := w.Rand.IntN(len(clients))
			send := func(args ...string) { clients[i].Send(resp.AppendCommandString(nil, args...)) } // no reply is read, because some clients have broken the protocol
			name := strings.Repeat("n", w.Rand.IntN(8)) + "a"
			switch w.Rand.IntN(16) {
			case 0:
				clients[i].Close()
				clients = slices.Delete(clients, i, i+1)
			case 1:
				send("RESET")
			case 2, 3, 4:
				send("HELLO", "3", "AUTH", "default", "p")
			case 5:
				send("CLIENT", "SETNAME", name)
			case 6:
				send("SUBSCRIBE", name)
			case 7:
				send("PSUBSCRIBE", name)
			case 8:
				send("UNSUBSCRIBE", name)
			case 9:
				send("PUNSUBSCRIBE")
			case 10:
				send("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", name)
			case 11:
				send("CLIENT", "TRACKING", []string{"ON", "OFF"}[w.Rand.IntN(2)])
			case 12:
				send("SET", name, strings.Repeat("v", w.Rand.IntN(200_000)))
			case 13:
				send("MGET", name, "b", "c")
			case 14:
				send("PUBLISH", name, strings.Repeat("m", w.Rand.IntN(100_000)))
			default:
				w.RunFor(time.Second)
			}
		}
		c := w.Direct()
		c.Send([]byte("*2\r\n$3\r\nGET\r\n$1000\r\n" + strings.Repeat("k", w.Rand.IntN(1000))))
	})
}

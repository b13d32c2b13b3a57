package clustertest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// runThrough runs f in both kinds of clusters, beside a reliable origin with positions and beside one without.
func runThrough(t *testing.T, servers int, f func(t *testing.T, w *World)) {
	simtest.Slow(t)
	for _, url := range []string{"postgres://simulated/db table t", "http://simulated/$1"} {
		for _, shards := range []int{1, 2} {
			p := Plan{Servers: servers, Shards: shards, Factor: 3, Replicated: shards == 1, Through: 1}
			p.SyncMax, p.Segment, p.Snapshot = time.Millisecond, 256<<10, 16<<20
			t.Run(fmt.Sprintf("%s/shards=%d", strings.Split(url, ":")[0], shards), func(t *testing.T) {
				nodetest.Run(t, nodetest.Options{Bare: true, Usual: 1, Seeds: 8}, func(t *testing.T, bare *nodetest.World) {
					w := newWorld(bare, p)
					w.through.setting = "--origin now:* " + url + " write through ttl 1h timeout 3s"
					w.through.reliable, w.through.slow = true, 60*time.Millisecond
					for _, s := range w.servers {
						if !p.Replicated {
							s.flags = append(s.flags, "--redirect", "forward")
						}
						s.start()
					}
					w.until(restWithin, w.unrest)
					f(t, w)
					w.healing = true
					w.pass(2 * time.Second)
				})
			})
		}
	}
}

// countThrough starts clients at a server that increment keys of the origin without a pause. They fail the run on any
// reply but the next number, and on a lost connection unless the server stops.
func (w *World) countThrough(s *server) {
	for i, form := range []string{"INCR k", "INCR k\r\nINCR k\r\nINCR k", "MULTI\r\nINCR k\r\nEXEC"} {
		tag := []string{"bar", "foo"}[(i+s.number)%2]
		commands := strings.ReplaceAll(form, "k", fmt.Sprintf("now:{%s}%s-%d-%d", tag, s.name, s.lives, i)) + "\r\n"
		var l *nodetest.Line
		count, life := 0, s.lives
		l = w.connect(s, func(r nodetest.Reply) {
			got := r.Value.String()
			if got == "+OK" || got == "+QUEUED" {
				return
			}
			count++
			if strings.Trim(got, "[:]") != strconv.Itoa(count) {
				w.Failf("%s replies %s to %q, want %d", s.name, got, commands, count)
			}
			if count%strings.Count(form, "INCR") == 0 && !w.healing && !l.Ended() {
				l.Send([]byte(commands))
			}
		}, func() {
			if s.stopped != life {
				w.Failf("%s closes the connection during %q", s.name, commands)
			}
		})
		l.Send([]byte(commands))
	}
}

func TestScenarioARollingRestartFailsNoWriteThrough(t *testing.T) {
	runThrough(t, 3, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			w.countThrough(s)
		}
		for _, s := range w.servers {
			w.pass(300*time.Millisecond + w.upTo(300*time.Millisecond))
			w.restartGently(s)
			w.countThrough(s)
		}
	})
}

func TestScenarioADrainFailsNoWriteThrough(t *testing.T) {
	runThrough(t, 4, func(t *testing.T, w *World) {
		for _, s := range w.servers {
			w.countThrough(s)
		}
		w.pass(300 * time.Millisecond)
		old := w.leaderOf(0)
		require.Equal(t, "+OK", w.talk(w.anyServer()).say("CLUSTER DRAIN "+old.id()))
		w.Await("the end of the replica", restWithin, func() bool { return old.member.Audit().Groups[1].View.Self == 0 })
	})
}

func TestScenarioWritesThroughContinueAfterAFailedTransfer(t *testing.T) {
	runThrough(t, 3, func(t *testing.T, w *World) {
		const key = "now:{bar}"
		leader, ready := w.leaderOf(0), false
		c := w.talk(leader)
		require.Equal(t, "+OK", c.do("SET", key, "1"))
		resume := leader.member.Node.PauseOrigins(0, func() { ready = true })
		w.Await("the pause", time.Second, func() bool { return ready })
		c.send("SET", key, "2")
		w.pass(200 * time.Millisecond)
		require.Equal(t, "1", w.through.values[key])
		resume()
		require.Equal(t, "+OK", c.reply(1))

		leader.crash(false)
		w.talk(w.successor(0, leader)).send("SET", key, "3")
		w.pass(700 * time.Millisecond)
		fences := strings.Contains(w.through.setting, "postgres")
		assert.Equal(t, fences, w.through.values[key] == "3", "without positions, the next leader waits for late stores")
	})
}

func TestScenarioATransactionThatWritesThroughPublishesOnlyIfItTakesEffect(t *testing.T) {
	runThrough(t, 3, func(t *testing.T, w *World) {
		news := w.talk(w.servers[0])
		news.say("SUBSCRIBE news")
		for i, s := range w.servers {
			c, n := w.talk(s), strconv.Itoa(i+1)
			refused := c.exec("INCR now:{a}", "SET other:{a} 1", "PUBLISH news refused")
			replied := c.exec("INCR now:{a}", "PUBLISH news "+n)
			heard := news.reply(i + 1)
			if !strings.HasPrefix(refused, "-ORIGIN") || !strings.HasPrefix(replied, "[:"+n+" :") ||
				heard != `["message" "news" "`+n+`"]` {
				w.Failf("%s replies %s and %s, and the subscriber gets %s", s.name, refused, replied, heard)
			}
		}
	})
}

func TestScenarioMessagesKeepTheOrderOfWritesThrough(t *testing.T) {
	runThrough(t, 3, func(t *testing.T, w *World) {
		var listeners []*talk
		for _, s := range w.servers {
			listeners = append(listeners, w.talk(s))
			listeners[s.number].say("SUBSCRIBE " + announcedKey)
		}
		want, answered := make([]string, 12), 0
		for i := range want {
			name := strconv.Itoa(i)
			w.connect(w.servers[i%3], func(r nodetest.Reply) {
				if len(r.List) == 2 {
					assert.True(t, !w.Plan.Replicated || r.List[1].Int == 3, "the reply counts all subscribers")
					want[r.List[0].Int-1], answered = announced(name), answered+1
				}
			}, func() {}).Send([]byte("MULTI\r\nINCR now:n\r\nPUBLISH " + announcedKey + " " + name + "\r\nEXEC\r\n"))
		}
		w.Await("all replies", 10*time.Second, func() bool { return answered == len(want) })
		w.pass(time.Second)
		for _, c := range listeners {
			assert.Equal(t, want, c.replies[1:])
		}
	})
}

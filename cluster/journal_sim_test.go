package cluster_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// withLog starts a server with --appendonly yes. Its log has small segments, so that snapshots are frequent.
func withLog(t *testing.T, growth int) func(*actor.System, *config.Config, node.Ports) *node.Node {
	return func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		j, err := cluster.StartJournal(sys, cfg, cluster.JournalPorts{
			Node: ports, Disk: ports.Disk, Growth: growth,
			Log:  smallSegments,
			Stop: func(err error) { t.Error(err) },
		})
		require.NoError(t, err)
		return j.Node
	}
}

func smallSegments(o persist.Options) persist.Options {
	o.SegmentBytes = 1 << 16
	return o
}

// A server with a log keeps all promises of one without.
func TestSimulatedLoggedServerKeepsItsPromises(t *testing.T) {
	o := nodetest.Options{SettingsOf: nodetest.Settings, Part: 25, Node: withLog(t, 1<<16)}
	o.Settings = []string{"--appendonly", "yes"}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		plan := nodetest.DrawPlan(w)
		plan.SweepDelay = time.Second // deletions wait for the log
		load := w.Start(plan)
		load.Finish()
		t.Log(load.Tally())
	})
}

// The power fails again and again while clients write. With fsync always no acknowledged write is lost, and with everysec
// only those of the last second. The death of the process alone loses none.
func TestAcknowledgedWritesSurvivePowerCuts(t *testing.T) {
	for policy, lost := range map[string]time.Duration{"always": 0, "everysec": 1100 * time.Millisecond} {
		t.Run(policy, func(t *testing.T) {
			o := nodetest.Options{Settings: []string{"--appendonly", "yes", "--fsync", policy, "--save", ""}, Part: 50, Node: withLog(t, 1<<14)}
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				const clients = 4
				known := make([]int, clients)
				for range 4 {
					var all []*nodetest.Pipeline
					for c := range clients {
						list := make([][]string, 0, 400)
						for i := range 400 {
							n := strconv.Itoa(known[c] + i + 1)
							list = append(list, []string{"MSET", fmt.Sprint("a", c), n, fmt.Sprint("b", c), n, fmt.Sprint("c", c), n})
						}
						all = append(all, w.PingPong(list...))
					}
					w.RunFor(time.Duration(w.Rand.IntN(int(3 * time.Second))))
					lost := lost
					if w.OneIn(3) {
						w.Crash()
						lost = 0
					} else {
						w.PowerCut()
					}
					cut := w.Elapsed()
					w.RunFor(time.Second)
					w.Restart()
					require.NoError(t, w.LoadError)
					d := w.Direct()
					for c, p := range all {
						least := known[c]
						for _, at := range p.Times {
							if at+lost <= cut {
								least++
							}
						}
						var n int
						for i, v := range d.Do("MGET", fmt.Sprint("a", c), fmt.Sprint("b", c), fmt.Sprint("c", c)).List {
							got, _ := strconv.Atoi(string(v.Text))
							require.True(t, i == 0 || got == n, "half of an MSET")
							n = got
						}
						assert.GreaterOrEqual(t, n, least, "acknowledged writes are lost")
						assert.LessOrEqual(t, n, known[c]+len(p.Replies)+1, "writes that nobody sent")
						known[c] = n
					}
					d.Close()
				}
			})
		})
	}
}

// An entry has the text of each script once. After a power cut the log repeats the right ones, although their library was deleted.
func TestTheLogRepeatsScripts(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--appendonly", "yes", "--fsync", "always", "--save", ""}, Seeds: 20, Node: withLog(t, 1<<30)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const calls, length = 40, 2000
		comment := strings.Repeat("x", length)
		push := func(n int) string { return fmt.Sprintf("redis.call('RPUSH', KEYS[1], %d, ARGV[1]) --%s", n, comment) }
		library := "#!lua name=l\n"
		for _, name := range []string{"f", "g"} {
			library += "redis.register_function('" + name + "', function(keys, args) redis.call('RPUSH', keys[1], '" + name + "', args[1]) end) --" + comment + "\n"
		}
		d := w.Direct()
		require.Equal(t, "l", d.Text("FUNCTION", "LOAD", library))
		size := func() int {
			_, rest, _ := strings.Cut(d.Text("INFO", "persistence"), "aof_current_size:")
			text, _, _ := strings.Cut(rest, "\r\n")
			n, err := strconv.Atoi(text)
			require.NoError(t, err)
			return n
		}
		before := size()
		var all []*nodetest.Pipeline
		for client := range 3 {
			var list [][]string
			for i := range calls {
				argument := fmt.Sprint(client, "-", i)
				list = append(list, [][]string{{"FCALL", "f", "1", "list", argument}, {"FCALL", "g", "1", "list", argument}, {"RPUSH", "list", argument},
					{"EVAL", push(w.Rand.IntN(20)), "1", "list", argument}}[w.Rand.IntN(4)])
			}
			all = append(all, w.Pipeline(list...))
		}
		for _, p := range all {
			for _, reply := range p.Wait() {
				require.NotContains(t, reply, "ERR")
			}
		}
		assert.Less(t, size()-before, 3*calls*length/2)
		require.Equal(t, "OK", d.Text("FUNCTION", "DELETE", "l"))
		list := d.Do("LRANGE", "list", "0", "-1").String()
		w.PowerCut()
		w.Restart()
		require.NoError(t, w.LoadError)
		assert.Equal(t, list, w.Direct().Do("LRANGE", "list", "0", "-1").String())
	})
}

// A damaged log or snapshot ends each start, with a sentence that says what to do.
func TestDamageEndsTheStart(t *testing.T) {
	for _, dir := range []string{"log/", "snap/"} {
		t.Run(dir, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
				disk, host := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest), w.World.Node("server")
				start := func(sys *actor.System) (said error) {
					ended := false
					end := func(err error) { said, ended = err, true }
					ports := cluster.JournalPorts{Node: node.Ports{Logger: slog.New(slog.DiscardHandler), Disk: disk, Loaded: end}, Disk: disk, Log: smallSegments, Stop: end}
					j, err := cluster.StartJournal(sys, w.Config, ports)
					if err != nil {
						return err
					}
					w.Node = j.Node
					w.Await("the log is read or refused", time.Minute, func() bool { return ended })
					return said
				}
				require.NoError(t, start(host.System()))
				d := w.Direct()
				for _, v := range []string{"needle", "1", "2"} {
					require.Equal(t, "OK", d.Text("SET", "k"+v, v))
				}
				if dir == "snap/" {
					d.Do("BGREWRITEAOF")
				}
				w.RunFor(3 * time.Second)
				for range 2 {
					host.Crash()
					disk.Kill()
					seen := disk.Seen()
					for _, name := range seen.Names() {
						content, _ := seen.Bytes(name)
						if at := bytes.Index(content, []byte("needle")); at >= 0 && strings.HasPrefix(name, dir) {
							disk.Flip(name, at, 1)
						}
					}
					require.ErrorContains(t, start(host.Restart()), "from a backup")
				}
			})
		})
	}
}

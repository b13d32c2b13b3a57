//go:build processes

package processes

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

var (
	duvaFailovers  = flag.Int("failover.count", 30, "failovers of Duva for each fault")
	redisFailovers = flag.Int("failover.redis", 6, "failovers of Redis for each fault")
	downAfter      = flag.Duration("failover.down-after", time.Second, "down-after-milliseconds of the Sentinels, whose default is 30s")

	pipelineTime = flag.Duration("pipelines.time", 3*time.Second, "length of each run of BenchmarkPipelinesAtAFollower")
)

// BenchmarkFailover compares three nodes with --replicated with Redis (the program in $REDIS8) with two replicas and three Sentinels:
//
//	go test ./cluster/tests/processes -tags processes -run '^$' -bench 'Failover$'
//
// Each of three hosts has a server, and for Redis also a Sentinel. The master is killed, or its host is cut off from the other two. One
// client, which reaches all hosts, writes once in a millisecond to the master that the Sentinels name. The benchmark reports the
// acknowledged writes that the next master lacks, summed over all failovers, and the time from the fault to the next acknowledged write
// that is not lost. With up to 100 failovers, p99 is the longest time.
func BenchmarkFailover(b *testing.B) {
	program := os.Getenv("REDIS8")
	if program == "" {
		b.Fatal("set REDIS8 to the program redis-server of Redis 8.8")
	}
	n := inNetwork(b, 3)
	if n == nil {
		b.SkipNow() // the other process has printed the results
	}
	for _, fault := range []hostFault{killed, cutOff} {
		b.Run(fmt.Sprintf("%s/duva", fault), func(b *testing.B) {
			r := startTrioIn(b, n)
			reportFailovers(b, *duvaFailovers, func() failover { return r.failOnce(fault) })
		})
		b.Run(fmt.Sprintf("%s/redis/down-after=%s", fault, *downAfter), func(b *testing.B) {
			reportFailovers(b, *redisFailovers, func() failover { return failRedisOnce(b, n, program, fault) })
		})
	}
}

// hostFault is what happens to a master.
type hostFault string

const (
	killed hostFault = "killed"
	cutOff hostFault = "cut-off"
)

// failover is a client's view of one failover.
type failover struct {
	lost int           // acknowledged writes
	gap  time.Duration // from the fault to the next write that is not lost
}

func reportFailovers(b *testing.B, count int, once func() failover) {
	if count <= 0 {
		b.SkipNow()
	}
	lost, gaps := 0, make([]time.Duration, count)
	for i := range gaps {
		f := once()
		lost, gaps[i] = lost+f.lost, f.gap
	}
	slices.Sort(gaps)
	b.ReportMetric(float64(count), "failovers")
	b.ReportMetric(float64(lost), "lost")
	b.ReportMetric(float64(gaps[count/2].Milliseconds()), "p50-ms")
	b.ReportMetric(float64(gaps[count*99/100].Milliseconds()), "p99-ms")
	b.ReportMetric(0, "ns/op")
}

// newHosts returns three servers that do not run yet, one on each host.
func newHosts(t testing.TB, n *network) *trio {
	r := &trio{servers: prepare(t, n.hosts)}
	r.network, r.settings = n, []string{"--http-bind", "0.0.0.0"}
	for i := range n.hosts {
		r.addresses, r.web, r.sentinels = append(r.addresses, host(i)+":6379"), append(r.web, host(i)+":8080"), append(r.sentinels, host(i)+":26379")
	}
	return r
}

func startTrioIn(t testing.TB, n *network) *trio {
	r := newHosts(t, n)
	r.startAll()
	return r
}

// failOnce measures a failover, and repairs the fault.
func (r *trio) failOnce(fault hostFault) failover {
	const heartbeat = 100 * time.Millisecond
	r.roles()
	f, victim := r.measure(fault, heartbeat)
	if fault == killed {
		r.startNode(victim)
	}
	r.awaitWhole()
	return f
}

// failRedisOnce measures a failover of new processes, because Sentinels take more than 8 s to make a former master a replica.
func failRedisOnce(t testing.TB, n *network, program string, fault hostFault) failover {
	r := newHosts(t, n)
	var sentinels []*proctest.Process
	defer func() {
		for _, p := range sentinels {
			p.Kill()
		}
		for i := range r.procs {
			r.kill(i)
		}
	}()
	start := func(i int, args ...string) *proctest.Process {
		words := slices.Concat(n.enter(i), []string{program}, args, []string{"--protected-mode", "no", "--dir", r.home(i), "--logfile", "messages"})
		return r.spawn(i, words)
	}
	awaitInfo := func(address, want string, times int) {
		r.await(func() bool {
			v, err := proctest.Ask(address, "INFO")
			return err == nil && strings.Count(string(v.Text), want) == times
		}, "INFO of %s does not show %q", address, want)
	}

	// As in Duva, the master's disk has each write before its reply.
	settings := []string{"--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync", "no"}
	r.procs[0] = start(0, settings...)
	awaitInfo(r.addresses[0], "role:master", 1)
	for i := 1; i < n.hosts; i++ {
		r.procs[i] = start(i, append(settings, "--replicaof", host(0), "6379")...)
	}
	awaitInfo(r.addresses[0], "state=online", 2)
	for i := range n.hosts {
		path := filepath.Join(r.home(i), "sentinel.conf")
		require.NoError(t, os.WriteFile(path, sentinelConfig(i, n.hosts), 0o600))
		sentinels = append(sentinels, start(i, path, "--sentinel"))
	}
	for _, address := range r.sentinels {
		awaitInfo(address, "slaves=2,sentinels=3", 1)
	}
	f, _ := r.measure(fault, min(*downAfter, time.Second))
	return f
}

// sentinelConfig returns the file of a Sentinel. It names the others, which would else take seconds to find each other. After a split vote
// they wait for twice the failover-timeout, so that is far below its default of 3 minutes.
func sentinelConfig(self, hosts int) []byte {
	text := fmt.Appendf(nil, "sentinel myid %040d\nsentinel monitor mymaster %s 6379 2\n", self, host(0))
	text = fmt.Appendf(text, "sentinel down-after-milliseconds mymaster %d\nsentinel failover-timeout mymaster 3000\n", downAfter.Milliseconds())
	for i := range hosts {
		if i != self {
			text = fmt.Appendf(text, "sentinel known-sentinel mymaster %s 26379 %040d\n", host(i), i)
		}
	}
	return text
}

// measure lets the fault strike the master at a random moment between two heartbeats. It repairs the network, but starts no process.
func (r *trio) measure(fault hostFault, heartbeat time.Duration) (f failover, victim int) {
	first := masterAt(r.sentinels[0])
	_, err := proctest.Ask(first, "DEL", "numbers")
	require.NoError(r.t, err)
	var before, after numberWriter
	defer before.stop()
	defer after.stop()
	before.start(first, "before")
	r.await(func() bool { return before.count.Load() >= 20 }, "the master does not accept writes")
	pause(rand.N(heartbeat))

	victim = slices.Index(r.addresses, first)
	if masterAt(r.sentinels[0]) != first { // the lead has moved, and the fault would strike a follower
		before.stop()
		return r.measure(fault, heartbeat)
	}
	began := time.Now()
	if fault == killed {
		r.kill(victim)
	} else {
		r.network.cut(func(from, to int) bool { return from == victim || to == victim })
		defer r.network.cut(func(int, int) bool { return false })
	}

	var next string
	r.await(func() bool {
		return slices.ContainsFunc([]int{(victim + 1) % 3, (victim + 2) % 3}, func(i int) bool {
			next = masterAt(r.sentinels[i])
			return next != "" && next != first
		})
	}, "the Sentinels name no other master")
	before.stop()
	after.start(next, "after")
	r.await(func() bool { return after.count.Load() > 0 }, "the next master does not accept writes")
	after.stop()

	stored, err := proctest.Ask(next, "LRANGE", "numbers", "0", "-1")
	require.NoError(r.t, err)
	for _, surplus := range miscounted(append(before.acknowledged, after.acknowledged...), textsOf(stored)) {
		if surplus < 0 {
			f.lost++
		}
	}
	require.Contains(r.t, textsOf(stored), after.acknowledged[0])
	f.gap = after.first.Sub(began)
	return f, victim
}

// numberWriter appends to the list numbers of one server, once in a millisecond. It ignores errors.
type numberWriter struct {
	count  atomic.Int64 // of acknowledged writes
	cancel context.CancelFunc
	ended  sync.WaitGroup

	// These may be read after stop.
	acknowledged []string
	first        time.Time // of the first acknowledgement
}

func (w *numberWriter) start(address, prefix string) {
	var ctx context.Context
	ctx, w.cancel = context.WithCancel(context.Background())
	w.ended.Go(func() {
		c, err := proctest.Dial("tcp", address)
		if err != nil {
			return
		}
		context.AfterFunc(ctx, func() { c.Close() })
		for n := 0; ctx.Err() == nil; n++ {
			element := prefix + strconv.Itoa(n)
			if _, err := c.Do("RPUSH", "numbers", element); err == nil {
				w.acknowledged = append(w.acknowledged, element)
				if w.count.Add(1) == 1 {
					w.first = time.Now()
				}
			}
			pause(time.Millisecond)
		}
	})
}

func (w *numberWriter) stop() {
	if w.cancel != nil {
		w.cancel()
		w.ended.Wait()
	}
}

// BenchmarkPipelinesAtAFollower sends SET with values of 64 bytes from 50 clients in pipelines of 16, in turns to the leader and to a
// follower of three nodes with --replicated. It reports the medians of five turns: writes per second, and the follower's as a part of the
// leader's.
func BenchmarkPipelinesAtAFollower(b *testing.B) {
	const turns = 5
	r := startTrio(b)
	var atLeader, atFollower, parts []float64
	for turn := range turns {
		leader, followers := r.roles()
		atLeader = append(atLeader, writesPerSecond(b, r.addresses[leader]))
		atFollower = append(atFollower, writesPerSecond(b, r.addresses[followers[turn%2]]))
		parts = append(parts, atFollower[turn]/atLeader[turn])
		still, _ := r.roles()
		require.Equal(b, leader, still, "the leader has changed")
	}
	for unit, all := range map[string][]float64{"leader-SET/s": atLeader, "follower-SET/s": atFollower, "follower/leader": parts} {
		slices.Sort(all)
		b.ReportMetric(all[turns/2], unit)
	}
	b.ReportMetric(0, "ns/op")
}

func writesPerSecond(t testing.TB, address string) float64 {
	const clients, depth, keys = 50, 16, 100_000
	var written atomic.Int64
	var all sync.WaitGroup
	value, want, began := strings.Repeat("v", 64), bytes.Repeat([]byte("+OK\r\n"), depth), time.Now()
	for range clients {
		all.Go(func() {
			c, err := net.Dial("tcp", address)
			if !assert.NoError(t, err) {
				return
			}
			defer c.Close()
			_ = c.SetDeadline(began.Add(*pipelineTime + *proctest.Patience)) // Write reports a closed connection
			var pipeline []byte
			for got := make([]byte, len(want)); time.Since(began) < *pipelineTime; written.Add(depth) {
				pipeline = pipeline[:0]
				for range depth {
					pipeline = resp.AppendCommandString(pipeline, "SET", strconv.Itoa(rand.IntN(keys)), value)
				}
				if _, err = c.Write(pipeline); err == nil {
					_, err = io.ReadFull(c, got)
				}
				if err != nil || !bytes.Equal(want, got) {
					t.Errorf("%s replies %q: %v", address, got, err)
					return
				}
			}
		})
	}
	all.Wait()
	return float64(written.Load()) / time.Since(began).Seconds()
}

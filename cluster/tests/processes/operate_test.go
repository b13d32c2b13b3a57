//go:build processes

package processes

import (
	"flag"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

var (
	rate  = flag.Int("processes.rate", 2000, "writes a second while servers die, stop and move")
	kills = flag.Int("processes.kills", 3, "number of servers to kill one after the other")
	calm  = flag.Duration("processes.calm", 0, "time between two faults")
	fill  = flag.Int("processes.fill", 0, "megabytes of values that the cluster holds while servers come and go")
)

// TestProcessesKilled kills one server after the other while clients write, and then all at once. No acknowledged write
// may be lost. The log shows how long clients had to wait.
func TestProcessesKilled(t *testing.T) { // cluster:K1, cluster:G-F
	t.Parallel()
	s := startServers(t, 3)
	l := startLoad(s, *rate)
	var waits, others []time.Duration
	for range *kills {
		pause(*calm)
		i := rand.IntN(len(s.procs))
		l.awaitProgress()
		l.report(nil)
		led := map[*writer]bool{}
		for _, w := range l.writers {
			w.mu.Lock()
			led[w] = w.by == s.addresses[i]
			w.mu.Unlock()
		}
		s.kill(i)
		l.awaitProgress()
		waits = append(waits, l.report(func(w *writer) bool { return led[w] }).gaps...)
		others = append(others, l.report(func(w *writer) bool { return !led[w] }).gaps...)
		s.start(i)
		s.awaitReady(i)
	}
	t.Logf("%d kills: first success on keys of the killed server: p50 %v, p99 %v, max %v; longest gap on other keys: p50 %v, p99 %v, max %v",
		*kills, part(waits, 50), part(waits, 99), part(waits, 100), part(others, 50), part(others, 99), part(others, 100))

	for i := range s.procs {
		s.kill(i)
	}
	for i := range s.procs {
		s.start(i)
	}
	begun := time.Now()
	l.awaitProgress()
	t.Logf("after all servers were killed at once, all keys could be written %v after the last start", time.Since(begun).Round(time.Millisecond))
	l.end()
}

// TestProcessesRestart stops and starts one server after the other with SIGTERM while clients write. A server that stops
// answers all commands that it has received.
func TestProcessesRestart(t *testing.T) {
	t.Parallel()
	s := newServers(t, 3)
	const delay = 3 * time.Second // each client sends many commands meanwhile
	s.settings = []string{"--shutdown-delay", delay.String()}
	s.form(3)
	l := startLoad(s, *rate)
	pause(*calm)
	l.awaitProgress()
	t.Logf("no server stops: %v", l.report(nil))
	for i := range s.procs {
		s.end(i, syscall.SIGTERM)
		stopped := l.report(nil)
		t.Logf("server %d has stopped: %v", i, stopped)
		if slices.Max(stopped.gaps) < delay/2 { // otherwise the machine stood still, and the clients could not learn where to write
			assert.NotContains(t, stopped.failures, "EOF", "the server has closed a connection instead of replying")
		}
		s.start(i)
		s.awaitReady(i)
		t.Logf("server %d is ready again: %v", i, l.report(nil))
		pause(*calm)
		t.Logf("calm: %v", l.report(nil))
	}
	l.end()
}

// TestProcessesComeAndGo adds a fourth server to a cluster, removes it again as the operator does, and lets it return. Then
// it removes the server that leads the meta group. Clients write all the time.
func TestProcessesComeAndGo(t *testing.T) { // cluster:N4, cluster:N5
	t.Parallel()
	s := newServers(t, 4)
	s.form(3)
	s.fill(*fill)
	l := startLoad(s, *rate)
	c := newClient(s, 0)
	defer c.close()
	first, last := s.addresses[0], s.addresses[3]
	begun := time.Now()
	log := func(event string) {
		t.Logf("%s after %v: %v", event, time.Since(begun).Round(10*time.Millisecond), l.report(nil))
		begun = time.Now()
	}
	pause(*calm)
	log("three servers")

	s.start(3, "--join", first)
	s.awaitReady(3)
	s.awaitInfo("cluster_known_nodes:4", "cluster_size:4", "cluster_moves:0")
	log("the fourth server leads its share")

	id := c.text(last, "CLUSTER", "MYID")
	s.order(first, "CLUSTER", "DRAIN", id)
	s.awaitInfo("cluster_size:3", "cluster_moves:0")
	log("it is drained")
	s.order(first, "CLUSTER", "FORGET", id)
	s.order(last, "CLUSTER", "RESET")
	s.awaitInfo("cluster_known_nodes:3")
	log("it is removed")

	host, port, _ := net.SplitHostPort(last)
	s.order(first, "CLUSTER", "MEET", host, port)
	s.awaitInfo("cluster_known_nodes:4", "cluster_size:4", "cluster_moves:0")
	log("it has returned")

	_, meta, _ := strings.Cut(c.text(first, "CLUSTER", "INFO"), "cluster_meta_leader:")
	meta, _, _ = strings.Cut(meta, "\r\n")
	for i, a := range s.addresses {
		if c.text(a, "CLUSTER", "MYID") == meta {
			s.order(s.addresses[(i+1)%4], "CLUSTER", "FORGET", meta)
			s.kill(i)
		}
	}
	l.awaitProgress()
	log("the leader of the meta group is removed")
	l.end()
}

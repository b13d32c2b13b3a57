//go:build processes

package drill

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// phase runs a part of the drill, and counts its harm.
func (a *application) phase(name string, run func()) {
	began := time.Now()
	a.tally.enter(name)
	run()
	a.settle()
	a.t.Logf("%s: %.1f s", name, time.Since(began).Seconds())
}

// begin fills the cache and upgrades the servers.
func (a *application) begin() {
	a.bull.order("work")
	if a.mode.onlyQueues {
		a.dramatiq.order("work")
		return
	}
	a.phase("filling", func() {
		for range turnover {
			a.browse()
			a.awaitCopies()
		}
		a.warmUp()
		a.run(cycle)
	})
	if a.subject.earlier != "" {
		a.phase("upgrade", a.upgrade)
	}
}

// round goes once through all accidents of the mode.
func (a *application) round() {
	if a.mode.onlyQueues {
		a.phase("backlog", a.fillMachine)
		return
	}
	a.phase("full cache", a.keepFull)
	a.phase("backlog", a.backlog)
	a.phase("pause", a.pause)
	if a.replicated() {
		a.phase("second pause", a.pause) // not each pause falls between the commit of a message and its delivery
		a.phase("failover", a.failover)
	}
	if a.mode.logged {
		a.phase("kill", a.kill)
	}
	if a.replicated() {
		a.phase("power cut", a.powerCut)
	}
}

// keepFull runs the application until it has written the whole memory, and the server evicts keys.
func (a *application) keepFull() {
	evictions := func() (all []string) {
		for _, n := range a.nodes {
			all = append(all, n.info("stats", "evicted_keys"))
		}
		return all
	}
	before := evictions()
	for turnovers := 0; slices.Equal(before, evictions()); turnovers++ {
		require.Less(a.t, turnovers, 5, "the pages do not fill the server")
		a.run(turnover)
	}
}

// upgrade replaces one program after the other. The first node misses an election, and then needs a snapshot.
func (a *application) upgrade() {
	for i, n := range a.nodes {
		a.restart(n, syscall.SIGTERM, func() {
			n.earlier = false
			if i == 0 && a.replicated() {
				a.failover()
				a.outrunLog()
			}
		})
	}
	if !a.replicated() {
		return
	}
	a.raiseLevel()
	for _, s := range a.subject.settings {
		// The cluster has stored its shared settings, so flags no longer change them.
		if v := a.do(a.at(0), "CONFIG", "GET", s.name); len(v.List) == 2 && string(v.List[1].Text) != s.value {
			a.do(a.at(0), "CONFIG", "SET", s.name, s.value)
		}
	}
	a.warmUp() // another policy knows nothing of the keys yet
}

// outrunLog rewrites one page until the leader has deleted the entries that a stopped node lacks.
func (a *application) outrunLog() {
	const bytes, together = 128 << 10, 8
	write := [][]string{{"SETEX", "page:front", ttlSeconds, a.content(bytes)}}
	for range (2*maxMemory() + 64<<20) / (bytes * together) {
		a.pipeline(a.at(0), slices.Repeat(write, together)...)
	}
}

// raiseLevel raises the cluster to the newest level of its program.
func (a *application) raiseLevel() {
	newest := a.newestLevel()
	for _, n := range a.nodes {
		proctest.Await(a.t, func() error {
			if n.info("cluster", "cluster_level") == newest {
				return nil
			}
			_, err := proctest.Ask(n.address(), "CLUSTER", "LEVEL", n.info("cluster", "cluster_level_next"))
			return errors.Join(errors.New("the level does not rise"), err)
		})
	}
}

// newestLevel returns the level of a cluster that the subject creates.
func (s *site) newestLevel() string {
	n := node{port: porttest.Free(s.t, 1)[0]}
	cmd := exec.Command(s.subject.program, "--replicated", "--port", strconv.Itoa(n.port), "--dir", s.t.TempDir())
	defer proctest.Start(s.t, cmd).Kill()
	proctest.Await(s.t, func() error {
		_, err := proctest.Ask(n.address(), "SET", "k", "v")
		return err
	})
	return n.info("cluster", "cluster_level")
}

// restart stops a node with requests in flight, calls meanwhile, and starts the node again.
func (a *application) restart(n *node, signal syscall.Signal, meanwhile func()) {
	if !a.replicated() {
		a.makeRoom()
	}
	a.queue.push(batch, a.content(jobBytes))
	a.bull.add(batch)
	a.channel.busyAt(n, func() { a.stop(signal, n) })
	if a.replicated() {
		a.run(cycle)
	}
	meanwhile()
	a.start(proctest.Await, n)
	a.warmUp()
}

func (a *application) kill() {
	leader, _ := a.roles()
	a.restart(leader, syscall.SIGKILL, func() {})
	a.run(4 * cycle)
}

func (a *application) failover() {
	_, follower := a.roles()
	a.bull.add(batch)
	a.channel.busyAt(follower, func() {
		proctest.Await(a.t, func() error {
			if follower.leads() {
				return nil
			}
			_, err := proctest.Ask(follower.address(), "CLUSTER", "FAILOVER")
			return errors.Join(fmt.Errorf("%s does not take the lead", follower.address()), err)
		})
	})
	a.run(cycle)
}

// pause lets a follower or a single server stand still, as in a migration of its virtual machine.
func (a *application) pause() {
	const least = 2500 * time.Millisecond
	_, n := a.roles()
	a.channel.busyAt(n, func() {
		a.disturb(syscall.SIGSTOP, n)
		over := time.After(least)
		if a.replicated() {
			a.bull.blocked = true
			a.run(cycle)
			a.bull.blocked = false
		}
		<-over
		n.process.Signal(syscall.SIGCONT)
	})
	proctest.Await(a.t, func() error { return a.ready(n) })
	a.setHealthy(n, true)
	a.bull.settle()
	a.run(cycle)
}

// backlog lets delayed jobs take a tenth of a full cache while the workers are down. All become due together.
func (a *application) backlog() {
	a.bull.withoutWorker(func() {
		a.bull.add(200)
		for range cycle {
			for range maxMemory() / 10 / (cycle * batch * jobBytes) {
				a.queue.pushDelayed(batch, a.content(jobBytes), a.now)
			}
			a.serveUsers()
			a.awaitCopies()
		}
	})
}

// fillMachine lets jobs pile up while the workers are down, until the machine is nearly full or the server refuses.
func (a *application) fillMachine() {
	const largeJobBytes = 24_000
	full := func() bool {
		used, err := strconv.Atoi(a.at(0).info("memory", "used_memory"))
		require.NoError(a.t, err)
		return used > a.memoryBytes()*88/100
	}
	a.bull.withoutWorker(func() {
		a.dramatiq.withoutWorker(func() {
			a.bull.add(600)
			a.dramatiq.add(200)
			a.bull.wait()
			a.dramatiq.wait()
			a.queue.pushDelayed(batch, a.content(largeJobBytes), a.now)
			for !full() && a.queue.push(batch, a.content(largeJobBytes)) {
			}
		})
		a.dramatiq.settle() // before other workers make room
	})
}

package workloadtest

import (
	"strconv"
	"strings"
	"time"
)

// event is something that an operator or a machine does while the clients work.
type event struct {
	name   string
	modes  []mode
	effect effect
	run    func(operator *client)
}

// effect is a set of things that the clients and the judge must expect of an event.
type effect uint16

const (
	interrupts  effect = 1 << iota // connections may end, and commands may get errors about leaders
	stopsAll                       // no majority is healthy, so commands may wait
	kills                          // nodes have no time to pass on which keys were read
	slows                          // clients stay away from day.follower
	splits                         // there are several shards afterwards
	saves                          // no other client can begin a dump
	upgrades                       // the servers begin with the last release
	lowersLimit                    // the servers begin with plan.extraMemory
	raisesLimit                    // the servers end with plan.extraMemory
	setsPolicy                     // the servers begin with plan.earlierPolicy
)

func (e *event) has(some effect) bool { return e.effect&some != 0 }

// killsAll reports whether only the logs survive the event.
func (e *event) killsAll() bool { return e.has(kills) && e.has(stopsAll) }

var (
	anyMode  = []mode{standalone, standalone, standalone, logged, logged, replicated, inMemory, sharded}
	clusters = []mode{replicated, inMemory, sharded}
)

var calm = event{"no event", anyMode, 0, func(*client) {}}

var events = []event{
	calm, calm, calm,
	{"a restart from a dump", []mode{standalone}, interrupts | stopsAll, restartAll},
	{"a restart from a log", []mode{logged, logged, replicated, sharded}, interrupts | stopsAll, restartAll},
	{"a crash", []mode{logged, logged, replicated, sharded}, interrupts | stopsAll | kills, crashAll},
	{"a failover", clusters, interrupts | kills, failOver},
	{"a rolling restart", clusters, interrupts, roll},
	{"an upgrade", anyMode[2:], interrupts | upgrades, upgrade},
	{"a replaced node", []mode{replicated, sharded}, interrupts | kills, replaceNode},
	{"a slow disk", []mode{replicated}, slows, slowDisk},
	{"a slow link", []mode{replicated, inMemory}, slows, slowLink},
	{"a split", []mode{replicated, sharded}, splits, split},
	{"a backup", []mode{standalone, standalone, logged, replicated, sharded}, saves, backUp},
	{"a lower limit", anyMode, lowersLimit, func(c *client) { c.setLimit(c.maxMemory, c.mode.all()) }},
	{"a higher limit", anyMode, raisesLimit, func(c *client) { c.setLimit(c.maxMemory+c.extraMemory, c.mode.all()) }},
	{"another policy", anyMode, setsPolicy, func(c *client) { c.configure("maxmemory-policy", c.policy, c.mode.all()) }},
}

// The values of day.stage.
const (
	beforeEvent = iota
	duringEvent
	afterEvent
)

// prepareEvent chooses day.follower, and gives the empty servers the settings that they have before the event.
func (c *client) prepareEvent() {
	others := c.mode.all()
	if len(others) > 1 {
		c.follower = (c.leader() + 1 + c.rand.IntN(2)) % 3
		others = []int{(c.follower + 1) % 3, (c.follower + 2) % 3}
	}
	if c.event.has(lowersLimit) {
		c.setLimit(c.maxMemory+c.extraMemory, c.mode.all())
	} else if c.unequal {
		c.setLimit(c.maxMemory+c.extraMemory, others)
	}
	if c.event.has(setsPolicy) {
		c.configure("maxmemory-policy", c.earlierPolicy, c.mode.all())
	}
	c.site.pause(hintTime) // until the next report of a node, the leaders keep to its former limit
}

// beginEvent starts the operator.
func (d *day) beginEvent() {
	d.stage.Store(duringEvent)
	operator := d.newClient("operator", 0)
	operator.patient = true
	d.site.spawn(func() {
		defer d.stage.Store(afterEvent)
		operator.follow(func(c *client) {
			c.site.pause(pick[time.Duration](c.rand, 0, 0, 1, 5, 30) * time.Millisecond)
			began := c.site.now()
			c.event.run(c)
			c.logf("%s has taken %v", c.event.name, c.site.now().Sub(began))
		})
	})
}

// pollPeriod is the pause of a client that waits for something, or tries it again.
const pollPeriod = 50 * time.Millisecond

func (c *client) awaitEvent() {
	for c.stage.Load() == duringEvent {
		c.site.pause(pollPeriod)
	}
}

// await waits until there is no obstacle.
func (c *client) await(what string, obstacle func() string) {
	for end := c.site.now().Add(time.Minute); ; c.site.pause(pollPeriod) {
		why := obstacle()
		if why == "" {
			return
		}
		if c.site.now().After(end) {
			failf("no %s within a minute: %s", what, why)
		}
	}
}

func (c *client) awaitReady() {
	for node := range c.mode.nodes() {
		c.await("readiness", func() string { return c.site.unready(node) })
	}
}

// order repeats a command of the operator until a node accepts it.
func (c *client) order(node int, cmd ...string) {
	at := c.connectTo(node)
	c.await(strings.Join(cmd, " "), func() string {
		at.send(cmd)
		return at.read(cmd[0]).Err()
	})
}

// leader returns the leader of a replicated cluster, or else the client's node.
func (c *client) leader() int {
	for node := range c.mode.nodes() {
		if c.connectTo(node).info("replication").has("replicated_role:leader") {
			return node
		}
	}
	return c.node
}

func (c *client) configure(setting, value string, nodes []int) {
	for _, node := range nodes {
		c.connectTo(node).do(command{"CONFIG", "SET", setting, value})
	}
}

func (c *client) setLimit(bytes int, nodes []int) {
	c.configure("maxmemory", strconv.Itoa(bytes), nodes)
}

func restartAll(c *client) {
	c.notePeaks()
	c.site.restart(c.mode.all()...)
	c.awaitReady()
}

func crashAll(c *client) { c.crash(c.mode.all()...) }
func failOver(c *client) { c.crash(c.leader()) }

func (c *client) crash(nodes ...int) {
	c.notePeaks()
	for _, node := range nodes {
		c.site.kill(node)
	}
	c.site.pause(pick[time.Duration](c.rand, 100, 1000, 4000) * time.Millisecond)
	for _, node := range nodes {
		c.site.revive(node, false)
	}
	c.awaitReady()
}

func roll(c *client) {
	for _, node := range c.rand.Perm(c.mode.nodes()) {
		c.notePeaks()
		c.site.restart(node)
		c.awaitReady()
	}
}

func upgrade(c *client) {
	roll(c)
	if c.mode.nodes() == 1 {
		return
	}
	if next := c.connect().info("cluster").number("cluster_level_next"); next > 0 {
		c.order(c.node, "CLUSTER", "LEVEL", strconv.Itoa(next))
	}
}

func replaceNode(c *client) {
	id := c.do(command{"CLUSTER", "MYID"})[0].Text
	c.notePeaks()
	c.site.kill(c.node)
	c.site.revive(c.node, true)
	c.order((c.node+1)%3, "CLUSTER", "FORGET", string(id))
	c.awaitReady()
}

// slowTime outlasts the five seconds after which a write that waits for room gets OOM.
const slowTime = 8 * time.Second

func slowDisk(c *client) { c.hamper(pick(c.rand, 300*time.Millisecond, slowTime, slowTime), 0) }
func slowLink(c *client) { c.hamper(0, pick(c.rand, 256<<10, 1<<20)) }

// hamper slows day.follower down for slowTime, or until no client works.
func (c *client) hamper(sync time.Duration, linkRate int) {
	c.notef("node %d syncs in %v, and receives %d bytes a second", c.follower, sync, linkRate)
	c.site.hamper(c.follower, sync, linkRate)
	for end := c.site.now().Add(slowTime); c.running.Load() > 0 && c.site.now().Before(end); {
		c.site.pause(pollPeriod)
	}
	c.site.hamper(c.follower, 0, 0)
	// A slow flush, which can take two syncs, may just have begun. The others ignore the follower's limit until it ends.
	c.site.pause(2 * sync)
	c.awaitReady()
}

func split(c *client) {
	if c.mode == sharded {
		c.order(c.node, "CLUSTER", "SPLIT", "SLOT", strconv.Itoa(c.rand.IntN(16384)), "FORCE")
	} else {
		c.order(c.node, "CLUSTER", "SPLIT", "FORCE")
	}
	c.awaitReady()
}

func backUp(c *client) {
	c.order(c.node, "BGSAVE")
	c.await("backup", func() string {
		if i := c.info("persistence"); !i.has("rdb_bgsave_in_progress:0") || !i.has("rdb_last_bgsave_status:ok") {
			return string(i)
		}
		return ""
	})
}

package workloadtest

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// site has the servers of a day, which are simulated or real.
type site interface {
	// spawn runs f beside its caller. Only such functions may use connections and pause.
	spawn(f func())
	// wait returns when all spawned functions have returned.
	wait()
	pause(time.Duration)
	now() time.Time
	// dial connects to a node. The connection may keep the bytes of a write.
	dial(node int) (io.ReadWriteCloser, error)
	// peak returns the most memory that a node has used. It gets the node's present INFO.
	peak(node int, i info) int

	// restart stops nodes with SIGTERM, and makes them start with the present release.
	restart(nodes ...int)
	kill(node int)
	// revive starts a node after kill, with its files or without.
	revive(node int, empty bool)
	// hamper adds a time to each sync of a node, and limits the bytes per second that it receives. 0 ends either.
	hamper(node int, sync time.Duration, linkRate int)
	// unready returns the reason why a node is not ready, or "".
	unready(node int) string
}

// day runs a plan at a site, and judges it.
type day struct {
	plan
	site site
	logf func(format string, args ...any)

	clients  uint64
	sessions int          // written so far
	running  atomic.Int32 // habits
	stage    atomic.Int32 // relative to the event
	follower int          // the node that may be slow or have less memory
	peak     int          // the highest site.peak so far

	mu sync.Mutex // guards outcome
	outcome
}

// outcome lists what has gone wrong on a day.
type outcome struct {
	harms   []string
	outages []string // errors that a change of the leader causes
}

// lifetime is a TTL in seconds that outlasts the day.
const lifetime = "3600"

func (d *day) harmf(format string, args ...any) { d.record(&d.harms, fmt.Sprintf(format, args...)) }

// record adds to a list of the outcome.
func (d *day) record(list *[]string, text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	*list = append(*list, text)
}

func (d *day) newClient(name string, share int) *client {
	d.clients++
	r := rand.New(rand.NewPCG(d.seed, d.clients))
	c := &client{day: d, name: fmt.Sprint(name, d.clients), rand: r, share: share}
	c.moveOn()
	c.framing = pick(r, pipeline, pipeline, transaction, script)
	return c
}

// start starts a client that counts as running.
func (d *day) start(name string, share int, f func(*client)) {
	c := d.newClient(name, share)
	d.running.Add(1)
	d.site.spawn(func() {
		defer d.running.Add(-1)
		c.follow(f)
	})
}

// alone runs one client to its end, unless the day has had harm. It also waits for an event that the client begins.
func (d *day) alone(name string, f func(*client)) {
	if len(d.harms) == 0 {
		d.start(name, 0, f)
		d.site.wait()
	}
}

// live runs a day and judges it.
func live(p plan, s site, logf func(string, ...any)) outcome {
	d := &day{plan: p, site: s, logf: logf}
	logf("%v", &p)
	d.alone("operator", (*client).prepareEvent)
	if d.kind == turning {
		d.alone("application", turnOver)
	} else {
		d.liveWithHabits()
	}
	d.alone("judge", func(c *client) {
		c.notePeaks()
		d.judgePeak()
	})
	return d.outcome
}

func (d *day) liveWithHabits() {
	var before census
	d.alone("logins", func(c *client) { before = c.fillCache() })
	if len(d.harms)+len(d.outages) > 0 {
		return
	}
	room := d.roomForHabits(before)
	d.followHabits(room / overhead / len(d.habits))
	d.alone("judge", func(c *client) { d.judge(before, c.census(), room) })
	if d.kind == full {
		d.alone("reports", func(c *client) {
			c.logIn(d.maxMemory / 6)
			after := c.census()
			d.judge(before, after, room)
			c.storeReports(min(before.present, after.present) * d.session)
		})
	}
}

// followHabits runs all habits at the same time.
func (d *day) followHabits(share int) {
	for _, h := range d.habits {
		d.start(h.name, share, func(c *client) { c.keepUp(h) })
	}
	visitor := d.newClient("visits", 0)
	d.site.spawn(func() { visitor.follow(func(c *client) { c.retry(func() { visits(c) }) }) })
	if !d.lateEvent {
		d.beginEvent()
	}
	d.site.wait()
}

// sessionKey gives neighbours the same slot, so that a pipeline needs few round trips between sharded nodes.
func sessionKey(number int) string { return fmt.Sprintf("session:{%d}%d", number/16, number) }

// logIn writes new sessions with so many bytes in all. Its pipelines are too short to need much memory themselves.
func (c *client) logIn(bytes int) {
	for bytes > 0 {
		var batch []command
		for end := max(0, bytes-c.maxMemory/32); bytes > end; bytes -= c.session {
			batch = append(batch, command{"SET", sessionKey(c.sessions), c.noise(c.session), "EX", lifetime})
			c.sessions++
		}
		c.insist(batch...)
	}
}

// fillCache writes sessions until the cache is as full as the plan says.
func (c *client) fillCache() census {
	if c.compression && (c.kind == pressed || c.rand.IntN(2) == 0) {
		c.teachCompression()
	}
	if c.kind != roomy {
		c.logIn(c.maxMemory + c.extraMemory)
		return c.census()
	}
	want := int(c.fill * float64(c.maxMemory-c.reserved()))
	c.logIn(want / 2)
	c.logIn((want - c.census().used) * 7 / 8) // a session takes a little more than its value
	return c.census()
}

// teachCompression writes text, and waits until the client's node has learned to compress it.
func (c *client) teachCompression() {
	var writes []command
	for i := range 200 {
		writes = append(writes, command{"SET", c.key(fmt.Sprint(i)), c.text(2000)})
	}
	c.do(writes...)
	for end := c.site.now().Add(time.Minute); c.info("memory", "duva").number("compressed_values") < len(writes); {
		if c.site.now().After(end) {
			failf("the server does not compress the text")
		}
		c.site.pause(250 * time.Millisecond)
	}
}

// count returns how many of some keys exist.
func (c *client) count(keys []string) (n int) {
	for some := range slices.Chunk(keys, 200) {
		n += int(c.insist(append(command{"EXISTS"}, some...))[0].Int)
	}
	return n
}

func (c *client) countSessions() int {
	keys := make([]string, c.sessions)
	for i := range keys {
		keys[i] = sessionKey(i)
	}
	return c.count(keys)
}

// notePeaks must precede the end of each process.
func (c *client) notePeaks() {
	for node := range c.mode.nodes() {
		c.peak = max(c.peak, c.site.peak(node, c.connectTo(node).info("memory")))
	}
}

// census counts the sessions, and asks all nodes for their figures.
func (c *client) census() census {
	n := census{written: c.sessions, present: c.countSessions()}
	for node := range c.mode.nodes() {
		i := c.connectTo(node).info("memory", "stats")
		n.used = max(n.used, i.number("used_memory")-i.number("mem_replication_backlog")-i.number("mem_clients_normal"))
		n.evicted = max(n.evicted, i.number("evicted_keys"))
	}
	c.logf("%+v", n)
	return n
}

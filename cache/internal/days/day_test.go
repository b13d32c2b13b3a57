package days

import (
	"fmt"
	"io"
	"math/rand/v2"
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
}

// day runs a plan at a site, and judges it.
type day struct {
	plan
	site site
	logf func(format string, args ...any)

	clients  uint64
	sessions int          // written so far
	running  atomic.Int32 // habits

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

// start starts a client, which calls ended in the end.
func (d *day) start(h habit, share int, ended func()) {
	d.clients++
	r := rand.New(rand.NewPCG(d.seed, d.clients))
	c := &client{day: d, name: fmt.Sprint(h.name, d.clients), rand: r, share: share}
	c.node = r.IntN(d.mode.nodes())
	c.framing = pick(r, pipeline, pipeline, transaction, script)
	d.site.spawn(func() {
		defer ended()
		c.follow(h.run)
	})
}

// alone runs one client to its end.
func (d *day) alone(name string, f func(*client)) {
	d.start(habit{name, f}, 0, func() {})
	d.site.wait()
}

// live runs a day and judges it.
func live(p plan, s site, logf func(string, ...any)) outcome {
	d := &day{plan: p, site: s, logf: logf}
	logf("%v", &p)
	var before census
	d.alone("logins", func(c *client) { before = c.fillCache() })
	if len(d.harms)+len(d.outages) > 0 {
		return d.outcome
	}
	room := d.roomForHabits(before)
	d.followHabits(room / overhead / len(d.habits))
	d.alone("judge", func(c *client) {
		d.judge(before, c.census(), room)
		if d.kind == full && len(d.harms) == 0 {
			c.logIn(d.maxMemory / 6)
			d.judge(before, c.census(), room)
		}
	})
	return d.outcome
}

// followHabits runs all habits at the same time.
func (d *day) followHabits(share int) {
	for _, h := range d.habits {
		d.running.Add(1)
		d.start(h, share, func() { d.running.Add(-1) })
	}
	d.start(habit{"visits", visits}, 0, func() {})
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
		c.do(batch...)
	}
}

// fillCache writes sessions until the cache is as full as the plan says.
func (c *client) fillCache() census {
	if c.compression && (c.kind == pressed || c.rand.IntN(2) == 0) {
		c.teachCompression()
	}
	if c.kind != roomy {
		c.logIn(c.maxMemory)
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
	for end := c.site.now().Add(time.Minute); c.info().number("compressed_values") < len(writes); {
		if c.site.now().After(end) {
			failf("the server does not compress the text")
		}
		c.site.pause(250 * time.Millisecond)
	}
}

// census counts the sessions, and asks all nodes for their figures.
func (c *client) census() census {
	n := census{written: c.sessions}
	for first := 0; first < c.sessions; first += 200 {
		exists := command{"EXISTS"}
		for i := first; i < min(first+200, c.sessions); i++ {
			exists = append(exists, sessionKey(i))
		}
		n.present += int(c.do(exists)[0].Int)
	}
	for node := range c.mode.nodes() {
		i := c.connectTo(node).info()
		n.used = max(n.used, i.number("used_memory")-i.number("mem_replication_backlog")-i.number("mem_clients_normal"))
		n.evicted = max(n.evicted, i.number("evicted_keys"))
		n.peak = max(n.peak, c.site.peak(node, i))
	}
	c.logf("%+v", n)
	return n
}

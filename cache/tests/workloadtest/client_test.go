package workloadtest

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache/tests/commandgen"
	"duva/resp"
	"duva/resp/proctest"
)

type command = commandgen.Command

// framing is the way in which a client sends several commands at once.
type framing string

const (
	pipeline    framing = "pipeline"
	transaction framing = "transaction"
	script      framing = "script"
)

// client is one part of the application, with its own keys and connections. It ends at the first harm.
type client struct {
	*day
	*conn   // its first connection
	name    string
	rand    *rand.Rand
	node    int
	framing framing
	share   int // the bytes that its keys, connections, requests and replies may need at one time

	careless    bool // its commands may be wrong, so only errors about memory are harm
	patient     bool // its commands may take any time
	conns       []*conn
	connectedIn int32 // the stage of the day when it opened conn
}

// A panic with one of these values ends a client: see outcome.
type (
	harm   string
	hangUp string // a connection has ended, which is harm unless the event explains it
	outage string
)

func failf(format string, args ...any) { panic(harm(fmt.Sprintf(format, args...))) }

// hungUp ends a client for an error of its connection. No event excuses a server that neither answers nor closes.
func hungUp(what string, err error) {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		failf("%s: %v", what, err)
	}
	panic(hangUp(what + ": " + err.Error()))
}

// follow connects the client and runs a habit. It notes the harm that ends it, if any.
func (c *client) follow(habit func(*client)) {
	defer func() {
		c.moveOn()
		switch v := recover().(type) {
		case nil:
		case harm, hangUp:
			c.harmf("%s: %s", c.name, v)
		case outage:
			c.record(&c.outages, c.name+": "+string(v))
		default:
			panic(v)
		}
	}()
	c.retry(func() {})
	habit(c)
}

// key returns the name of one of the client's keys. They all have the same slot.
func (c *client) key(name string) string { return "{" + c.name + "}" + name }

// notef records a choice of the client, for the report of a failure.
func (c *client) notef(format string, args ...any) {
	c.logf("%s at node %d, %s, within %d bytes: %s", c.name, c.node, c.framing, c.share, fmt.Sprintf(format, args...))
}

// dawdle pauses, sometimes for longer than the period of a server's housekeeping.
func (c *client) dawdle() {
	c.site.pause(pick[time.Duration](c.rand, 5, 20, 50, 1100) * time.Millisecond)
}

// noise returns bytes that cannot be compressed.
func (c *client) noise(bytes int) string {
	var seed [32]byte
	copy(seed[:], strconv.FormatUint(c.rand.Uint64(), 16))
	b := make([]byte, bytes)
	_, _ = rand.NewChaCha8(seed).Read(b) // it never fails
	return string(b)
}

// text returns bytes that compress well.
func (c *client) text(bytes int) string {
	const row = `{"type":"page_view","agent":"Mozilla/5.0 (X11; Linux x86_64)","language":"en-US","consent":true,` +
		`"referrer":"https://example.com/catalog","currency":"EUR","experiment":"control","user":`
	var b strings.Builder
	b.Grow(bytes + 2*len(row))
	for b.Len() < bytes {
		b.WriteString(row)
		b.WriteString(strconv.Itoa(c.rand.IntN(100)))
	}
	return b.String()[:bytes]
}

// value returns noise or text.
func (c *client) value(bytes int) string { return pick(c.rand, c.noise, c.text)(bytes) }

// runner runs the commands in its arguments: see commandgen.Eval.
const runner = `local at, replies = 1, {}
while ARGV[at] do
	local last = at + ARGV[at]
	replies[#replies + 1], at = redis.pcall(unpack(ARGV, at + 1, last)), last + 1
end
return replies`

// frame returns what the client sends for a batch.
func (c *client) frame(batch ...command) []command {
	switch c.framing {
	case transaction:
		return slices.Concat([]command{{"MULTI"}}, batch, []command{{"EXEC"}})
	case script:
		return []command{commandgen.Eval(runner, c.key(""), batch)}
	}
	return batch
}

// run runs a batch in the client's framing, and returns the replies to its commands.
func (c *client) run(batch ...command) []resp.Value {
	replies := c.do(c.frame(batch...)...)
	if c.framing == pipeline {
		return replies
	}
	return replies[len(replies)-1].List
}

// repeat runs batches until the traffic of a habit is used up. It sends many without waiting for their replies, which
// must be short. That needs no memory, because a server can leave requests in the socket.
func (c *client) repeat(next func() []command) {
	depth := pick(c.rand, 1, 10, 100)
	c.notef("%d batches at once", depth)
	for sent, trips := 0, 0; sent < c.traffic && trips < min(c.batches, 10*c.batches/depth); trips++ {
		var all []command
		for i := 0; i < depth && sent < c.traffic; i++ {
			for _, cmd := range c.frame(next()...) {
				all = append(all, cmd)
				sent += cmd.Bytes()
			}
		}
		c.do(all...)
	}
}

// conn is a connection of a client.
type conn struct {
	owner  *client
	socket io.ReadWriteCloser
	in     *bufio.Reader
	depth  int // the commands of the last pipeline
}

// connBytes is the memory of an idle connection, as the manual states it.
const connBytes = 8 << 10

func (c *client) connect() *conn { return c.connectTo(c.node) }

func (c *client) connectTo(node int) *conn {
	socket, err := c.site.dial(node)
	if err != nil {
		hungUp("no connection", err)
	}
	opened := &conn{owner: c, socket: socket, in: bufio.NewReader(socket)}
	c.conns = append(c.conns, opened)
	return opened
}

// crowd opens n connections, and at least one.
func (c *client) crowd(n int) (all []*conn) {
	for range max(1, n) {
		all = append(all, c.connect())
	}
	return all
}

func (c *conn) send(commands ...command) {
	c.depth = len(commands)
	bytes := 0
	for _, cmd := range commands {
		bytes += cmd.Bytes()
	}
	request := make([]byte, 0, bytes)
	for _, cmd := range commands {
		request = resp.AppendCommandString(request, cmd...)
	}
	if _, err := c.socket.Write(request); err != nil {
		hungUp("the connection has ended", err)
	}
}

// receive returns the next reply or message. what names its cause.
func (c *conn) receive(what string) resp.Value {
	o := c.owner
	began, stage := o.site.now(), o.stage.Load()
	v := c.read(what)
	c.check(what, v)
	noMajority := o.event.has(stopsAll) && stage != afterEvent && o.stage.Load() != beforeEvent
	// Each command of a pipeline may need a round trip between nodes, and the replies may come together.
	limit := o.longestWait + time.Duration(c.depth)*20*time.Millisecond
	if wait := o.site.now().Sub(began); o.longestWait > 0 && wait > limit && !o.patient && !noMajority {
		failf("%s waits for %v", what, wait)
	}
	return v
}

// read is receive without its checks.
func (c *conn) read(what string) resp.Value {
	raw, err := proctest.ReadReply(c.in)
	if err != nil {
		hungUp("no reply to "+what, err)
	}
	v, _, err := resp.Decode(raw)
	if err != nil {
		failf("the reply to %s: %v", what, err)
	}
	return v
}

var (
	aboutMemory = regexp.MustCompile(`\b(OOM|memory)\b`)
	aboutLeader = regexp.MustCompile(`^(UNKNOWN|TRYAGAIN|CLUSTERDOWN) `)
)

// check looks for errors in all parts of a reply.
func (c *conn) check(what string, v resp.Value) {
	switch text := v.Err(); {
	case text == "":
	case aboutLeader.MatchString(text) && !aboutMemory.MatchString(text), strings.HasPrefix(text, "LOADING "):
		panic(outage(what + " gets " + text))
	case aboutMemory.MatchString(text) || !c.owner.careless:
		failf("%s gets %s", what, text)
	}
	for _, part := range v.List {
		c.check(what, part)
	}
}

// do sends commands as one pipeline, and returns their replies.
func (c *conn) do(commands ...command) []resp.Value {
	c.send(commands...)
	replies := make([]resp.Value, len(commands))
	for i, cmd := range commands {
		replies[i] = c.receive(cmd[0])
	}
	return replies
}

// info is the text of INFO.
type info string

func (c *conn) info(sections ...string) info {
	return info(c.do(append(command{"INFO"}, sections...))[0].Text)
}

func (i info) has(line string) bool { return strings.Contains(string(i), "\n"+line+"\r") }

func (i info) number(field string) (n int) {
	_, rest, _ := strings.Cut(string(i), "\n"+field+":")
	if _, err := fmt.Sscan(rest, &n); err != nil {
		failf("the field %s of INFO: %v", field, err)
	}
	return n
}

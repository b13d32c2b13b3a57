package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// client is a client of the cluster. Like real ones, it has a table of the shards' leaders and a connection to each node,
// follows MOVED, and tries again after CLUSTERDOWN. It sends one command at a time.
type client struct {
	w      *World
	name   string
	script script
	leader map[int]*server // by slot
	lines  map[*server]*line

	args     []string // the command under way; nil: none
	form     form
	since    time.Duration
	tries    int
	patience time.Duration // the longest time for a reply; 0: any
	db       int           // that it selects on each connection
	readonly bool          // it reads from any replica: see CLIENT READONLY
}

// script decides which commands a client sends, and checks the replies.
type script interface {
	next() []string
	// replied checks the reply to the last command.
	replied(args []string, r nodetest.Reply)
	// unclear is called instead if it is not known whether the last command took effect. If it did, that happened
	// since the time when it was sent, and before any command that the client sends from now on. With late, it may also
	// take effect at any later time.
	unclear(args []string, sent time.Duration, late bool)
	// refused is called instead if the server has refused to write, so the command has no effect.
	refused()
}

// line is a connection of a client to a server.
type line struct {
	c      *client
	to     *server
	line   *nodetest.Line
	life   int
	busy   bool // the client's command was sent on it, and has no reply
	number int  // of the command
	left   bool // the client has closed the connection
	skips  int  // replies that belong to no command of the client's script

	parts   int    // replies to come of a transaction with a script; 0: there is none
	refusal string // the first of them that is an error

	orphan func(reply string) // receives the reply if no client owns the connection: see World.order and links.Forward

	impatient *links // of the node that awaits the reply to a forwarded command, and may abandon it
}

func (w *World) newClient(name string, s script) *client {
	c := &client{w: w, name: name, script: s, leader: map[int]*server{}, lines: map[*server]*line{}}
	if len(w.clients)%2 == 0 { // the others may still talk to a leader that everybody else has left
		c.patience = w.Plan.Patience
	}
	w.clients = append(w.clients, c)
	c.rest()
	return c
}

// rest waits until it is time for the next command.
func (c *client) rest() {
	think := c.w.Plan.Think
	switch c.script.(type) {
	case *documenter, *meter: // they need many commands to get past creating their keys
		think = min(think, 200*time.Millisecond)
	}
	c.w.rest(think, c.next)
}

// next begins the next command.
func (c *client) next() {
	if c.w.healing {
		return
	}
	c.begin(c.script.next())
}

func (c *client) begin(args []string) {
	c.args, c.form, c.since, c.tries = args, c.drawForm(args), c.w.Elapsed(), 0
	c.send()
}

// slot returns the slot of the present command.
func (c *client) slot() int {
	switch {
	case len(c.args) == 0:
		return 0
	case len(c.args) > 3 && (c.args[0] == "EVAL" || c.args[0] == "BLMPOP" || c.args[0] == "ORIGIN"):
		return cache.Slot([]byte(c.args[3]))
	case c.args[0] == "XREADGROUP":
		return cache.Slot([]byte(entries))
	case len(c.args) > 2 && (c.args[0] == "OBJECT" || c.args[0] == "XGROUP" || c.args[0] == "MSETEX"):
		return cache.Slot([]byte(c.args[2]))
	case len(c.args) > 1:
		return cache.Slot([]byte(c.args[1]))
	}
	return 0
}

// send sends the present command to the leader that the client knows, or to any node.
func (c *client) send() {
	w := c.w
	to := c.leader[c.slot()]
	if to == nil || !to.up || c.readonly && c.tries == 0 {
		to = w.anyServer()
	}
	if !to.up {
		c.again()
		return
	}
	l := c.lines[to]
	if l == nil {
		l = &line{c: c, to: to, life: to.lives}
		l.line = w.Line(to.host, to.member.Node, func() time.Duration { return w.net.delay() }, l.replied, l.lost)
		c.lines[to] = l
		to.lines = append(to.lines, l)
		if c.db != 0 {
			l.skips++
			l.line.Send(resp.AppendCommandString(nil, "SELECT", strconv.Itoa(c.db)))
		}
		if c.readonly && !w.Plan.Replicated {
			l.skips++
			l.line.Send(resp.AppendCommandString(nil, "READONLY"))
		}
	}
	l.busy = true
	if c.patience != 0 {
		number := w.Commands
		l.number = number
		w.After(c.patience, func() {
			if l.busy && l.number == number {
				l.abandon()
			}
		})
	}
	if p, exact := c.script.(*private); exact {
		p.sending()
	}
	w.Commands++
	w.Tracef("%s sends %.100q to %s", c.name, c.args, to.name)
	l.sendForm()
}

// again sends the command again after a while, to any node.
func (c *client) again() {
	c.tries++
	delete(c.leader, c.slot())
	c.w.rest(max(c.w.Plan.Think, min(100*time.Millisecond, time.Duration(c.tries)*5*time.Millisecond)), c.send)
}

// lost notes the end of the connection.
func (l *line) lost() {
	c := l.c
	l.line.Cut()
	if c == nil {
		if then := l.orphan; then != nil {
			l.orphan = nil
			then("")
		}
		return
	}
	if c.lines[l.to] == l {
		delete(c.lines, l.to)
	}
	if !l.busy {
		return
	}
	l.busy = false
	c.w.Tracef("%s has lost the connection to %s", c.name, l.to.name)
	if l.line.Withdrawn() { // the checks of the script notice if the command has had an effect all the same
		c.w.sometimes("command withdrawn")
		c.again()
		return
	}
	_, exact := c.script.(*private)
	c.unclear(c.w.Plan.forwards() || exact && c.w.Plan.Replicated) // the command, or a follower's entry, may be on its way to the leader
}

// abandon closes the connection because the reply takes too long. The node may still execute the command.
func (l *line) abandon() {
	c := l.c
	c.w.sometimes("timeout")
	c.w.Tracef("%s waits no longer for %s", c.name, l.to.name)
	l.left, l.busy = true, false
	l.line.Close()
	delete(c.lines, l.to)
	delete(c.leader, c.slot())
	c.unclear(true)
}

func (c *client) unclear(late bool) {
	c.w.sometimes("unclear outcome")
	args := c.args
	c.args = nil
	c.script.unclear(args, c.since, late)
	c.rest()
}

func (l *line) replied(r nodetest.Reply) {
	c, w := l.c, l.c.w
	w.Tracef("%s gets %.100q from %s", c.name, r.Raw, l.to.name)
	if l.left {
		return
	}
	if l.skips > 0 {
		l.skips--
		return
	}
	if !l.busy {
		w.Failf("%s: a reply without a command from %s: %.100q", c.name, l.to.name, r.Raw)
		return
	}
	r, complete := l.unwrap(r)
	if !complete {
		return
	}
	l.busy = false
	if text, failed := strings.CutPrefix(string(r.Raw), "-"); failed {
		word, rest, _ := strings.Cut(strings.TrimSpace(text), " ")
		switch word {
		case "MOVED":
			slot, address, _ := strings.Cut(rest, " ")
			c.moved(slot, address)
			return
		case "NOSCRIPT":
			w.sometimes("reply: " + word)
			c.form.digest = false
			c.send()
			return
		case "CLUSTERDOWN", "LOADING":
			w.sometimes("reply: " + word)
			c.again()
			return
		case "UNKNOWN":
			w.sometimes("reply: " + word)
			_, exact := c.script.(*private) // the write may follow later reads, which its model cannot predict
			c.unclear(exact)
			return
		case "MISCONF", "OOM":
			w.sometimes("reply: " + word)
			c.args = nil
			c.script.refused()
			c.rest()
			return
		}
	}
	args := c.args
	c.args = nil
	w.Answered++
	if c.form.eval != nil {
		w.sometimes("script run")
	}
	c.script.replied(args, r)
	c.rest()
}

// moved follows a redirection.
func (c *client) moved(slot, address string) {
	w := c.w
	w.sometimes("reply: MOVED")
	if w.Plan.servesAll() {
		w.Failf("%s: a server for plain clients replies MOVED to %q", c.name, c.args)
	}
	if slot != strconv.Itoa(c.slot()) {
		w.Failf("%s: MOVED names slot %s, but %q has slot %d", c.name, slot, c.args, c.slot())
	}
	i := slices.IndexFunc(w.servers, func(s *server) bool { return s.client == address })
	if i < 0 { // the server was removed
		w.sometimes("MOVED to a removed server")
		c.again()
		return
	}
	to := w.servers[i]
	c.leader[c.slot()] = to
	if c.tries++; c.tries > 3 {
		w.rest(max(w.Plan.Think, 10*time.Millisecond), c.send)
		return
	}
	c.send()
}

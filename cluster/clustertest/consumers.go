package clustertest

import (
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// consumers share the numbered entries of a stream as a group. A client that has lost a reply finds its entries among those that it has
// yet to acknowledge. No entry may be lost or delivered as a new one twice, whichever leaders die. A producer that has lost
// a reply sends its message again, if it has named it with IDMP.
type consumers struct {
	w       *World
	created bool            // the group exists
	state   []entryState    // by number
	acked   map[string]acks // by id
	deleted map[int]bool    // by number: a client may have deleted the entry
}

type entryState uint8

const (
	entrySent      entryState = iota // the outcome of XADD is not known
	entryAdded                       // XADD was acknowledged
	entryDelivered                   // a client has received the entry as a new one
)

// acks are the acknowledgements of an entry. Several clients may have received it.
type acks struct {
	sent int
	done bool // XACK has removed the entry from those that are pending
}

const (
	entries     = "entries" // the stream
	staleMillis = "200"     // after which consumers claim the entries of others
)

// consumer is the script of a client that either adds entries or consumes them.
type consumer struct {
	*consumers
	name string
	adds bool
	todo []received // entries to acknowledge

	names  bool     // the stream remembers the names of messages for the whole run
	repeat []string // the named message whose outcome is not known
}

type received struct {
	id     string
	number int
}

func (c *consumer) next() []string {
	r := c.w.Rand
	switch {
	case !c.created:
		return []string{"XGROUP", "CREATE", entries, "g", "0", "MKSTREAM"}
	case c.repeat != nil:
		return c.repeat
	case c.adds && !c.names && r.IntN(4) == 0:
		return []string{"XCFGSET", entries, "IDMP-DURATION", "86400"}
	case c.adds:
		c.state = append(c.state, entrySent)
		n := strconv.Itoa(len(c.state) - 1)
		if c.names && r.IntN(4) > 0 {
			c.repeat = []string{"XADD", entries, "IDMP", c.name, n, "*", "n", n}
			return c.repeat
		}
		return []string{"XADD", entries, "*", "n", n}
	case len(c.todo) > 0:
		return c.settle()
	}
	count := strconv.Itoa(1 + r.IntN(4))
	switch r.IntN(6) {
	case 3:
		return []string{"XREADGROUP", "GROUP", "g", c.name, "COUNT", count, "BLOCK", strconv.Itoa(1 + r.IntN(400)), "CLAIM", staleMillis, "STREAMS", entries, ">"}
	case 0:
		return []string{"XREADGROUP", "GROUP", "g", c.name, "COUNT", count, "STREAMS", entries, "0"}
	case 1:
		return []string{"XAUTOCLAIM", entries, "g", c.name, staleMillis, "0", "COUNT", count}
	case 2:
		return []string{"XREADGROUP", "GROUP", "g", c.name, "COUNT", count, "STREAMS", entries, ">"}
	}
	return []string{"XREADGROUP", "GROUP", "g", c.name, "COUNT", count, "BLOCK", strconv.Itoa(1 + r.IntN(400)), "STREAMS", entries, ">"}
}

// settle returns the command that acknowledges or releases the next entry.
func (c *consumer) settle() []string {
	e, how := c.todo[0], c.w.Rand.IntN(6)
	if c.todo = c.todo[1:]; how == 0 {
		return []string{"XNACK", entries, "g", "FAIL", "IDS", "1", e.id}
	}
	if c.acked[e.id] = (acks{c.acked[e.id].sent + 1, c.acked[e.id].done}); how > 1 {
		return []string{"XACK", entries, "g", e.id}
	}
	if c.deleted == nil {
		c.deleted = map[int]bool{}
	}
	c.deleted[e.number] = true
	return []string{"XACKDEL", entries, "g", "ACKED", "IDS", "1", e.id}
}

func (c *consumer) replied(args []string, r nodetest.Reply) {
	switch {
	case args[0] == "XGROUP":
		c.created = true
	case r.Kind == resp.KindError && strings.Contains(string(r.Text), " needs level 4,"): // the cluster is being upgraded
	case r.Kind == resp.KindError:
		c.w.Failf("types:T23: the reply to %q is %q", args, r.Raw)
	case args[0] == "XCFGSET":
		c.names = true
	case args[0] == "XNACK":
	case args[0] == "XADD":
		c.repeat = nil
		if n, _ := strconv.Atoi(args[len(args)-1]); c.state[n] == entrySent {
			c.state[n] = entryAdded
		}
	case args[0] == "XACK", args[0] == "XACKDEL":
		id, found := args[len(args)-1], r.Int == 1 || len(r.List) == 1 && r.List[0].Int == 1
		switch a := c.acked[id]; {
		case found && a.done:
			c.w.Failf("types:T23: XACK has removed the entry %s twice", id)
		case found:
			c.acked[id] = acks{a.sent, true}
			c.w.sometimes("entry: acknowledged")
		case a.sent == 1:
			c.w.Failf("types:T23: XACK does not find the entry %s, which the client has received", id)
		}
	case r.Null:
		c.w.sometimes("entry: none")
	case args[0] == "XAUTOCLAIM":
		c.receive(args, r.List[1].List, false)
	default:
		c.receive(args, r.List[0].List[1].List, args[len(args)-1] == ">")
	}
}

// receive notes entries that the client has received. With reads set they are new, except for those that CLAIM shows with earlier deliveries.
func (c *consumer) receive(args []string, list []resp.Value, reads bool) {
	for _, e := range list {
		id, fresh := string(e.List[0].Text), reads && (len(e.List) == 2 || e.List[3].Int == 0)
		n, err := strconv.Atoi(string(e.List[1].List[1].Text))
		if err != nil || fresh && c.state[n] == entryDelivered {
			c.w.Failf("types:T23: %q returns the entry %s with the number %d as a new one, but a client has received it before", args, id, n)
			return
		}
		if fresh {
			c.state[n] = entryDelivered
			c.w.sometimes("entry: delivered")
		} else {
			c.w.sometimes("entry: delivered again")
		}
		c.todo = append(c.todo, received{id, n})
	}
}

func (c *consumer) unclear([]string, time.Duration, bool) {}
func (c *consumer) refused()                              {}

// check reads the stream after the run. Each entry was acknowledged, waits for that, or was not delivered yet.
func (c *consumers) check() {
	if !c.created {
		return
	}
	read := func(args ...string) (v resp.Value) {
		for _, s := range c.w.servers {
			if v, _, _ = resp.Decode([]byte(c.w.ask(s, args...))); v.Kind != resp.KindError {
				return v
			}
		}
		c.w.Failf("types:T23: no server replies to %q: %s", args, v.Text)
		return v
	}
	pending := map[string]bool{}
	for _, p := range read("XPENDING", entries, "g", "-", "+", "1000000").List {
		id := string(p.List[0].Text)
		if pending[id] = true; c.acked[id].done {
			c.w.Failf("types:T23: the entry %s is pending, although it was acknowledged", id)
		}
	}
	fresh, found := map[string]bool{}, make([]bool, len(c.state))
	if v := read("XREADGROUP", "GROUP", "g", "last", "STREAMS", entries, ">"); !v.Null {
		for _, e := range v.List[0].List[1].List {
			fresh[string(e.List[0].Text)] = true
		}
	}
	for _, e := range read("XRANGE", entries, "-", "+").List {
		id := string(e.List[0].Text)
		n, _ := strconv.Atoi(string(e.List[1].List[1].Text))
		switch {
		case found[n]:
			c.w.Failf("types:T23: the stream has the entry %d twice", n)
		case fresh[id] && (c.state[n] == entryDelivered || pending[id] || c.acked[id].sent > 0):
			c.w.Failf("types:T23: the entry %s is new again", id)
		case !fresh[id] && !pending[id] && c.acked[id].sent == 0:
			c.w.Failf("types:T23: the entry %s with the number %d is lost: it is neither new nor pending, and nobody has acknowledged it", id, n)
		}
		found[n] = true
	}
	for n, state := range c.state {
		if state != entrySent && !found[n] && !c.deleted[n] {
			c.w.Failf("types:T23: the entry with the number %d is not in the stream", n)
		}
	}
}

package replicatest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"

	"duva/cluster/internal/bufpool"
	"duva/cluster/replica"
	"duva/raft"
)

// client reads and writes registers. It sends a pipeline of operations to the node that it takes for the leader, and
// tries another node after a redirection or if the node is down.
type client struct {
	w    *World
	i    int
	rand *rand.Rand
	at   []int  // by group: the node to ask
	open int    // operations that wait for an answer
	conn uint64 // counts the connections
}

// op is an operation of a client, or of the operator.
type op struct {
	id     uint64
	node   *node
	group  raft.Group
	of     raft.OutcomeOf
	client *client
	conn   uint64 // the client's connection at the call; it ignores answers on an earlier one

	kind  uint8
	key   uint16
	value int64
	data  []byte     // the proposed command
	asked raft.Index // the commit index at the call

	called, ended uint64 // from World.moment; ended 0: no answer came
	result        raft.Result
	answer        int64 // the value read, or the sum after an addition
	answered      bool  // answer is known
}

func newClient(w *World, i int) *client {
	c := &client{w: w, i: i, rand: rand.New(rand.NewPCG(w.Plan.Seed, 0x6702<<16|ofClients<<8|uint64(i))),
		at: make([]int, w.Plan.Groups)}
	for g := range c.at {
		c.at[g] = (int(g) + i) % w.Plan.Nodes
	}
	c.later(c.think())
	return c
}

// think returns how long the client waits between two pipelines.
func (c *client) think() time.Duration {
	most := int64(2 * time.Second / time.Duration(max(1, c.w.Plan.Rate)))
	return time.Duration(c.rand.Int64N(most)) * time.Duration(c.w.Plan.Clients)
}

func (c *client) later(d time.Duration) { c.w.sim.After(d+time.Microsecond, c.call) }

// call sends a pipeline if the previous one is answered.
func (c *client) call() {
	w := c.w
	if w.healing {
		return
	}
	if c.open > 0 && c.rand.IntN(1000) < w.Plan.Faults.Disconnect {
		c.conn++
		c.open = 0
		w.sometimes("client gone")
	}
	if c.open == 0 {
		g := raft.Group(c.rand.IntN(w.Plan.Groups))
		for range 1 + c.rand.IntN(w.Plan.Pipeline) {
			c.callOne(g)
		}
	}
	c.later(c.think())
}

// callOne sends one operation to a group.
func (c *client) callOne(g raft.Group) {
	w := c.w
	op := &op{node: w.nodes[c.at[g]], group: g, client: c, conn: c.conn, of: raft.OfProposal, key: uint16(c.rand.IntN(w.Plan.Keys))}
	switch n := c.rand.IntN(10); {
	case n < 3:
		op.kind, op.value = setOp, int64(w.lastOp+1)
	case n < 5:
		op.kind, op.value = addOp, int64(1+c.rand.IntN(9))
	default:
		op.kind, op.of = getOp, raft.OfRead
		if n == 8 { // followers confirm reads, too
			op.node = w.nodes[c.rand.IntN(w.Plan.Nodes)]
		}
	}
	if !w.submit(op) {
		c.at[g] = c.rand.IntN(w.Plan.Nodes) // the node is down: try another one
		return
	}
	c.open++
}

// submit sends an operation to its node, and reports whether the node accepted it.
func (w *World) submit(op *op) bool {
	n := op.node
	if !n.up || n.host == nil {
		return false
	}
	w.lastOp++
	op.id = w.lastOp
	w.Tally.Operations++
	w.Tally.Virtual = w.now()
	w.moment++
	op.called = w.moment
	op.asked = w.ghosts[op.group].known()
	ok := false
	switch op.of {
	case raft.OfProposal:
		padding := 0
		if c := op.client; c != nil {
			padding = c.rand.IntN(w.Plan.Padding + 1)
		}
		op.data = encodeCommand(op.id, op.kind, op.key, op.value, padding)
		ok = n.host.Propose(op.group, raft.Proposal{ID: op.id, Data: bufpool.Own(op.data), Sum: replica.Sum(op.data)})
	case raft.OfRead:
		ok = n.host.Read(op.group, raft.Read{ID: op.id})
	}
	if ok {
		w.ops[op.id] = op
		w.ghosts[op.group].history(op)
	}
	return ok
}

// done implements replica.Ports.Done. It checks raft:I12, raft:I18 and raft:I20 for an outcome.
func (n *node) done(g raft.Group, o raft.Outcome) {
	w := n.w
	op := w.ops[o.ID]
	if op == nil || op.node != n || op.group != g || op.of != o.Of {
		w.Failf("n%d group %d: raft:I18: outcome %+v fits no open operation", n.i, g, o)
		return
	}
	delete(w.ops, o.ID)
	if w.Plan.Sabotage == SabotageAnswer && op.of == raft.OfProposal && op.id%8 == 0 {
		o.Result = raft.Committed + raft.NotExecuted - min(o.Result, raft.NotExecuted)
	}
	op.result = o.Result
	n.say("g%d op %d: %s", g, op.id, showOutcome(&o))
	if w.dark {
		return
	}
	if op.of != raft.OfProposal && op.of != raft.OfRead {
		w.operated(op, &o)
		return
	}
	if most := cmp.Or(w.Plan.Raft.DataMax, raft.MaxData); len(op.data) > most && o.Result != raft.NotExecuted || len(op.data) <= most && o.Why == raft.TooLarge {
		w.Failf("n%d group %d: raft:I20: command %d has %d bytes, the limit is %d, and its outcome was %+v", n.i, g, op.id, len(op.data), most, o)
	}
	switch o.Result {
	case raft.Committed:
		w.moment++
		op.ended = w.moment
		n.committed(op, &o)
	case raft.NotExecuted:
		w.Tally.Refused++
		if _, ok := w.ghosts[g].commands[op.id]; ok {
			w.Failf("n%d group %d: raft:I18: command %d is applied, its outcome was %+v", n.i, g, op.id, o)
		}
	default:
		w.Tally.Unknown++
		w.sometimes("unknown outcome")
	}
	if c := op.client; c != nil && c.conn == op.conn {
		c.answered(op, &o)
	}
}

// committed checks the answer of an operation that succeeded.
func (n *node) committed(op *op, o *raft.Outcome) {
	w, s := n.w, n.states[op.group]
	ghost := w.ghosts[op.group]
	if op.of == raft.OfProposal {
		w.Tally.Committed++
		if at := ghost.commands[op.id]; at != o.Index && at != 0 || o.Index == 0 || o.Index > ghost.known() || ghost.committed[o.Index-1].term != o.Term {
			w.Failf("n%d group %d: raft:I18: command %d is at %d, its outcome says %+v", n.i, op.group, op.id, at, *o)
		}
		op.answer, op.answered = s.results[op.id]
	} else {
		w.Tally.Reads++
		if s.at < o.Index {
			w.Failf("n%d group %d: raft:I12: read %d must see entry %d, but the state is at %d", n.i, op.group, op.id, o.Index, s.at)
		}
		if s.at < op.asked {
			w.Failf("n%d group %d: raft:I12: read %d shows the state at %d, but %d was committed before the call", n.i, op.group, op.id, s.at, op.asked)
		}
		op.answer, op.answered = s.values[op.key], true
		if w.Plan.Sabotage == SabotageRead {
			op.answer = s.before[op.key]
		}
	}
}

// answered counts the answer, and chooses the node for the next operation after a refusal.
func (c *client) answered(op *op, o *raft.Outcome) {
	c.open--
	if o.Result == raft.Committed {
		return
	}
	c.at[op.group] = c.rand.IntN(c.w.Plan.Nodes)
	if o.Leader != 0 {
		if at := int(o.Node[0]) - 1; at >= 0 && at < len(c.w.nodes) {
			c.at[op.group] = at
		}
	}
}

// lost ends an operation whose node has stopped, so that no answer will come.
func (w *World) lost(op *op) {
	delete(w.ops, op.id)
	op.result = raft.Unknown
	if c := op.client; c != nil && c.conn == op.conn {
		c.open--
	}
}

// applied checks raft:I15 and raft:I18 when a state machine applies a command.
func (w *World) applied(g raft.Group, id uint64) {
	op := w.ghosts[g].ops[id]
	switch {
	case op == nil:
		w.Failf("group %d: raft:I15: command %d is applied, but no client proposed it", g, id)
	case op.result == raft.NotExecuted:
		w.Failf("group %d: raft:I18: command %d is applied, its outcome was: not executed", g, id)
	}
}

func showOutcome(o *raft.Outcome) string {
	switch o.Result {
	case raft.Committed:
		return fmt.Sprintf("committed %d/%d", o.Index, o.Term)
	case raft.NotExecuted:
		return "not executed: " + o.Why.String()
	}
	return "unknown"
}

package session

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/session/trait"
	"duva/resp"
)

// Routes say where the commands for the keys of each shard run, as this node knows it. They never change: a new table
// replaces the old one. A node that stands alone has none.
type Routes struct {
	Member  bool     // false: the node is not a member of the cluster yet, or any longer
	Replica bool     // clients see this node as a replica: it refuses writes without keys, such as FLUSHALL
	Level   int      // of the cluster, at least level.Floor; 0: see KnowsCluster
	Shards  []Route  // by shard
	Peers   []string // where the other members that this node is connected to expect nodes
	Absent  int      // the number of the remaining members

	ShowsReplica bool // HELLO calls this node a replica, although it may accept writes
	Loading      bool // a replica of this node has yet to load its snapshot, or to apply its log

	// Databases is the number of databases on which all members have agreed. 0: they have not, and a sharded cluster has only database 0.
	Databases int

	// Layout has the present shards as these routes know them, and never splits. The keyspace of the node may be ahead
	// of it or behind it. Shards has a zero Route for all other numbers. SetRoutes replaces nil by the first shards.
	Layout *cache.Layout

	inherited []int // shards without a leader for which Keeps is true
}

// KnowsCluster reports whether the node has the topology of a cluster. It need not be a member.
func (r *Routes) KnowsCluster() bool { return r.Level != 0 }

// Route says where the commands for the keys of one shard run.
type Route struct {
	Led     bool   // on this node, which leads the shard
	Held    bool   // this node has a complete replica, which READONLY connections may read
	Address string // host:port of the leader, for MOVED; "": no leader is known
	Peer    string // host:port where the leader expects other nodes
	Voters  int    // the number of the shard's voting replicas; 0: unknown

	// The shard is in this node's part: a client may take the node for its master, even if Led is false.
	Flushed bool // FLUSHALL and FLUSHDB empty it
	Dumped  bool // SYNC sends it
}

// Shows reports whether commands without keys, such as DBSIZE and SCAN, see the items of a shard: those that this node leads,
// or all if clients see the node as a replica. So each key counts once among the masters.
func (to *Routes) Shows(shard int) bool { return to.Replica || to.Keeps(shard) }

// Uncounted reports whether the node cannot count its keys, because it loads them. A node that serves a shard counts
// only those that it serves, which are complete. to may be nil.
func (to *Routes) Uncounted() bool {
	return to != nil && to.Loading && !slices.ContainsFunc(to.Shards, func(r Route) bool { return r.Led })
}

// leader returns the address of the node that leads the shard of a key.
func (to *Routes) leader(key []byte) string {
	return to.Shards[to.Layout.Shard(to.Layout.Slot(key))].Address
}

// Errors of redis src/cluster.c, db.c and server.c.
const (
	errCrossSlot   = "CROSSSLOT Keys in request don't hash to the same slot"
	errWatchBeside = "CROSSSLOT Keys of WATCH and EXEC must be in the same shard"

	errNoMember = "CLUSTERDOWN The cluster is down"
	errNoLeader = "CLUSTERDOWN Hash slot not served"
	errReplica  = "READONLY You can't write against a read only replica."
	errSwapDB   = "ERR SWAPDB is not allowed in cluster mode"
	errAlone    = "ERR This instance has cluster support disabled"
)

// SetRoutes puts new routes in force, from the next round of each session on. nil: the node stands alone.
func (sh *Shared) SetRoutes(r *Routes) {
	if r != nil {
		sh.complete(r, sh.Routes())
	}
	sh.routes.Store(r)
	sh.checkReplicas()
}

// Routes returns the routes in force.
func (sh *Shared) Routes() *Routes { return sh.routes.Load() }

// Reroute decides again where the rest of batch n runs, which its shard has not run. It answers the commands that this
// node must not run, in their order, up to the first one that is to run here or has to wait for a leader. If none is
// left, the batch is complete. With giveUp it answers all of them. forward reports whether the next command, or the whole transaction,
// has to be forwarded to the leader of its shard. If the shard has split, the targets and batches of the round change.
func (s *Session) Reroute(r *Round, n int, giveUp bool) (waits, forward bool) {
	if d := s.division; d != nil {
		giveUp = giveUp || d.givenUp
		d.givenUp = giveUp
	}
	before := r.routes
	r.routes = s.adopt()
	if r.txns.on {
		if giveUp || r.routes != before || r.forwardsTxns() {
			s.readmit(r)
		}
		return false, false
	}
	if r.hasTxnPart(n) {
		s.pause.misses = false
		return s.rerouteTxnPart(r, n, giveUp)
	}
	if r.routes != nil && r.batches[n].First != nil && !r.routes.Layout.Has(r.targets[n]) {
		s.followSplit(r, n)
	}
	b := &r.batches[n]
	defer func() { s.pause.misses = false }()
	if r.kind == Exec && b.First != nil {
		return s.rerouteExec(r, giveUp)
	}
	for i := r.emitted; b.First != nil; i++ {
		c := &r.calls[i]
		if c.by != n {
			continue
		}
		if c.Answered() { // its origin has the new values, so no other node must run it again
			c.Complete()
			b.First, b.Waits = c.Next, 0
			b.Ran++
			continue
		}
		text := errNoMember
		if r.routes != nil { // else the node has left the cluster
			text, waits = s.redirectInOrder(r.routes, c.Cmd, c.Args)
		}
		if s.forwards(text) && s.continuesAtReplica(r.routes, b) {
			text = ""
		}
		s.pause.misses = false
		forward = s.forwards(text) || r.kind == Flush && strings.HasPrefix(text, "MOVED ")
		if giveUp && (text == "" || forward) {
			text, forward = s.breakChainOf(r.targets[n], errNoLeader), false
		}
		if text == "" {
			return waits, false
		}
		if c.Job != nil { // the command has run in slices here
			c.Job.Abandon()
			c.Job = nil
		}
		if forward {
			return false, true
		}
		c.refused = true
		c.From = b.Reply.Mark()
		b.Reply.Error(s.worded(s.withStreamIDs(text, c.Cmd, c.Args)))
		c.To = b.Reply.End(c.From)
		b.First = c.Next
	}
	return false, false
}

// Mode returns the name by which clients know whether the node belongs to a cluster.
func (sh *Shared) Mode() string {
	if sh.Routes() == nil || sh.LooksStandalone() {
		return "standalone"
	}
	return "cluster"
}

// readOnly: READONLY and READWRITE
func readOnly(s *Session, args [][]byte, out *resp.Reply) {
	if !s.sharded(s.shared.Routes()) {
		out.Error(errAlone)
		return
	}
	s.readOnly = cache.Is(args[0], "readonly")
	s.revision++
	out.OK()
}

// asking: ASKING. Clients send it after an ASK redirection, which no node returns.
func asking(s *Session, _ [][]byte, out *resp.Reply) {
	if !s.sharded(s.shared.Routes()) {
		out.Error(errAlone)
		return
	}
	out.OK()
}

// redirect returns the error for a command that this node of a cluster must not run, or "". waits reports whether the
// command has to wait until a leader of its shard is known.
func (s *Session) redirect(to *Routes, cmd *cache.Command, args [][]byte) (text string, waits bool) {
	if text = cmd.Refusal(args, to.Level); text != "" && to.Member {
		return text, false
	}
	if cmd == s.shared.exec && s.multi != nil {
		if s.dividesTxn(to) {
			return "", false
		}
		return s.redirectExec(to, s.multi.slot, s.multi.any&cache.Write != 0, s.watches != nil)
	}
	if cmd.FirstKey == 0 && to.Member && isPart(cmd) && !to.Layout.Has(ShardOf(to.Layout, cmd, args)) {
		return errSplit, false
	}
	if s.whole() {
		return s.redirectWhole(to, cmd, args)
	}
	if s.db != 0 && cmd.Scope != cache.ScopeSession && s.oneDatabase(to) { // the client has selected it before this node was a member
		return errSelect, false
	}
	keys, _ := cmd.CountKeys(args)
	if keys == 0 {
		switch {
		case cmd == s.shared.flushSlot:
			return s.routeFlushSlot(to, args)
		case isPart(cmd) && !to.Member:
			return errNoMember, false
		case isPart(cmd):
			return s.route(to, to.Layout.FirstSlot(ShardOf(to.Layout, cmd, args)), true)
		case s.grown && (s.trusted() || s.division != nil && s.division.whole) && cmd.Has(cache.AllKeys):
			return errSplit, false // the sender expects all keys on this node
		case cmd.Has(cache.Flushes):
			return s.routeFlush(to)
		case cmd == s.shared.swapDB:
			return errSwapDB, false
		case to.Uncounted() && cmd.Has(cache.AllKeys) && !s.seesWhole():
			return ErrLoading, false
		case !to.Member && cmd.Has(cache.AllKeys) && s.seesWhole() && cmd.Name != "dbsize":
			return errNoMember, false // DBSIZE stays, because it shows an operator that a removed node is empty
		case to.Replica && cmd.Flags&cache.Write != 0 && cmd.Scope != cache.ScopeNode: // every node can change the libraries of functions
			return errReplica, false
		}
		return "", false
	}
	if s.hearsAll(to, cmd) || cmd.Has(trait.Unrouted) {
		return "", false
	}
	slot := to.Layout.Slot(args[cmd.KeyAt(args, 0)])
	for i := 1; i < keys; i++ {
		if !s.together(to.Layout, cmd, slot, to.Layout.Slot(args[cmd.KeyAt(args, i)])) {
			if s.mayDivideTxn(to) && s.shared.divisible(cmd, args) {
				break
			}
			if !to.Member && s.seesWhole() && cmd.Separable(args) { // a member divides it, so the client should retry
				break
			}
			return errCrossSlot, false
		}
	}
	if !to.Member {
		return errNoMember, false
	}
	writes := s.readOnly && (mayWrite(cmd, s.flagsOf(cmd, args)) || cmd.Blocks(args)) // other clients use only the leader
	writes = writes || s.readOnly && cmd.Has(trait.Barrier)
	if text, waits = s.route(to, slot, writes); s.oneDatabase(to) && !waits && (text == "" || s.forwards(text)) {
		text = cmp.Or(s.singleDatabase(cmd, args), text)
	}
	return text, waits
}

// unbracket gives an IPv6 address the form of Redis, which clients split at the last colon.
var unbracket = strings.NewReplacer("[", "", "]", "")

// route returns the error for commands with keys of a slot that this node must not run, or "". waits reports whether they
// have to wait until a leader of the shard is known.
func (s *Session) route(to *Routes, slot int, writes bool) (text string, waits bool) {
	route := &to.Shards[to.Layout.Shard(slot)]
	switch {
	case route.Led, s.readOnly && route.Held && !writes && !s.pause.misses:
		return "", false
	case route.Address != "":
		return "MOVED " + strconv.Itoa(slot) + " " + unbracket.Replace(route.Address), false
	case s.pause.hopeless:
		return errNoLeader, false
	}
	return "", true
}

// shardOf returns the shard of a command's keys, or several if it has none. redirect has refused commands with keys of
// several shards.
func shardOf(keys []cache.Key) int {
	if len(keys) == 0 {
		return several
	}
	return int(keys[0].Shard)
}

// ReadOnly reports whether READONLY is in effect.
func (s *Session) ReadOnly() bool { return s.readOnly }

// adviceReplicated follows CROSSSLOT for a client that knows no clusters, and so cannot keep to slots.
const adviceReplicated = ": give the keys the same {tag}, or run the nodes with --replicated, which has no such limit"

// adviceGrown takes its place in a cluster that was replicated.
const adviceGrown = ": the cluster has become sharded, so give the keys the same {tag}"

// movedNowhere tells another node that its command has not run here, so that it goes on looking for the leader.
const movedNowhere = "MOVED 0 ?:0"

// worded returns an error in the words that suit the session's client. The first word stays, because libraries decide by it whether to try
// again.
func (s *Session) worded(text string) string {
	crosses := text == errCrossSlot || text == errWatchBeside
	switch {
	case s.trusted() && (text == errSplit || crosses && s.shared.Routes().HasSplit()): // the sender knows other shards
		return movedNowhere
	case s.division != nil && crosses:
		return errSplit
	case s.grown && crosses:
		return text + adviceGrown
	case s.shared.mode != sharded && text == errNoLeader && s.relay:
		return movedNowhere
	case text == errNoLeader && s.shared.LooksStandalone():
		return cache.NoLeader.Fault(nil)
	case s.whole() && text == errNoMember:
		return "CLUSTERDOWN this node has not joined the other nodes yet, or has left them: see HEALTH FINDINGS"
	case crosses && s.shared.forwards.Load():
		return text + adviceReplicated
	}
	return text
}

// Relays reports whether the session stands for another node: see Relay.
func (s *Session) Relays() bool { return s.relay }

// passesRestore reports whether a command may run while the cluster restores its keys. Those of the restore come from
// another node. An operator may have to add or remove nodes so that it can end.
func (s *Session) passesRestore(cmd *cache.Command, flags cache.Flags) bool {
	manages := strings.HasPrefix(cmd.Name, "cluster|") && flags&cache.Write == 0 &&
		(flags&cache.Admin != 0 || cmd.Name == "cluster|members")
	return flags&cache.Loading != 0 || s.trusted() || manages
}

package session

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/cluster/internal/level"
	"duva/resp"
)

// With --redirect forward, a client knows one node only, and must never get that node's part of a result as the whole. So the session
// divides a command for all keys, for keys of several shards, or about all subscribers. It runs the parts one after another, as if the
// client had sent them: each on this node or on the leader of its shard, with the usual waits for a leader. Their replies do not leave,
// but are joined into one.
//
//	DBSIZE      -> shardsize 0, shardsize 1, ...     the sum
//	MGET a b c  -> MGET a c, MGET b                  the values in the order of the keys
//	PUBSUB ...  -> the same command on each node     the sums, or all names
//	ORIGIN ...  -> the same command on each leader   see eachLeader
//
// The parts of a command for several keys do not depend on each other, so they share a round: see wave.
//
// A part that fails ends the command with its error. If another one may have written, that error is UNKNOWN.

const errWholeQueued = "ERR a transaction runs on one shard, so it cannot have a command for the keys or subscribers of all nodes: send the command by itself"

const errOutcomeUnknown = "UNKNOWN the outcome of this command is not known"

// division is a divided command that is under way.
type division struct {
	cmd      *cache.Command
	args     [][]byte     // copies
	silent   bool         // CLIENT REPLY drops the reply
	forwards bool         // parts for other nodes are forwarded, also if the client follows redirections
	whole    bool         // it has begun in a replicated cluster
	serial   bool         // the driver takes one part at a time: see Round.Supply
	vital    bool         // it is a transaction that writes: see resp.Reply.Vital
	layout   cache.Layout // by which the joiner has planned the present part
	joiner
	parallel *parallelRead // replaces the command and its joiner; may be nil
	txn      *dividedTxn   // replaces the joiner of EXEC; may be nil

	peer    string     // the node that runs the present part; "": the part decides
	routes  *Routes    // by which the last part has run
	emitted resp.Reply // scratch memory for the reply to the present part
	reply   []byte     // as far as it has been emitted
	bytes   int64      // of all replies to parts
	fault   string     // that has ended the command
	changed bool       // a part may have written
	givenUp bool       // a part has waited for a leader in vain, so the others do not wait
	booked  bool       // it is a sweep that SweepMemory knows
	ended   bool       // the next round has the reply
}

// joiner plans the parts of a command, and joins their replies.
type joiner interface {
	// next returns the next part and the node for it, which may be "". args is nil after the last part.
	// If the shard of the part splits, next is called again without add.
	next() (args [][]byte, peer string)
	// add takes the reply to that part, which is no error. Only a node that cannot be reached may give one.
	add(reply resp.Value)
	// join appends the reply to the whole command.
	join(to *resp.Reply)
}

// wave has parts that run side by side, and takes their replies in their order.
type wave interface {
	// beside returns the part that is i places behind the next one, or nil.
	beside(i int) [][]byte
}

// wave returns nil if the parts run one after another. d may be nil.
func (d *division) wave() wave {
	switch {
	case d == nil, d.serial:
		return nil
	case d.parallel != nil:
		return d.parallel
	case d.txn != nil:
		return d.txn
	}
	w, _ := d.joiner.(wave)
	return w
}

// admitWave adds further parts to a round that has the first one. Those that cannot join it get a later one.
func (s *Session) admitWave(r *Round, w wave, seed uint64) {
	for r.kind == Spread && r.hasRoom(1) {
		part := w.beside(r.Requests())
		if part == nil || !s.admit(r, part, seed) {
			break
		}
	}
	r.sized = len(r.calls) // the round with the client's replies has the sizes
}

// seesWhole reports whether the client takes this node for the whole cluster. Sessions of other nodes and of the server's own tools
// address single nodes.
func (s *Session) seesWhole() bool {
	return s.shared.forwards.Load() && !s.relay && !s.forward && s.division == nil
}

// SyncsAllShards reports whether an ORIGIN SYNC without a key also covers the shards that other nodes lead.
func (s *Session) SyncsAllShards() bool { return s.whole() || s.seesWhole() }

// needsAll reports whether a command without keys needs shards or subscribers of other nodes.
func needsAll(to *Routes, cmd *cache.Command) bool {
	if cmd.Has(cache.AllKeys | trait.OnOrigins) {
		return cmd.Name == "scan" && len(to.Peers) > 0 || !cmd.Has(cache.Swaps) && !to.leadsAll()
	}
	return cmd.Has(trait.AsksSubscribers) && len(to.Peers) > 0
}

// leadsAll reports whether this node leads all shards.
func (to *Routes) leadsAll() bool {
	return !slices.ContainsFunc(to.Layout.Present(), func(shard int) bool { return !to.Shards[shard].Led })
}

// sharesScripts reports whether a command changes the script caches of other nodes, too, because the client's next
// connection may reach one of them.
func sharesScripts(to *Routes, cmd *cache.Command) bool {
	return cmd.Has(trait.ChangesScripts) && len(to.Peers) > 0
}

// divides reports whether the session divides a command. text is the error that the command would get otherwise.
func (s *Session) divides(to *Routes, cmd *cache.Command, args [][]byte, text string) bool {
	switch {
	case syncsKey(cmd, args), cmd.Has(trait.Barrier) && s.multi != nil:
		return false
	case cmd.Has(trait.Barrier) && s.whole():
		return text == "" && !s.relay && s.division == nil && to.Member && !to.leadsAll()
	case s.whole():
		relayed := len(to.Peers) > 0 && to.Level < level.Broadcast
		publishes := cmd.Flags&cache.PubSub != 0 && (cmd.Flags&cache.MayReplicate != 0 && relayed || needsAll(to, cmd))
		scripts, walks := sharesScripts(to, cmd), cmd.Has(cache.AllKeys) && cmd.Scope == cache.ScopeWalk
		return text == "" && !s.relay && s.division == nil && s.multi == nil && (publishes || scripts || walks)
	case cmd == s.shared.clusterScan, cmd == s.shared.flushSlot:
		return s.dividesForSlot(to, cmd, args, text)
	case !s.seesWhole() || !to.Member:
		return false
	case text == errCrossSlot:
		return s.multi == nil && s.tracking == 0 && to.Level >= level.Parts && cmd.Separable(args)
	}
	return text == "" && (needsAll(to, cmd) || s.multi == nil && sharesScripts(to, cmd))
}

// divide begins a divided command. everywhere is the result of divides. It returns false if the round has other commands.
func (s *Session) divide(r *Round, cmd *cache.Command, args [][]byte, everywhere bool) bool {
	switch {
	case s.multi != nil:
		s.refuse(r, cmd, errWholeQueued)
		return true
	case len(r.calls) > 0:
		return false
	}
	d := &division{cmd: cmd, args: cloneArgs(args), whole: s.whole(), layout: *s.shared.layoutOf(r.routes)}
	d.serial = !r.supplied()
	fault := ""
	switch layout := &d.layout; {
	case cmd == s.shared.clusterScan:
		d.joiner, fault = newSlotScanning(layout, d.args)
	case cmd == s.shared.flushSlot:
		d.joiner, fault = newSlotFlush(layout, d.args)
	case cmd == s.shared.dropIndex:
		d.joiner, d.forwards = &emptying{layout: layout, division: d, name: d.args[1]}, true
	case cmd.Flags&cache.Write != 0 && !cmd.Has(cache.PerKey) && !cache.AllowsFlush(args):
		fault = cache.ErrSyntax
	case cmd.Has(trait.OnOrigins):
		d.joiner = &eachLeader{division: d, began: s.micros, micros: &s.micros}
	case !everywhere:
		d.joiner = &undivided{args: d.args}
	default:
		d.joiner = newJoiner(layout, r.routes, cmd, d.args, s.db, int(s.micros))
	}
	if fault != "" {
		s.addError(r, cmd, args, fault)
		return true
	}
	if s.shared.dropsIndexes(cmd, s.db) {
		d.joiner = &flushing{joiner: d.joiner, division: d}
	}
	d.silent, s.division = s.mute.next(), d
	s.nextPart()
	return true
}

// nextPart makes the next part the next command of the session, or the reply if there is none.
func (s *Session) nextPart() {
	d := s.division
	if d.fault == "" {
		d.layout = *s.shared.layoutOf(s.shared.Routes())
		if d.txn != nil {
			s.held = d.txn.next()
		} else {
			s.held, d.peer = d.next()
		}
	}
	if d.ended = s.held == nil; d.ended {
		s.held = d.args
		s.releaseSweep()
	}
}

// concludeDivision adds the reply to a divided command to the round.
func (s *Session) concludeDivision(r *Round) {
	d := s.division
	if d.txn != nil {
		s.concludeTxn(r)
		return
	}
	c := s.addOwn(r)
	c.Cmd, c.Args, c.silent, r.silence = d.cmd, d.args, d.silent, d.silent
	switch {
	case d.fault != "" && d.changed:
		r.mine.Error(partlyDone(d.fault))
	case d.fault != "":
		r.mine.Error(d.fault)
	default:
		d.join(&r.mine)
	}
	c.To = r.mine.End(c.From)
	s.division, s.last = nil, d.cmd
}

// Divided reports whether the present round has a part of a divided command. The driver then calls EmitPart in place of Round.Emit, and
// neither counts nor shows the round.
func (s *Session) Divided() bool { return s.division != nil }

// PartPeer returns the address of the node that has to run the present part, or "" if the part's keys or shard decide that.
func (s *Session) PartPeer() string {
	if s.division == nil {
		return ""
	}
	return s.division.peer
}

// EmitPart is Round.Emit for parts: the session keeps the replies.
func (s *Session) EmitPart(r *Round) (more bool) {
	d := s.division
	if r.txns.parts {
		r.ConcludeConvoy()
	}
	more = r.Emit(&d.emitted)
	d.collect(r)
	if d.parallel != nil {
		return s.emitParallelRead(r, more)
	}
	if more {
		return true
	}
	if d.txn != nil {
		d.endTxnParts(r.Requests())
	} else {
		for i := range r.Calls() {
			s.endPart(r, r.calls[i].Cmd)
		}
	}
	d.reply = nil // the joiner may keep parts of it
	s.nextPart()
	return false
}

// Spill is Leg.Spill for any round. If that has parts, the session keeps the bytes.
func (s *Session) Spill(l *Leg, out *resp.Reply) (unused []byte, starved bool) {
	if d := s.division; d != nil {
		out = &d.emitted
		defer d.collect(l.round)
	}
	return l.Spill(out)
}

const (
	// dividedCopies is the memory for each byte of a divided reply: in its part, in the joined reply, and as garbage.
	dividedCopies = 4
	// longDivided is the length from which that memory must fit into the machine.
	longDivided = 4 << 20
)

// collect takes the bytes that a round has emitted. All replies together have the limit of a single one.
func (d *division) collect(r *Round) {
	d.bytes += int64(d.emitted.Len())
	if bounds := r.sizes.Bounds; bounds != nil && bounds.Most.Load() != 0 && d.bytes > bounds.Most.Load() {
		d.fault = "ERR the reply needs more than " + strconv.FormatInt(bounds.Most.Load(), 10) + " bytes of memory: see client-output-buffer-limit"
	} else if bounds != nil && !d.vital && d.bytes > longDivided && !bounds.Shared.Fits(dividedCopies*d.bytes) {
		d.fault = "ERR the reply needs more memory than the machine has left: read fewer values at once"
	} else if d.parallel == nil || len(d.reply) <= maxParallelBytes {
		d.reply = d.emitted.AppendTo(d.reply)
	}
	d.emitted.Reset()
}

// endPart passes the next reply of a complete round to the joiner.
func (s *Session) endPart(r *Round, part *cache.Command) {
	if r.invoked > 0 && part != nil { // the script of a sweep has a round to itself
		r.noteDenials(&r.calls[0])
	}
	d := s.division
	reply, n, err := resp.Decode(d.reply)
	writes := part != nil &&
		(part.Name == cache.ClearShard.Name || part.Has(cache.PerKey) && d.cmd.Flags&cache.Write != 0)
	if err != nil || len(d.reply) == 0 { // the replies are too long, or the client is being disconnected
		d.fault = cmp.Or(d.fault, errOutcomeUnknown)
		d.changed = d.changed || writes
		return
	}
	d.reply = d.reply[n:]
	d.changed = d.changed || writes && (reply.Kind != resp.KindError || bytes.HasPrefix(reply.Text, []byte("UNKNOWN")))
	switch {
	case d.fault != "":
	case d.singleSweeping() != nil:
		d.add(reply)
	case reply.Kind == resp.KindError && string(reply.Text) == errSplit:
		if w, ok := d.joiner.(*splitting); ok {
			w.skip()
		} else if part.Has(cache.AllKeys) { // a flush that was undivided while there was one shard
			d.joiner = newJoiner(&d.layout, r.routes, d.cmd, d.args, s.db, 0)
		}
	case reply.Kind == resp.KindError && d.cmd.Has(trait.Barrier) && bytes.HasPrefix(reply.Text, []byte("TRYAGAIN")):
		d.add(reply) // this node has lost the lead, so another tour begins
	case reply.Kind == resp.KindError && (d.peer == "" || !bytes.HasPrefix(reply.Text, []byte("CLUSTERDOWN"))):
		d.fault = partFault(reply.Text)
	default:
		d.routes = r.routes
		d.add(reply)
	}
}

// partFault returns the error for a command one of whose parts has got an error.
func partFault(text []byte) string {
	if bytes.HasPrefix(text, []byte("ERR unknown command")) {
		return "ERR this command needs all nodes, and one of them has an older release: upgrade it, or use a client for clusters"
	}
	return string(text)
}

// partlyDone returns the error for a write that has failed after some of its parts may have taken effect.
func partlyDone(fault string) string {
	if strings.HasPrefix(fault, "UNKNOWN ") {
		return fault
	}
	return "UNKNOWN only a part of the command has taken effect, so send it again: " + fault
}

// part returns the row of a command in partRows, or nil if the session may not run it or it names no shard.
func (s *Session) part(args [][]byte) *cache.Command {
	i := slices.IndexFunc(partRows, func(row *cache.Command) bool { return cache.Is(args[0], row.Name) && row.AllowsArity(len(args)) })
	if i < 0 || !s.trusted() && s.division == nil || s.multi != nil {
		return nil
	}
	if shard, ok := cache.ParseInt(args[1]); !ok || !s.shared.Layout.Names(int(shard)) {
		return nil
	}
	return partRows[i]
}

func isPart(cmd *cache.Command) bool { return slices.Contains(partRows, cmd) }

// ShardOf returns the shard of a command for one shard: that of its first key, or the one that a part names.
func ShardOf(layout *cache.Layout, cmd *cache.Command, args [][]byte) int {
	if isPart(cmd) {
		shard, _ := cache.ParseInt(args[1])
		return int(shard)
	}
	if keys, _ := cmd.CountKeys(args); keys == 0 { // only a replicated cluster forwards such a command
		return layout.Shard(0)
	}
	return layout.Shard(layout.Slot(args[cmd.KeyAt(args, 0)]))
}

// hearsAll reports whether the session may subscribe to the shard channels of all slots: the leaders then pass their messages on.
func (s *Session) hearsAll(to *Routes, cmd *cache.Command) bool {
	return cmd.Flags&cache.PubSub != 0 && cmd != s.shared.spublish && s.shared.Spreads(to)
}

// Spreads reports whether shard channels have subscribers on all nodes, because clients take each node for the whole cluster.
func (sh *Shared) Spreads(to *Routes) bool {
	return to != nil && to.Level >= level.Parts && (sh.forwards.Load() || sh.mode != sharded && !to.HasSplit())
}

// together reports whether two slots may be in one command: they are equal, or the command is a part for their shard.
func (s *Session) together(layout *cache.Layout, cmd *cache.Command, a, b int) bool {
	return a == b || (s.relay || s.division != nil) && s.multi == nil && cmd.Has(cache.PerKey) &&
		layout.Shard(a) == layout.Shard(b)
}

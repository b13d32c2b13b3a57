package node

import (
	"bytes"
	"iter"
	"slices"
	"strconv"

	"duva/actor"
	"duva/cache"
	"duva/cache/module"
	"duva/cluster/node/indexset"
	"duva/cluster/session/trait"
	"duva/resp"
)

// In a sharded cluster, the node that receives a label query, such as TS.MRANGE, scatters it to all shards in the same
// way as a search. Each shard actor encodes the reply for its own series, and the node actor sorts and groups them.
// Anywhere else, a label query is an ordinary command on keys.

// labelRequest is a label query that runs on several shards. It does not change.
type labelRequest struct {
	node        *Node
	call        cache.Call // its Reply only gives the protocol version
	permissions string     // see Node.permittedKeys
	strict      bool       // see readShard
	life        *lifetime
}

// scatteredLabelQuery is the node's command for every row with the trait cache.QueriesLabels.
var scatteredLabelQuery = command{run: func(a *nodeActor, c *Client, call *cache.Call) {
	r := &labelRequest{node: a.node, strict: c.readsStrictly()}
	r.call = cache.Call{Cmd: call.Cmd, DB: call.DB, Reply: &resp.Reply{Proto: call.Reply.Proto}}
	r.permissions, r.call.Args = c.sess.LabelPermissions(call.Args)
	r.gather(c, a.node.RoutedLayout().Present(), false, func(q *cache.LabelQuery, to *resp.Reply) { q.Reply(to) })
}}

// part returns the command that makes another node answer for some shards:
//
//	TS._PART protocol database permissions "shard shard ..." TS.MRANGE ...
func (r *labelRequest) part(shards []int) []byte {
	number := func(n int) []byte { return strconv.AppendInt(nil, int64(n), 10) }
	var list []byte
	for _, shard := range shards {
		list = append(append(list, number(shard)...), ' ')
	}
	head := [][]byte{
		[]byte("ts._part"), number(int(r.call.Reply.Proto)), number(r.call.DB), []byte(r.permissions), list,
		[]byte(r.call.Cmd.Name),
	}
	return resp.AppendCommand(nil, slices.Concat(head, r.call.Args[1:])...)
}

// tsPart runs a command built by labelRequest.part. The reply is one partial result for all of its shards.
func tsPart(a *nodeActor, c *Client, call *cache.Call) {
	if !c.sess.Relays() || c.sess.User() != nil {
		call.Reply.Error("ERR only the server itself sends this command")
		return
	}
	r, shards := a.node.parseLabelPart(call.Args[1:])
	if r == nil {
		call.Reply.Error("ERR " + errPart.Error())
		return
	}
	r.gather(c, shards, true, func(q *cache.LabelQuery, to *resp.Reply) { to.Blob(q.Partial()) })
}

// parseLabelPart decodes the arguments of TS._PART. It returns nil if they are invalid.
func (n *Node) parseLabelPart(args [][]byte) (r *labelRequest, shards []int) {
	proto, _ := cache.ParseInt(args[0])
	db, ok := cache.ParseInt(args[1])
	query := args[4:]
	cmd := n.shared.Table.Lookup(query[0])
	if !ok || db < 0 || cmd == nil || !cmd.Has(cache.QueriesLabels) || !cmd.AllowsArity(len(query)) {
		return nil, nil
	}
	for word := range bytes.FieldsSeq(args[3]) {
		shard, ok := cache.ParseInt(word)
		if !ok || !n.layout.Names(int(shard)) {
			return nil, nil
		}
		shards = append(shards, int(shard))
	}
	r = &labelRequest{node: n, permissions: string(args[2])}
	r.call = cache.Call{Cmd: cmd, Args: query, DB: int(db), Reply: &resp.Reply{Proto: int8(proto)}}
	return r, shards
}

// gather merges the results of some shards, and then replies to the client with the output of write.
func (r *labelRequest) gather(c *Client, shards []int, forPeer bool, write func(*cache.LabelQuery, *resp.Reply)) {
	n, reply, work := r.node, c.laterReply(), new(slicedWork)
	merged, err := cache.NewLabelQuery(&r.call, nil, work.pause)
	if err != nil {
		reply(indexset.Refusal(err.Error()), nil)
		return
	}
	merged.DrawFrom(n.all.LabelMemory())
	round, began := c.work.round, n.sys.Elapsed()
	r.life = c.watchQuery()
	s := &scatterGather{node: n, part: r.part, scan: r.scan, merge: merged.Merge, life: r.life, forPeer: forPeer}
	s.done = func(err error) {
		r.life.end()
		if err == nil && merged.Fault() != "" {
			err = indexset.Refusal(merged.Fault())
		}
		if err != nil {
			merged.Release()
			reply(err, nil)
			return
		}
		out := &resp.Reply{Proto: c.proto()}
		work.run(func() { write(merged, out) }, n.holdNodeAfterInput, func() {
			merged.Release()
			reply(nil, func(to *resp.Reply) {
				to.Take(out)
				round.Spend(n.sys.Elapsed() - began) // for SLOWLOG
			})
		})
	}
	s.ask(shards)
}

// scan implements scatterGather.scan.
func (r *labelRequest) scan(a *shardActor, numbers []int, done func(partial []byte, err error)) {
	shards := make([]readShard, len(numbers))
	for i, number := range numbers {
		shards[i] = readShard{number: number, strict: r.strict}
	}
	failed := func(err error) { done(nil, err) }
	a.schedule(func() { a.confirm(shards, failed, func() { r.scanConfirmed(a, numbers, shards, done) }) })
}

// scanConfirmed runs the query in slices on shards that are up to date.
func (r *labelRequest) scanConfirmed(a *shardActor, numbers []int, shards []readShard, done func([]byte, error)) {
	n, call, work := r.node, r.call, new(slicedWork)
	call.Now, call.Seed = n.now(), n.sys.Uint64()
	var readable func([]byte) bool
	if r.permissions != "" {
		readable = n.catalog.Permitted(r.permissions).KeyFilterIn(call.DB, call.Cmd, call.Args)
	}
	q, stopped := cache.NewLabelQuery(&call, readable, work.pause)
	mayContinue := func() bool {
		if stopped == nil && slices.ContainsFunc(shards, a.replaced) {
			stopped = errDeposed
		} else if stopped == nil {
			stopped = r.life.err()
		}
		return stopped == nil
	}
	if !mayContinue() {
		done(nil, stopped)
		return
	}
	q.DrawFrom(n.all.LabelMemory())
	resume := func(next func()) {
		a.scheduleAfterInput(func() {
			if !mayContinue() {
				q.Fail(stopped.Error())
			}
			next()
		})
	}
	var partial []byte
	scan := func() {
		q.Scan(a.space, numbers)
		partial = q.Partial()
	}
	work.run(scan, resume, func() {
		q.Release() // the merged result reserves its own memory
		switch {
		case stopped != nil:
			done(nil, stopped)
		case q.Fault() != "":
			done(nil, indexset.Refusal(q.Fault()))
		default:
			done(partial, nil)
		}
	})
}

// holdNodeAfterInput is like shardActor.scheduleAfterInput, for the node actor.
func (n *Node) holdNodeAfterInput(f func()) {
	new(actor.Hold).StartPatiently(n.sys, f, n.nodeToken()...)
}

// slicedWork runs a long function on an actor in time slices, as a coroutine.
type slicedWork struct {
	yield func(struct{}) bool
	done  int // in the current slice
}

// pause implements module.Pause. Only the function that is passed to run may call it.
func (w *slicedWork) pause(work int) {
	if w.done += work; w.done >= module.SliceWork {
		w.done = 0
		w.yield(struct{}{})
	}
}

// run starts f. After each slice, it passes the next one to schedule. It calls done in the turn in which f returns.
func (w *slicedWork) run(f func(), schedule func(next func()), done func()) {
	next, _ := iter.Pull(func(yield func(struct{}) bool) {
		w.yield = yield
		f()
	})
	var slice func()
	slice = func() {
		if _, paused := next(); paused {
			schedule(slice)
		} else {
			done()
		}
	}
	slice()
}

const seriesLevel = 13 // the feature level that added time series

// labelCommands are the node's commands for time series. As in Redis, they are not in the ACL category
// timeseries.
var labelCommands = []command{
	{run: tsPart, Name: "ts._part", Flags: cache.SkipMonitor | cache.NoScript | cache.NoMulti,
		Internal: true, Level: seriesLevel, Group: "server", Since: "8.0.0", Traits: trait.ThisNode,
		Complexity: "O(N) where N is the number of matching series",
		Summary:    "Runs a part of a label query. Only the server itself sends it.",
		Syntax:     "protocol:integer database:integer permissions:string shards:string argument:string [argument:string ...]"},
	{run: func(_ *nodeActor, _ *Client, call *cache.Call) { call.Reply.OK() }, Name: "timeseries.refreshcluster",
		Flags: cache.ReadOnly | cache.NoScript, Level: seriesLevel, Group: "server", Since: "8.0.0",
		Traits: trait.ThisNode, Complexity: "O(1)",
		Summary: "Does nothing, because every node already knows where the shards are."},
}

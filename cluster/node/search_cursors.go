package node

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/node/indexset"
	"duva/resp"
)

// A cursor lives on the node that ran its FT.AGGREGATE. A client pool's next connection may lead to a different node,
// so a node that does not know a cursor ID asks all the others.

// Per-node cursor limits. FT.AGGREGATE refuses to open a cursor that would exceed them.
const (
	maxCursors     = 1024
	maxCursorBytes = 256 << 20
)

// errNoCursor starts with the same words as the error in Redis.
const errNoCursor indexset.Refusal = "Cursor not found: it has ended, has been idle too long, or its node is gone"

const errCursorUnknown indexset.Refusal = "UNKNOWN a node that may have the cursor does not answer: " +
	"send FT.AGGREGATE again"

// cursors holds the rows of FT.AGGREGATE WITHCURSOR that clients have not read yet. A client may never come back for
// them, so the number and size of cursors are limited, and idle ones are dropped. It is owned by the node actor.
type cursors struct {
	node     *Node
	byID     map[int64]*cursor
	sweeping bool // a call to sweep is scheduled
}

type cursor struct {
	*cache.QueryCursor
	owner string // see cursorOwner
	until time.Duration
}

// cursorOwner identifies the client's user together with its current permissions, because those determined which rows a
// cursor holds.
func (c *Client) cursorOwner() string {
	user := c.sess.User()
	if user == nil {
		return ""
	}
	return user.Name() + " " + user.Permissions()
}

// ftAggregate implements FT.AGGREGATE index query [steps].
func ftAggregate(a *nodeActor, c *Client, call *cache.Call) {
	owner := c.cursorOwner()
	c.query(call.Cmd, call.Args, func(result *cache.Query, r *resp.Reply, took time.Duration) {
		if result.Cursor() == nil {
			result.Reply(r, took)
			return
		}
		a.node.indexes.cursors.open(&cursor{QueryCursor: result.Cursor(), owner: owner}, r)
	})
}

// open appends a cursor's first page to r, and registers the cursor if it has more pages. If that would exceed the
// node's limits, it appends an error instead.
func (cs *cursors) open(c *cursor, r *resp.Reply) {
	if c.Ends() {
		c.Read(r, 0)
		return
	}
	size := c.Bytes
	for _, other := range cs.byID {
		size += other.Bytes
	}
	if len(cs.byID) == maxCursors || size > maxCursorBytes {
		r.Error(fmt.Sprintf(
			"ERR a node has at most %d cursors with %d MiB: read others to their end, or send FT.CURSOR DEL",
			maxCursors, maxCursorBytes>>20))
		return
	}
	if cs.byID == nil {
		cs.byID = map[int64]*cursor{}
	}
	id := int64(1 + cs.node.sys.Uint64()>>12) // small enough for clients that parse it as a float64
	cs.byID[id] = c
	cs.read(id, c, r)
	if !cs.sweeping {
		cs.sweep()
	}
}

func (cs *cursors) read(id int64, c *cursor, r *resp.Reply) {
	if c.Ends() {
		delete(cs.byID, id)
		id = 0
	}
	c.until = cs.node.sys.Elapsed() + c.Idle
	c.Read(r, id)
}

// sweep drops idle cursors. It repeats once per second while any cursors exist.
func (cs *cursors) sweep() {
	now := cs.node.sys.Elapsed()
	maps.DeleteFunc(cs.byID, func(_ int64, c *cursor) bool { return c.until < now })
	cs.sweeping = len(cs.byID) > 0
	if cs.sweeping {
		cs.node.holdNode(time.Second, cs.sweep)
	}
}

// use runs FT.CURSOR, with args starting at the subcommand. If this node does not have the cursor, or the cursor has a
// different owner, use appends nothing and returns false.
func (cs *cursors) use(owner string, args [][]byte, r *resp.Reply) bool {
	id, err := strconv.ParseInt(string(args[2]), 10, 64)
	reads, count := cache.Is(args[0], "read"), int64(0)
	if reads && len(args) == 5 && cache.Is(args[3], "count") {
		count, _ = cache.ParseInt(args[4])
	}
	switch c := cs.byID[id]; {
	case err != nil, len(args) > 3 && count < 1, !reads && !cache.Is(args[0], "del"):
		r.Error("ERR want FT.CURSOR READ index id [COUNT rows], or FT.CURSOR DEL index id")
	case c == nil || c.owner != owner:
		return false
	case !reads:
		delete(cs.byID, id)
		r.OK()
	default:
		if count > 0 {
			c.Resize(int(min(count, math.MaxInt32)))
		}
		cs.read(id, c, r)
	}
	return true
}

// ftCursor implements FT.CURSOR READ index id [COUNT rows] and FT.CURSOR DEL index id.
func ftCursor(a *nodeActor, c *Client, call *cache.Call) {
	switch routes := a.node.shared.Routes(); {
	case a.node.indexes.cursors.use(c.cursorOwner(), call.Args[1:], call.Reply):
	case routes == nil || len(routes.Peers) == 0:
		call.Reply.Error(string(errNoCursor))
	default:
		c.findCursor(call)
	}
}

// findCursor sends FT.CURSOR to the other nodes, and replies as soon as one of them has run it.
func (c *Client) findCursor(call *cache.Call) {
	head := [][]byte{[]byte("ft._part"), []byte("cursor"), []byte(c.cursorOwner())}
	n, reply, command := c.node, c.laterReply(), resp.AppendCommand(nil, append(head, call.Args[1:]...)...)
	n.gather(gathering{command: command, proto: call.Reply.Proto, settles: hasCursor}, func(all []peerReply) {
		switch found := slices.IndexFunc(all, hasCursor); {
		case found >= 0:
			reply(nil, func(r *resp.Reply) { r.Raw(all[found].raw) })
		case slices.ContainsFunc(all, func(r peerReply) bool { return r.err != nil && r.err != errAbsent }):
			reply(errCursorUnknown, nil)
		default: // errNoCursor also covers the case that the cursor's node is gone
			reply(errNoCursor, nil)
		}
	})
}

// hasCursor reports whether r comes from the node that had the cursor.
func hasCursor(r peerReply) bool { return r.err == nil && len(r.raw) > 0 && r.raw[0] != '-' }

package node

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/node/indexset"
	"duva/cluster/session"
	"duva/resp"
)

// indexExpiry drops unused TEMPORARY indexes, one at a time. It is owned by the node actor.
//
// Each node only sees some of the searches and writes. The leader of slot 0 therefore asks all members, and only drops
// an index that has expired on every one of them. A node that does not answer keeps the index alive.
type indexExpiry struct {
	node      *Node
	deadlines indexset.Deadlines
	busy      bool
}

// expiryRetry is the delay before an index is checked again, after an inconclusive check or a failed drop.
const expiryRetry = 10 * time.Second

// observe updates the deadlines with all uses so far, and returns them.
func (e *indexExpiry) observe() *indexset.Deadlines {
	members := 1
	if routes := e.node.shared.Routes(); routes != nil {
		members += len(routes.Peers) + routes.Absent
	}
	set := e.node.indexes.set.Load()
	if e.node.shared.Refuses(session.Loading) {
		set = nil // the TTL only starts once clients can use the indexes
	}
	e.deadlines.Observe(set, members, e.node.sys.Elapsed())
	return &e.deadlines
}

// timeLeft returns how much longer this node wants to keep an index. d may be nil.
func (e *indexExpiry) timeLeft(d *indexset.Definition) time.Duration {
	left, temporary := e.observe().Left(d, e.node.sys.Elapsed())
	// d is not a TEMPORARY index on this node right now, for example because it is being created or altered. Keep it
	// for now.
	if !temporary {
		return expiryRetry
	}
	return left
}

// checkNext starts dropping the next expired index, if this node is responsible for that.
func (e *indexExpiry) checkNext() {
	routes := e.node.shared.Routes()
	d := e.observe().Expired(e.node.sys.Elapsed())
	if d == nil || e.busy {
		return
	}
	var peers []string
	if routes != nil {
		if !routes.Member || routes.Absent > 0 || !routes.Shards[routes.Layout.Shard(0)].Led {
			return
		}
		peers = routes.Peers
	}
	e.busy = true
	e.confirm(d, peers)
}

// confirm asks the peers one at a time, and drops the index if it has expired on all of them.
func (e *indexExpiry) confirm(d *indexset.Definition, peers []string) {
	if left := e.timeLeft(d); left > 0 {
		e.postpone(d, left)
		return
	}
	if len(peers) == 0 {
		e.drop(d)
		return
	}
	question := resp.AppendCommandString(nil, "ft._part", "ttl", d.Name())
	e.node.ports.ForwardTo(peers[0], 2, question, func(answer []byte, _ bool, err error) {
		left := expiryRetry
		if v, _, _ := resp.Decode(answer); err == nil && v.Kind == resp.KindInt {
			left = time.Duration(v.Int)
		}
		e.node.holdNode(0, func() {
			if left > 0 {
				e.postpone(d, left)
			} else {
				e.confirm(d, peers[1:])
			}
		})
	})
}

// drop drops an index together with its keys, as Redis does. It keeps the keys if they may belong to an origin, because
// a timer must never delete an origin's rows.
func (e *indexExpiry) drop(d *indexset.Definition) {
	command := []string{"FT.DROPINDEX", d.Name()}
	if !slices.ContainsFunc(d.Prefixes(), e.mayHaveOrigin) {
		command = append(command, "DD")
	}
	e.node.runInternalCommand(command, func(err error) {
		if err != nil {
			e.node.ports.Logger.Warn("cannot drop an expired temporary index; will retry",
				"index", d.Name(), "error", err)
		} else {
			e.node.ports.Logger.Info("temporary index expired", "index", d.Name(), "unused_for", d.IdleLimit())
		}
		e.postpone(d, expiryRetry)
	})
}

// mayHaveOrigin reports whether a key that starts with prefix could match an origin's pattern.
func (e *indexExpiry) mayHaveOrigin(prefix string) bool {
	for _, line := range e.node.Config().Origins {
		head, _, _ := strings.Cut(line.Pattern, "*")
		if strings.HasPrefix(head, prefix) || strings.HasPrefix(prefix, head) {
			return true
		}
	}
	return false
}

// postpone delays the next check of an index by pause, if the index still exists, and moves on to the next one.
func (e *indexExpiry) postpone(d *indexset.Definition, pause time.Duration) {
	e.deadlines.Postpone(d, e.node.sys.Elapsed()+pause)
	e.busy = false
	e.checkNext()
}

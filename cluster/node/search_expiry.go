package node

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/internal/indexset"
	"duva/cluster/session"
	"duva/resp"
)

// indexExpiry drops the TEMPORARY indexes that nobody uses, one at a time. It belongs to the node actor.
//
// Each node sees only some searches and writes. So the leader of slot 0 asks all members, and drops an index only if
// it has expired on each. A node that does not answer keeps the index alive.
type indexExpiry struct {
	node      *Node
	deadlines indexset.Deadlines
	busy      bool
}

// expiryRetry is the pause after an attempt that has failed.
const expiryRetry = 10 * time.Second

// observe returns the deadlines, with all uses until now.
func (e *indexExpiry) observe() *indexset.Deadlines {
	members := 1
	if routes := e.node.shared.Routes(); routes != nil {
		members += len(routes.Peers) + routes.Absent
	}
	set := e.node.indexes.set.Load()
	if e.node.shared.Refuses(session.Loading) {
		set = nil // the time begins when clients can use the indexes
	}
	e.deadlines.Observe(set, members, e.node.sys.Elapsed())
	return &e.deadlines
}

// timeLeft returns the time for which this node wants to keep an index, which may be nil.
func (e *indexExpiry) timeLeft(d *indexset.Definition) time.Duration {
	left, temporary := e.observe().Left(d, e.node.sys.Elapsed())
	if !temporary { // the definitions are changing
		return expiryRetry
	}
	return left
}

// checkNext begins to drop the next expired index, if that is the duty of this node.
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

// confirm asks the peers one after the other, and drops the index if it has expired on all of them.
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

// drop drops an index with its keys, as Redis does. But no timer may delete the rows of an origin.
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

// mayHaveOrigin reports whether a key with a prefix may match the pattern of an origin.
func (e *indexExpiry) mayHaveOrigin(prefix string) bool {
	for _, line := range e.node.Config().Origins {
		head, _, _ := strings.Cut(line.Pattern, "*")
		if strings.HasPrefix(head, prefix) || strings.HasPrefix(prefix, head) {
			return true
		}
	}
	return false
}

// postpone leaves an index alone for some time, if it still exists, and turns to the next one.
func (e *indexExpiry) postpone(d *indexset.Definition, pause time.Duration) {
	e.deadlines.Postpone(d, e.node.sys.Elapsed()+pause)
	e.busy = false
	e.checkNext()
}

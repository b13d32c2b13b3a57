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
	deadlines indexset.Deadlines
	busy      bool
}

// expiryRetry is the pause after an attempt that has failed.
const expiryRetry = 10 * time.Second

// indexDeadlines returns the deadlines, with all uses until now.
func (n *Node) indexDeadlines() *indexset.Deadlines {
	members := 1
	if routes := n.shared.Routes(); routes != nil {
		members += len(routes.Peers) + routes.Absent
	}
	set := n.indexes.set.Load()
	if n.shared.Refuses(session.Loading) {
		set = nil // the time begins when clients can use the indexes
	}
	n.indexes.expiry.deadlines.Observe(set, members, n.sys.Elapsed())
	return &n.indexes.expiry.deadlines
}

// indexTimeLeft returns the time for which this node wants to keep an index, which may be nil.
func (n *Node) indexTimeLeft(d *indexset.Definition) time.Duration {
	left, temporary := n.indexDeadlines().Left(d, n.sys.Elapsed())
	if !temporary { // the definitions are changing
		return expiryRetry
	}
	return left
}

// expireIndexes begins to drop the next expired index, if that is the duty of this node.
func (n *Node) expireIndexes() {
	x, routes := &n.indexes.expiry, n.shared.Routes()
	d := n.indexDeadlines().Expired(n.sys.Elapsed())
	if d == nil || x.busy {
		return
	}
	var peers []string
	if routes != nil {
		if !routes.Member || routes.Absent > 0 || !routes.Shards[routes.Layout.Shard(0)].Led {
			return
		}
		peers = routes.Peers
	}
	x.busy = true
	n.confirmExpiry(d, peers)
}

// confirmExpiry asks the peers one after the other, and drops the index if it has expired on all of them.
func (n *Node) confirmExpiry(d *indexset.Definition, peers []string) {
	if left := n.indexTimeLeft(d); left > 0 {
		n.endExpiry(d, left)
		return
	}
	if len(peers) == 0 {
		n.dropExpired(d)
		return
	}
	question := resp.AppendCommandString(nil, "ft._part", "ttl", d.Name())
	n.ports.ForwardTo(peers[0], 2, question, func(answer []byte, _ bool, err error) {
		left := expiryRetry
		if v, _, _ := resp.Decode(answer); err == nil && v.Kind == resp.KindInt {
			left = time.Duration(v.Int)
		}
		n.inNodeTurn(0, func() {
			if left > 0 {
				n.endExpiry(d, left)
			} else {
				n.confirmExpiry(d, peers[1:])
			}
		})
	})
}

// dropExpired drops an index with its keys, as Redis does. But no timer may delete the rows of an origin.
func (n *Node) dropExpired(d *indexset.Definition) {
	command := []string{"FT.DROPINDEX", d.Name()}
	if !slices.ContainsFunc(d.Prefixes(), n.mayHaveOrigin) {
		command = append(command, "DD")
	}
	n.runOwnCommand(command, func(err error) {
		if err != nil {
			n.ports.Logger.Warn("an expired index stays until the next attempt", "index", d.Name(), "error", err)
		} else {
			n.ports.Logger.Info("temporary index expired", "index", d.Name(), "unused_for", d.IdleLimit())
		}
		n.endExpiry(d, expiryRetry)
	})
}

// mayHaveOrigin reports whether a key with a prefix may match the pattern of an origin.
func (n *Node) mayHaveOrigin(prefix string) bool {
	for _, line := range n.Config().Origins {
		head, _, _ := strings.Cut(line.Pattern, "*")
		if strings.HasPrefix(head, prefix) || strings.HasPrefix(prefix, head) {
			return true
		}
	}
	return false
}

// endExpiry leaves an index alone for some time, if it still exists, and turns to the next one.
func (n *Node) endExpiry(d *indexset.Definition, pause time.Duration) {
	x := &n.indexes.expiry
	x.deadlines.Postpone(d, n.sys.Elapsed()+pause)
	x.busy = false
	n.expireIndexes()
}

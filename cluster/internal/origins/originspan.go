package origins

import (
	"slices"

	"duva/actor"
	"duva/cache"
)

// On a standalone server, a write through may have keys of several shard actors. It is still one change in the outbox
// of one of them, so the origin stores it in one transaction. It waits until the keys of the others have no change in
// flight, and closes them until its own end. So the changes of a key are never in two outboxes at once.

// ownerOf returns the shard actor of a key.
func (n *Engine) ownerOf(key []byte) *Shard {
	k := n.layout.Key(key)
	return n.fetchesOf(&k).actor
}

// spans reports whether a unit has keys of other shard actors.
func (l *fetches) spans(u *unit) bool {
	return slices.ContainsFunc(u.keys, func(k unitKey) bool { return !l.owns(k.Key) })
}

func (l *fetches) owns(k *cache.Key) bool { return l.actor.node.fetchesOf(k) == l }

// holding calls f while it holds the owners of all keys in the outboxes: at once, unless a change spans several.
func (o *outboxes) holding(f func()) {
	if o.spanning == 0 {
		f()
		return
	}
	n := o.actor.node
	new(actor.Hold).StartAfter(n.sys, 0, f, n.shardTokens()...)
}

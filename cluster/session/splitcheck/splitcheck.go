// Package splitcheck records when clients last used a feature that splitting a shard would break.
//
// Each node keeps its own notes in memory. The meta group's leader asks all nodes for them before a split.
package splitcheck

import (
	"sync"

	"duva/cache"
)

// Kind identifies a feature that splitting a shard may break.
type Kind uint8

// The kinds. Only Script and Watch apply to a sharded cluster. The others matter only for a replicated cluster's first
// split.
const (
	Script Kind = iota
	Watch
	Command
	MultiSet
	Transaction
	SwapDB
	Patterns
	Tracking
	Events
	Feed
	Moved
	Rules
)

var phrases = [...]string{
	Script:      "scripts that use keys of several slots, or keys without KEYS",
	Watch:       "WATCH for other slots than that of its transaction",
	Command:     "commands such as RENAME or BLPOP with keys of several slots",
	MultiSet:    "MSET with keys of several slots, which would not be atomic",
	Transaction: "transactions over several slots",
	SwapDB:      "SWAPDB",
	Patterns:    "SORT with BY or GET patterns",
	Tracking:    "CLIENT TRACKING",
	Events:      "keyspace events",
	Feed:        "replicas that follow with PSYNC",
	Moved:       "nodes with the setting redirect moved, which would send MOVED",
	Rules:       "compaction rules between time series of different slots",
}

// String returns a noun phrase for the operator.
func (k Kind) String() string { return phrases[k] }

const (
	retention  cache.Millis = 24 * 60 * 60 * 1000 // how long a use is remembered
	resolution cache.Millis = 1000                // repeats within this time are ignored, to reduce locking
)

type use struct {
	kind  Kind
	shard int
}

// Notes holds the time of the last use for each kind and shard. The zero value is empty. It is safe for concurrent use.
type Notes struct {
	mu   sync.RWMutex
	last map[use]cache.Millis

	examples map[int]example // the latest example for each shard
}

// Note records a use in a shard.
func (n *Notes) Note(kind Kind, shard int, at cache.Millis) {
	u := use{kind, shard}
	if n.since(u, at-resolution) {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.last == nil {
		n.last = map[use]cache.Millis{}
	}
	n.last[u] = max(n.last[u], at)
}

func (n *Notes) since(u use, from cache.Millis) bool {
	n.mu.RLock()
	defer n.mu.RUnlock()
	last, used := n.last[u]
	return used && last > from
}

// Recent describes the features used in a shard within the last day. For scripts and WATCH, uses in the shard's
// ancestors count too.
func (n *Notes) Recent(l *cache.Layout, shard int, now cache.Millis) (used []string) {
	for kind := range Kind(len(phrases)) {
		for s, ok := shard, true; ok && (s == shard || kind <= Watch); s, ok = l.Parent(s) {
			if n.since(use{kind, s}, now-retention) {
				used = append(used, kind.String())
				break
			}
		}
	}
	return used
}

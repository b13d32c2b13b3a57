package splitcheck

import (
	"bytes"
	"fmt"

	"duva/cache"
)

// An example is two keys of different slots that a client has used together. Names of keys may be secrets, so only the
// refusal of CLUSTER SPLIT has them, at its end, and only for a user who may read all keys.

const (
	exampleLead = ". Two of the keys are "
	shownBytes  = 64 // of a key; the rest is left out
)

type example struct {
	keys string
	at   cache.Millis
}

// NoteKeys records two keys of a use in a shard. It copies them.
func (n *Notes) NoteKeys(shard int, one, other []byte, at cache.Millis) {
	if n.exampleSince(shard, at-resolution) != "" {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.examples == nil {
		n.examples = map[int]example{}
	}
	n.examples[shard] = example{quote(one) + " and " + quote(other), at}
}

func quote(key []byte) string {
	if len(key) > shownBytes {
		return fmt.Sprintf("%+q...", key[:shownBytes])
	}
	return fmt.Sprintf("%+q", key)
}

func (n *Notes) exampleSince(shard int, from cache.Millis) string {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if e := n.examples[shard]; e.at > from {
		return e.keys
	}
	return ""
}

// Example names two keys of a use of the last day in a shard, or returns "".
func (n *Notes) Example(shard int, now cache.Millis) string { return n.exampleSince(shard, now-term) }

// WithExample appends a result of Example to a refusal.
func WithExample(refusal, keys string) string {
	if keys == "" {
		return refusal
	}
	return refusal + exampleLead + keys
}

// CutExample returns a refusal without its example, and reports whether it has one.
func CutExample(refusal []byte) (rest []byte, found bool) {
	rest, _, found = bytes.Cut(refusal, []byte(exampleLead))
	return rest, found
}

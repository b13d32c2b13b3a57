package splitcheck

import (
	"bytes"
	"fmt"

	"duva/cache"
)

// An example is a pair of keys in different slots that a client has used together. Key names may be secret, so they
// appear only at the end of the CLUSTER SPLIT error, and only for a user who may read all keys.

const (
	exampleLead = ". Two of the keys are "
	shownBytes  = 64 // longer keys are truncated
)

type example struct {
	keys string
	at   cache.Millis
}

// NoteKeys records a copy of two keys that were used together in a shard, unless the shard already has an example from
// the last second.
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

// Example describes two keys that were used together in a shard within the last day, or returns "".
func (n *Notes) Example(shard int, now cache.Millis) string {
	return n.exampleSince(shard, now-retention)
}

// WithExample appends the result of Example to an error message.
func WithExample(refusal, keys string) string {
	if keys == "" {
		return refusal
	}
	return refusal + exampleLead + keys
}

// CutExample returns an error message without its example, and reports whether it had one.
func CutExample(refusal []byte) (rest []byte, found bool) {
	rest, _, found = bytes.Cut(refusal, []byte(exampleLead))
	return rest, found
}

package stream

import "math"

// NodeLimit is the most entries in a node: stream-node-max-entries of Redis. 0 means its default, and a negative number no limit.
type NodeLimit int64

// LimitOf converts a value of the setting, for which 0 means no limit.
func LimitOf(setting int64) NodeLimit {
	switch setting {
	case nodeEntries:
		return 0
	case 0:
		return -1
	}
	return NodeLimit(setting)
}

func (l NodeLimit) entries() int64 {
	switch {
	case l == 0:
		return nodeEntries
	case l < 0:
		return math.MaxInt64
	}
	return int64(l)
}

// TrimLimit returns the Limit of a Trim of entire nodes if the command gives none. As in Redis, that is 100 nodes, and a million entries at most.
func (l NodeLimit) TrimLimit() int64 {
	if l <= 0 {
		return DefaultLimit
	}
	return 100 * min(int64(l), 10_000)
}

package stream

import "math"

// NodeLimit is the maximum number of entries per node, like Redis's stream-node-max-entries. 0 means the default, and a
// negative number means no limit.
type NodeLimit int64

// LimitOf converts a value of the setting, where 0 means no limit, to a NodeLimit.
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

// TrimLimit returns the default Limit for a Trim of whole nodes. As in Redis, it is 100 nodes' worth of entries, up to
// a million, or DefaultLimit if the node size is unlimited.
func (l NodeLimit) TrimLimit() int64 {
	if l <= 0 {
		return DefaultLimit
	}
	return 100 * min(int64(l), 10_000)
}

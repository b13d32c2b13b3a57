package node

import "time"

// ApplyingTime returns the time that the last span of a log has taken, which a start would spend again. The replica
// may call it between two spans.
func (n *Node) ApplyingTime(shard int) time.Duration {
	if s := n.logOf(shard); s != nil {
		return s.Spent()
	}
	return 0
}

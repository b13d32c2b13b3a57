package node

// LimitKeys lowers the number of keys that each shard actor can hold.
func (n *Node) LimitKeys(keys int) { n.all.LimitKeys(keys) }

package node

// HasAllDatabases reports whether clients may use other databases than 0. They may not in a sharded cluster whose nodes have not agreed on
// their number. Any goroutine may call it.
func (n *Node) HasAllDatabases() bool { return !n.shared.OneDatabase(n.shared.Routes()) }

package node

// LimitKeys lowers the number of keys that each shard actor can hold.
func (n *Node) LimitKeys(keys int) { n.all.LimitKeys(keys) }

// ScatterWhileLeadersMove runs a query on shard 0, which answers that it has lost its leadership while moves is true.
func (n *Node) ScatterWhileLeadersMove(moves func() bool, done func(error)) {
	s := &scatterGather{node: n, merge: func([]byte) {}, done: done}
	s.scan = func(_ *shardActor, _ []int, answer func([]byte, error)) {
		if moves() {
			answer(nil, errDeposed)
		} else {
			answer(nil, nil)
		}
	}
	n.holdNode(0, func() { s.ask([]int{0}) })
}

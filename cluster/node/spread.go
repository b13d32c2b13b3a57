package node

// AdoptSpread applies a cluster's spread-keys list. The node must not hold or serve any keys yet.
func (n *Node) AdoptSpread(list string) error {
	if list == n.layout.Spread.String() {
		return nil
	}
	if _, err := n.Config().WithSpread(list); err != nil {
		return err
	}
	n.layout.Spread.Set(list)
	n.holdAll(0, func() {
		next, err := n.Config().WithSpread(n.layout.Spread.String())
		if err != nil { // a CONFIG SET ran in between
			n.ports.Logger.Error("this node's configuration conflicts with its cluster", "error", err)
			return
		}
		n.apply(next)
	})
	return nil
}

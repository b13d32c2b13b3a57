package node

// AdoptSpread puts the list of spread-keys of a cluster in force. The node must not have or serve any keys yet.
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
		if err != nil { // a CONFIG SET has come between
			n.ports.Logger.Error("this node's configuration conflicts with its cluster", "error", err)
			return
		}
		n.apply(next)
	})
	return nil
}

package node

import "duva/actor"

// Save writes a dump, as BGSAVE does. done gets the result in a turn of the node actor.
func (n *Node) Save(done func(error)) {
	new(actor.Hold).Start(func() { n.nodeActor.saveSoon(done) }, n.tokens...)
}

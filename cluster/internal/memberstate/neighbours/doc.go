// Package neighbours has one node's knowledge about the other nodes: their addresses, whether they are connected, and
// the content of their last pulses. It decides to which nodes this one keeps connections, and which pulses it sends.
//
// The member actor owns one Table. It passes in what arrives, and sends what the table returns:
//
//	table.Hear(facts, from, pulse)
//	table.Connected(id)
//
//	wanted, dropped := table.Refresh(facts) // the nodes to which the links should connect
//	table.BeginRound(facts, ttl, beats)
//	for _, to := range table.Kept() {
//		pulse, due := table.PulseFor(facts, to.Node)
//	}
//
// # Pulses
//
// A Pulse has a head, and a claim for each group that its sender leads. Numbers are little-endian:
//
//	head    | cluster (20) | clock (8) | version (8) | offset (8) | origins (4) |
//	claim   | group (4) | term (8) | highest (8) | yours (8) | count (1) | count members |
//	member  | replica (8) | node (20) | voter (1) |
//
// The highest bit of the version marks a slow pulse: see rate.go.
//
// # Design
//
// The topology has addresses too, but it cannot be their only source. If all nodes restart with new addresses, no group
// can elect the leader that would record them. So the address that a later process of a node tells takes precedence.
package neighbours

// Package neighbours tracks what a node knows about the other nodes: their addresses, whether they are connected, and
// the contents of their last pulses (heartbeats). It decides which nodes to stay connected to, and which pulses to
// send.
//
// The member actor owns one Table. It passes in what it receives, and sends what the table returns:
//
//	table.Hear(facts, from, pulse)
//	table.Connected(id)
//
//	wanted, dropped := table.Refresh(facts) // the nodes that the links should connect to
//	table.BeginRound(facts, ttl, beats)
//	for _, to := range table.Kept() {
//		pulse, due := table.PulseFor(facts, to.Node)
//	}
//
// # Pulses
//
// A Pulse consists of a header and one claim (a leadership announcement) for each group that its sender leads. Numbers
// are little-endian:
//
//	header  | cluster (20) | clock (8) | version (8) | offset (8) | origins (4) |
//	claim   | group (4) | term (8) | highest (8) | yours (8) | count (1) | count members |
//	member  | replica (8) | node (20) | voter (1) |
//
// The top bit of the version marks a slow pulse; see rate.go.
//
// # Design
//
// The topology also contains addresses, but it cannot be their only source. If all nodes restarted with new addresses,
// no group could elect a leader to record them. An address reported by a node's newer process therefore takes
// precedence.
package neighbours

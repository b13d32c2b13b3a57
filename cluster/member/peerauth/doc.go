// Package peerauth decides what a node requires of other nodes on the cluster port: a key, TLS, both, or nothing. The
// handshake in package peer enforces these requirements ("demands"), and calls this authentication policy the door.
//
// Anyone who completes a handshake has full access, so a node that requires a password from clients must also
// authenticate other nodes. It uses the cluster secret if there is one. Otherwise a new node proves that it knows an
// administrator's password, and existing members prove that they know the cluster key. The key is random and is stored
// in the topology, so passwords can differ between members and change at any time.
//
// A running cluster must not lock out its own members. A node therefore enforces a requirement only once it is recorded
// in the topology, and proposes that record only when all members can meet the requirement. A node without a cluster
// has no members to lose, so it enforces its requirements immediately:
//
//	policy.Presume(true, true)                 // before the node has a cluster
//	changes := policy.Changes(cluster, stored) // the records to propose
//	policy.Learn(stored)                       // when they are committed
//	demands := policy.Demands()                // in each handshake
//
// If nothing authenticates peers, protected mode confines the cluster to one host: see Policy.Confined.
//
// Policy.Protect encrypts gossip with the same key. Directory checks a server's files before startup.
package peerauth

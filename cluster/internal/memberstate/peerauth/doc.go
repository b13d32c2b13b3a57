// Package peerauth decides what a node demands of other nodes on the cluster port: a key, TLS, both, or nothing. The
// handshake in package peer enforces these demands, and calls them the door.
//
// Whoever completes a handshake has all rights. So a node that asks its clients for a password must ask other nodes for
// something too. That is the secret, if the cluster has one. Otherwise a new node proves that it knows the password of
// an administrator, and members prove the key of the cluster. The key is random and part of the topology. So passwords
// can differ between members and change at any time.
//
// A running cluster must not shut out its own members. Therefore a node makes a demand only when the topology has a
// text for it, which a node proposes when all members can meet the demand. A node without a cluster has no members to
// lose, and makes its demands at once:
//
//	policy.Presume(true, true)                 // before the node has a cluster
//	changes := policy.Changes(cluster, stored) // the texts to propose
//	policy.Learn(stored)                       // when they are committed
//	demands := policy.Demands()                // in each handshake
//
// Policy.Protect encrypts gossip with the same key. Directory checks a server's files before its start.
package peerauth

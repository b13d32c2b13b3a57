// Package clustertest runs whole clusters in simulated worlds: the shipped members with their clients, replicas and
// topology, each on a simulated disk, with a simulated network between them. Only tests import this package.
//
//	World     the cluster of one seed, with its clients and faults; it embeds nodetest.World
//	server    a simulated machine with a disk, on which the process can crash and start again
//	links     the connections of one process to other nodes: it implements peer.Links
//	client    a client of the cluster, which follows redirections. It takes its commands from a script:
//	          private, sharer and hoarder
//	copier    a client with CLIENT TRACKING
//	intrusion copies of nodes, or another cluster at the address of a server
//	pace      the times at which clients send commands
//	ghost     the facts that must never change
//
// .docs/dev/testing.md describes all simulations, and the commands that repeat a failure.
//
// # Checks
//
// Between the steps, World.look compares the servers: a term has one leader, a version of the topology has one content, and
// after the same entry all replicas of a shard have the same items.
//
// The replies to clients with keys of their own are predicted to the byte. The replies about shared keys must be
// linearizable. Subscribers must get the messages of transactions and scripts in the order of their writes: see
// announcers. They may lose their connections only for a cause: see disconnections. Writes and messages keep their
// order in a pipeline: see orderer and outbox. No replica may lose a sample of a time series, or serve a stale
// destination of its rule: see meter. delays.go limits the delay of messages. After the faults have ended, all
// nodes must come to rest with the same topology, and each shard must have its wanted replicas and one leader.
//
// No node may set a replica aside unless a disk was set back. If that happens to several disks, most of the checks
// above cannot hold, so these worlds have a run of their own: see rollback_test.go.
package clustertest

// Package view shows the cluster to clients: the replies of CLUSTER SLOTS, SHARDS, NODES, INFO and others, of ROLE, and the
// fields of INFO.
//
//	v := view.New(state)             // after each change of the state
//	if !v.Run(call.Args, call.Reply) { ... }
//
// Redis Cluster knows masters with slots, and replicas that copy one master. In this cluster every node leads some shards
// and follows others. So New gives each node one role, which it has in all replies but CLUSTER SLOTS:
//
//	the node               is shown as                                           in CLUSTER SLOTS
//	leads a shard          master                                                master of its rows
//	will lead a shard      master without slots                                  replica in the rows for the first slots of its shards
//	only holds shards      replica of the master that leads most of these        replica in the rows for the first slots of its shards
//	holds none             master without slots                                  not at all
//
// A node will lead a shard if it is a preferred leader, or if there are enough shards for all nodes. With more nodes
// than shards, a node that is about to get all slots of one master is the replica of that master, as in a failover of
// Redis.
//
// A shard without a leader keeps the last one as its master. So all 16,384 slots always have exactly one master.
//
// # Design
//
// Client libraries are strict about things that Redis never does. redis-py keeps the first role that it sees for an
// address, and demotes the old master of a row when it is redirected to one of the row's replicas. Lettuce keeps the first entry of CLUSTER SHARDS that has a node, and requires exactly one `myself`. ioredis
// shares one list of nodes per row of CLUSTER SLOTS, and replaces it at a redirect: so each shard has a row of its own,
// and neighbours are not merged. Redisson reads CLUSTER NODES, and loses slots if a replica becomes a master beside its
// old one. It does not remember masters without slots either, so a stopping node spreads its shards: see
// placement.Heir. clients_test.go has the rules of each library.
package view

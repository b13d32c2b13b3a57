// Package clusterjoin decides who belongs to a cluster: which cluster a node joins, creates or leaves, and which process
// speaks for a node. It is a core. The member actor of package cluster asks the questions and carries out the steps.
//
//	Process          one start of a node
//	Facts            the present state of this node; its methods decide CLUSTER MEET and CLUSTER RESET
//	Discovery        finds the cluster that a new node should join, or decides to create one
//	Deployment       tells the clusters of this deployment from foreign ones
//	Rivalry          the relation to a node in join that belongs to another cluster
//	CloneCheck       a restarted node finds out whether it runs on a copy of a data directory
//	Admission        a member accepts one process of each other node
//	Bans             keeps a forgotten node out for a minute, whatever the wall clocks say
//	QuorumLossCheck  finds the groups in memory that have lost their majority
//	ReuseGuard       keeps a new cluster of one from serving the clients of an earlier one at its address
//
// # States
//
//	start without a log                     start with a log
//	        |                                      |
//	        v        Discovery                     v         CloneCheck, or the Admission of another node
//	    unjoined ----------------> member <--- checking ---> refused: the process ends
//	        ^      Found or Join    |  ^
//	        |                       |  +--> forgotten: until CLUSTER MEET
//	        +------- abandoned <----+
//	                             CLUSTER MEET or RESET, or a QuorumLossCheck that has dissolved the cluster
//
// # Invariants
//
//  1. Nodes with the same addresses in join create one cluster, and none while one of these addresses is silent.
//  2. A node never joins a cluster that it knows as foreign, unless it gets CLUSTER MEET.
//  3. During its CloneCheck, a node exchanges no frames, and serves no keys.
//  4. An Admission replaces no process that answers at its address. It replaces one that is only connected after
//     PauseTimeout.
//  5. A process is called a copy only if another process of its node has answered since its start, or if the topology
//     has its node at another address, in the same life or a later one. Silence proves nothing. A copy marks its
//     directory, which then does not start again.
//  6. If all earlier processes of a node have ended, the next one on its directory is accepted, at any address.
//  7. A group is lost only if the addresses of all members have answered, twice and alike.
//  8. A node considers itself removed only if its own topology lacks it, or that of another member.
//
// The model tests check 1, 2 and 4 to 6, and package clustertest checks all with whole nodes.
//
// # Limits
//
// A copy looks like a node that has moved while its original is down, or cut off from the copy and a member. It then
// takes the place, and the original is refused. So does a directory that its node has left, if it has been started more
// often than its successor without reaching a member. A new process knows a cluster as foreign only if a node of its
// own deployment answers.
//
// A member admits a directory that was left if its log lacks the move, or if it cannot learn within PauseTimeout that
// the move is committed. That process may vote until the member has applied the move, and is then refused as a copy.
//
// # Design
//
// All evidence comes from the question who, which every release answers. So a copy of this release spares originals of
// an earlier one, and the reverse. The other fields of the answer are optional, and need no level.
//
// A directory is not bound to its machine, inode or address, because volumes move between pods. There is no setting
// with the name of the cluster, because a copy would have it, too.
//
// A node waits while an address in join belongs to a foreign cluster. If it created a cluster without that address, a
// wrong judgement would result in two clusters, and not only in a delay.
package clusterjoin

// Package clusterjoin decides who belongs to a cluster: which cluster a node joins, creates or leaves, and which
// process may act as a node. It does no I/O: the member actor in package cluster sends the requests and carries out the
// steps.
//
//	Process          one run of a node
//	Facts            this node's current state; its methods decide CLUSTER MEET and CLUSTER RESET
//	Discovery        finds the cluster that a new node should join, or decides to create one
//	Deployment       distinguishes this deployment's clusters from foreign ones
//	Rivalry          the relationship to a node in join that belongs to another cluster
//	CloneCheck       lets a restarted node detect that it is running on a copy of a data directory
//	Quarantine       keeps a node at a new address away from its stored members, unless join leads to one
//	Admission        makes a member accept only one process for each other node
//	Bans             keeps a forgotten node out for a minute, whatever the wall clocks say
//	QuorumLossCheck  finds the in-memory groups that have lost their quorum
//	ReuseGuard       keeps a new single-node cluster from serving the clients of an earlier cluster at its address
//
// # States
//
//	start without a log                     start with a log
//	        |                                      |
//	        v        Discovery                     v         CloneCheck, or another node's Admission
//	    unjoined ----------------> member <--- checking ---> refused: the process exits
//	        ^      Found or Join    |  ^
//	        |                       |  +--> forgotten: until CLUSTER MEET
//	        +------- abandoned <----+
//	                             CLUSTER MEET or RESET, or a QuorumLossCheck that has dissolved the cluster
//
// # Invariants
//
//  1. Nodes with the same addresses in join create one cluster, and none while any of those addresses is silent.
//  2. A node never joins a cluster that it knows to be foreign, unless it receives CLUSTER MEET.
//  3. During its CloneCheck, a node exchanges no frames and serves no keys.
//  4. Unless the topology records a successor, an Admission never replaces a process that answers at its address. A
//     process that is connected but doesn't answer is replaced after PauseTimeout.
//  5. A process is declared a clone only if another process of its node has answered since it started, or if the
//     topology has its node at another address in the same or a later life (incarnation). Silence proves nothing. A
//     clone marks its data directory, which prevents it from starting again.
//  6. If all of a node's earlier processes have exited, the next one on its directory is accepted, at any address,
//     as soon as it contacts a member.
//  7. A group is declared lost only if all members' addresses have answered twice, with the same result.
//  8. A node considers itself removed only if it is missing from its own topology or from another member's, or if the
//     cluster has granted its request to be removed.
//
// The model tests check 1, 2 and 4 to 6. Package clustertest checks all of them with complete nodes.
//
// # Limits
//
// A clone that no Quarantine holds back, for example because its join leads to a member, looks like a node that has
// moved if its original is down, or is partitioned from both the clone and a member. The clone then takes over, and the
// original is refused. The old directory of a node that has moved can take over in the same way, if it is started more
// often than the new one without reaching a member.
//
// A member admits a process on such an old directory if the move is not in the member's log, or if it cannot learn
// within PauseTimeout that the move was committed. That process may vote until the member has applied the move, and is
// then refused as a clone.
//
// A new process can recognize a foreign cluster only if a node in its own deployment answers.
//
// # Design
//
// All evidence comes from the "who" request, which every release answers. A clone running this release therefore
// doesn't disturb an original running an earlier one, and vice versa. The answer's other fields are optional, and need
// no feature level.
//
// A directory is not tied to its machine, inode or address, because volumes move between pods. There is no cluster name
// setting, because a clone would have the same name.
//
// A node waits as long as an address in join belongs to a foreign cluster. If it created a cluster without that
// address, a misjudgment would result in two clusters rather than just a delay.
package clusterjoin

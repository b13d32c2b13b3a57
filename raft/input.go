package raft

// InputKind names the field of an Input that is set.
type InputKind uint8

const (
	InWake      InputKind = iota // none: time has passed
	InReceive                    // Receive
	InPropose                    // Propose
	InRead                       // Read
	InChange                     // Change
	InTransfer                   // Transfer
	InSaved                      // Saved
	InApplied                    // Applied
	InLoaded                     // Loaded
	InSnap                       // Snap
	InPeer                       // Peer
	InDisk                       // Disk
	InRestart                    // Restart
	InBirth                      // Birth
	InInherit                    // Campaigns: the state machine of a child has its part of the parent's state
	InDrop                       // none: the group has split, and needs this replica no more
	InCompare                    // none: a leader compares the states of the members, which must all know MsgCompare
	InRebuild                    // none: an odd replica asks its leader for a new state
	InSupersede                  // Receive, from a descendant, or none: the group has split without this replica
	InLease                      // none: clients read at this follower, and all members know MsgLease. It counts for a second
)

// Input is one event. The machine keeps the Data of proposals and entries, which must not change any more, and no other
// memory of an Input.
type Input struct {
	Kind     InputKind
	Receive  Message    // from a peer; the caller has checked the frame's CRC, the machine checks the content
	Propose  []Proposal // commands, all in one Save
	Frees    bool       // with Propose: the commands make room on the disk, so a leader appends them even after DiskFull
	Read     []Read
	Change   Change
	Transfer Transfer
	Saved    Seq   // this machine's Saves up to this one are durable
	Applied  Index // the state machine has applied all entries up to this one
	Loaded   Loaded
	Snap     SnapEvent
	Peer     PeerEvent
	Disk     DiskEvent
	Restart  *Restart
	Birth    *Birth

	Campaigns bool  // this node has led the parent, so the child need not wait for an election timeout
	History   []Run // with InInherit: Machine.History of the parent
}

// Proposal asks for a command to be committed. The caller chooses ID and finds it again in Outcome.ID.
type Proposal struct {
	ID   uint64
	Data []byte
	Sum  uint32 // CRC-32C of Data
	Term Term   // the only term in which the entry may be appended; 0: any
}

// Read asks for a moment at which the state machine contains every entry that was committed when the read was asked (ReadIndex). Its
// Outcome is Committed then.
type Read struct{ ID uint64 }

// ChangeKind is a kind of membership change. Each changes one member at most.
type ChangeKind uint8

const (
	AddLearner ChangeKind = iota + 1 // a new replica on Node; Outcome.Replica is its id
	Promote                          // makes a voter of a learner that has caught up
	Remove                           // removes a voter or learner; its id is never used again
	Seal                             // ends the group, so that children can continue: see Machine.Legacy
)

// Change asks for a membership change. It is refused unless Base is the version of the configuration in force.
type Change struct {
	ID      uint64
	Base    Index
	Kind    ChangeKind
	Replica ReplicaID // Promote, Remove
	Node    NodeID    // AddLearner
}

// Transfer asks the leader to transfer the leadership to a voter; 0 means the one with the longest log.
type Transfer struct {
	ID uint64
	To ReplicaID
}

// Loaded answers Output.Load with entries after After: at least one, or none if the log has deleted them.
type Loaded struct {
	After   Index
	Chain   uint64 // hash of the log up to After
	Entries []Entry
}

// SnapEventKind is a kind of snapshot event.
type SnapEventKind uint8

const (
	SnapTaken     SnapEventKind = iota + 1 // a verified snapshot of this replica is durable
	SnapStored                             // chunk Chunk of Ref, received from a leader, is stored
	SnapComplete                           // the received file is complete, verified, renamed and durable: it may be installed
	SnapInstalled                          // the state machine has loaded Ref
	SnapFailed                             // taking, sending (Peer) or receiving a snapshot has failed
	SnapWanted                             // the log asks for a snapshot of this replica, because its old entries keep a segment alive
	SnapDigested                           // the Ref of a SnapDigest returns with its State, or with Index 0 after a failure
	SnapSetAside                           // the Ref of a durable SnapAside returns, or Index 0 after a failure
)

// SnapEvent reports the progress of a snapshot.
type SnapEvent struct {
	Kind  SnapEventKind
	Ref   SnapRef
	Chunk uint32
	Peer  ReplicaID // SnapFailed: the peer it could not be sent to; 0: the replica's own snapshot failed
	Last  bool      // SnapStored: the chunk ends a stream
}

// PeerEventKind is a kind of PeerEvent.
type PeerEventKind uint8

const (
	PeerUp     PeerEventKind = iota + 1 // a connection to the node was opened
	PeerDown                            // the connection was lost, with all messages on their way
	PeerLeaves                          // this node will leave the group or stop. Others should lead; repeat the event until it has left
	PeerWaits                           // clients of the node wait until its replica has applied new entries. The event counts for a second
	PeerStops                           // this node's process will end, so no leader may transfer its leadership to it
)

// PeerEvent is a hint about a node. It can make a leader repeat entries or a follower start a pre-vote early. It never
// counts as a vote, and changes neither a term nor the size of a majority.
type PeerEvent struct {
	Kind PeerEventKind
	Node NodeID
}

// DiskEvent reports the condition of the node's log. All groups on the node get it, except DiskDamaged.
type DiskEvent uint8

const (
	DiskWell    DiskEvent = iota + 1 // writes are fast again after DiskStalled
	DiskStalled                      // a write takes longer than Options.DiskStall; see stall.go
	DiskFull                         // there is no room for another segment: leaders refuse writes and transfer the leadership
	DiskRoom                         // there is room again after DiskFull
	DiskDamaged                      // entries or a snapshot of this replica are damaged: it halts and has to be replaced
	DiskBusy                         // a long write is under way, and has not taken too long for its length: Options.DiskStall begins anew
)

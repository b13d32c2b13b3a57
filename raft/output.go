package raft

// Output is the work that follows from a Step. The caller owns it and passes it to the next Step again. Everything it
// points to (slices, Save, entries of messages) is valid until then, except the Data of entries, which never changes.
type Output struct {
	Save  *Save       // nil: there is nothing to save
	Send  []Outgoing  // each may leave when its After is durable; order and delivery do not matter
	Apply Span        // the state machine applies these entries in order; they are committed, and durable here unless this replica leads. Empty if From == To
	Done  []Outcome   // exactly one for each proposal, read, change and transfer
	Load  []LoadOrder // entries to be read from the log for peers that lag; answer each with Loaded
	Snap  []SnapOrder
	Wake  Time // when to step InWake, unless another Step comes first; it replaces that of the last Output
	View  View
	Halt  *Evidence // the replica has found a broken promise and has halted: report it. Set once

	// Unused has the Data of commands that have left the machine's memory in this Step after they were saved and
	// applied. Only messages of this or an earlier Step may still refer to it.
	Unused [][]byte

	save Save
	halt Evidence
}

func (o *Output) reset() {
	clear(o.Send)
	clear(o.Done)
	clear(o.Snap)
	if len(o.Unused) > 0 {
		clear(o.Unused)
		o.Unused = o.Unused[:0]
	}
	o.Save, o.Halt, o.Apply = nil, nil, Span{}
	o.Send, o.Done, o.Load, o.Snap = o.Send[:0], o.Done[:0], o.Load[:0], o.Snap[:0]
	o.save = Save{}
}

// Save is a set of records to be written in the order of its fields and atomically: after a crash either all or none of
// them exist. Only Hard is always present.
type Save struct {
	Seq      Seq
	Reset    *Point // delete the log, and begin an empty one after this point: for a new replica (Index 0, older state is void) or a snapshot
	Truncate *Index // remove the entries after this one
	Entries  []Entry
	Snap     *SnapRef // this file is valid: a restart may begin from it, and the log up to it may be deleted
	History  []Run    // with Snap: the history up to there, for Boot.History; it never changes
	Doubt    *Doubt
	Drop     bool // the replica was removed for ever: delete its state, and keep Tombstone
	Sync     bool // sync even under a weak fsync policy, because the machine is timing the disk
	Hard     Hard

	Tombstone ReplicaID // with Drop: ids up to this one never live here again

	reset    Point
	truncate Index
	snap     SnapRef
	doubt    Doubt
	appended bool  // there are Entries
	after    Index // the entry before Entries
}

// Outgoing is a message to the replica To on node Node. It may leave when the machine's Saves up to After are durable.
type Outgoing struct {
	To      ReplicaID
	Node    NodeID
	Message Message
	After   Seq
}

// LoadOrder asks for the entries after After, about Bytes of them.
type LoadOrder struct {
	After Index
	Bytes int
}

// OutcomeOf is the kind of request that an outcome ends.
type OutcomeOf uint8

const (
	OfProposal OutcomeOf = iota + 1
	OfRead
	OfChange
	OfTransfer
)

// Result is the way a request ended.
type Result uint8

const (
	Committed   Result = iota + 1 // committed and applied here; a read may be answered now; a transfer has a new leader
	NotExecuted                   // not executed, and never will be
	Unknown                       // it may still be executed
)

// Reason explains NotExecuted.
type Reason uint8

const (
	NoReason     Reason = iota
	NotLeader           // ask Outcome.Leader, if it is known
	Busy                // a limit is reached, the disk is stalled, or a transfer or change is in progress
	DiskRefuses         // the disk is full
	TooLarge            // longer than Options.DataMax
	Overwritten         // another entry was committed at its index
	Expired             // no answer within Options.OutcomeTimeout
	WrongVersion        // Change.Base is not the version of the configuration in force
	NotSettled          // the leader has committed no entry of its term yet
	NotMember           // there is no such replica, or the node has one already
	NotCaughtUp         // a learner is too far behind, or the target of a transfer did not catch up
	LastVoter           // a group needs at least one voter
	NoMoreIDs           // 65,535 additions in this term, or MaxMembers members
	Lost                // the replica has halted or was removed
)

var reasonNames = [...]string{"", "not the leader", "busy", "disk refuses", "too large", "overwritten", "expired", "wrong version",
	"not settled", "not a member", "not caught up", "last voter", "no more ids", "replica lost"}

func (r Reason) String() string { return reasonNames[r] }

// Outcome is the only answer to a proposal, read, change or transfer.
type Outcome struct {
	ID      uint64
	Of      OutcomeOf
	Result  Result
	Why     Reason    // NotExecuted
	Index   Index     // Committed: index of the entry; for a read: the state machine's last entry
	Term    Term      // Committed: term of the entry
	Leader  ReplicaID // the replica to ask instead; 0: not known
	Node    NodeID    // of the leader
	Replica ReplicaID // Committed AddLearner: the new replica's id
}

// SnapOrderKind is a kind of snapshot work.
type SnapOrderKind uint8

const (
	SnapTake    SnapOrderKind = iota + 1 // take a snapshot of the state at Ref.Index: SnapTaken or SnapFailed follows
	SnapSend                             // read chunk Chunk of Ref into Out.Message.Data and send Out, in order; an Append needs no data
	SnapStore                            // check Data and store it as chunk Chunk of Ref: SnapStored or SnapFailed follows
	SnapFinish                           // verify, sync and rename the received file: SnapComplete or SnapFailed follows
	SnapInstall                          // when After is durable load the file into the state machine: SnapInstalled follows
	SnapShed                             // empty the state machine, and let it serve nobody until the next SnapInstall
	SnapDigest                           // hash the state when it reaches Ref.Index, in place of any earlier such order: SnapDigested follows
	SnapAside                            // save the state at Ref.Index or later for an operator: SnapSetAside follows
)

// SnapOrder is one step of taking, sending or receiving a snapshot. A file under construction holds the chunks of one
// Ref: chunk 0 of another one starts a new file.
type SnapOrder struct {
	Kind  SnapOrderKind
	Ref   SnapRef
	Chunk uint32
	Data  []byte
	Out   Outgoing
	After Seq
}

// EvidenceKind is a kind of broken promise.
type EvidenceKind uint8

const (
	TwoLeaders    EvidenceKind = iota + 1 // in one term
	CommittedLost                         // a leader contradicts a committed entry
	ChainDiffers                          // two logs are different before an entry of equal index and term
	StateDiffers                          // two states of equal index have different hashes: see Options.Release
	Damaged                               // the caller found damage in this replica's files
	Forgotten                             // this replica lacks entries that it has acknowledged
	Unconfirmed                           // no longer reported: entries that nobody confirms are no proof of a loss
	Unsynced                              // a power cut has lost entries after Index, as the fsync policy allows
)

var evidenceNames = [...]string{"", "two leaders in one term", "a committed entry is contradicted",
	"same index and term, different logs", "same index, different states", "damage on disk",
	"acknowledged entries are missing: the disk has lost them, or was set back to an earlier state",
	"no other replica has confirmed the committed entries", unsyncedCause}

func (k EvidenceKind) String() string { return evidenceNames[k] }

// Evidence is the reason why a replica halted.
type Evidence struct {
	Kind   EvidenceKind
	Index  Index
	Term   Term
	Peer   ReplicaID
	Ours   uint64 // term, last index, chain hash or state hash here
	Theirs uint64 // the same on the peer
}

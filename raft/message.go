package raft

// MessageKind is the kind of a message.
type MessageKind uint8

const (
	MsgPreVote MessageKind = iota + 1 // asks whether the receiver would vote for the sender in Term+1
	MsgPreVoteResp
	MsgVote // asks for a vote in Term
	MsgVoteResp
	MsgAppend        // brings the entries after Prev
	MsgAppendResp    // granted: the log is the leader's up to Match; refused: Runs describe the log
	MsgHeartbeat     // the sender leads Term; begins round Round
	MsgHeartbeatResp // confirms Round
	MsgTimeoutNow    // asks the receiver to start an election at once, to take over the leadership
	MsgReadIndex     // asks for the index that a state must have reached to answer reads; Round numbers the request
	MsgReadIndexResp // Match is that index, for request Round
	MsgSnapChunk     // brings chunk Chunk of Snap
	MsgSnapResp      // the chunks below Chunk are stored; granted: the snapshot is installed
	MsgProbe         // asks for the last index of the leader's log, in the sender's life Life; to 0: see askHistory
	MsgProbeResp     // Match is that index, for life Asked
	MsgGone          // the replica Subject was removed; its id is never used again. Runs is the history up to Commit
	MsgEvidence      // the sender's log or state differs: compare Chain at (Prev, PrevTerm), or Cut
	MsgCompare       // asks for the digest of the state at Prev, in comparison Round; Asked is Options.Release
	MsgDigest        // Cut is that digest; without one, the sender is still at work (Unsure) or abstains
	MsgVerdict       // Cut is the digest of the majority, if there is one; Unsure: there is none, and digests differ
	MsgLease         // asks for a lease (Granted) or returns it; Round is the sender's clock
	MsgLeaseResp     // grants Match nanoseconds from Round on, at Commit, to life Asked; refused: recalls the lease
	messageKindsEnd
)

var messageNames = [...]string{"", "PreVote", "PreVoteResp", "Vote", "VoteResp", "Append", "AppendResp", "Heartbeat", "HeartbeatResp",
	"TimeoutNow", "ReadIndex", "ReadIndexResp", "SnapChunk", "SnapResp", "Probe", "ProbeResp", "Gone", "Evidence",
	"Compare", "Digest", "Verdict", "Lease", "LeaseResp"}

func (k MessageKind) String() string {
	if k >= messageKindsEnd {
		return "unknown"
	}
	return messageNames[k]
}

// Message is a message between two replicas of a group. The comments name the kinds that use a field; it is zero in the
// others. Term is the sender's current term. A message leaves when this is durable on the sender:
//
//	kind                                                           durable before it leaves (After)
//	PreVote(Resp), ReadIndex(Resp), Probe(Resp), Gone, Evidence    the term
//	Vote                                                           the term, the own vote, all entries up to Prev, the end of the doubt
//	VoteResp                                                       the term; granted: the vote
//	Append, Heartbeat, SnapChunk, TimeoutNow                       the term: entries leave while the leader's disk writes them
//	AppendResp                                                     all entries up to Match and the truncation before them; refused: the term
//	HeartbeatResp, Compare, Digest, Verdict, Lease(Resp)           the term
//	SnapResp                                                       the term; installed: the reset
//
// The heartbeats of many groups travel together, so a HeartbeatResp has only the Round and flags, unless the disk is full.
type Message struct {
	Kind  MessageKind
	Fence Fence
	From  ReplicaID // 0: a place without a replica (Gone)
	To    ReplicaID
	Node  NodeID // of the replica From
	Life  uint64 // number of the run of From's process: answers from an earlier run do not count
	Term  Term

	Round    Round  // Append, Heartbeat and their answers: the round; PreVote, ReadIndex and theirs: number of the request
	Prev     Index  // Append: entry before Entries; its refusal repeats Prev; PreVote(Resp), Vote: the sender's last entry; Evidence; Heartbeat: see goalFor
	PrevTerm Term   // the term of Prev
	Chain    uint64 // Append, Evidence: hash of the log up to Prev
	Commit   Index  // Append, Heartbeat, ReadIndexResp: the commit index; in a Heartbeat at most the index that To has acknowledged; AppendResp: see onShed
	Match    Index  // AppendResp: the logs are equal up to here; refused: where Runs end; SnapResp, ReadIndexResp, ProbeResp; Append, Heartbeat: see advertised; HeartbeatResp: see toldRoom
	Granted  bool   // PreVoteResp, VoteResp, AppendResp, SnapResp: yes; ReadIndexResp: Match is valid; Heartbeat(Resp): the answer may leave later; TimeoutNow: see roomier
	Unsure   bool   // PreVoteResp: yes, but the sender may have forgotten entries; HeartbeatResp: its disk is full
	Doubt    DoubtKind
	Unfit    bool // the sender cannot lead now: see Machine.unfit and stall.go
	Force    Term // Vote: the leader of this term asked the sender to take over; 0: no leader did

	Entries []Entry   // Append; valid until the sender's next Step
	Runs    []Run     // AppendResp refused: up to Match, valid until the next Step; Gone, SnapChunk: the history
	Agreed  []Agreed  // Vote: the unsure voters that were willing
	Cut     Cut       // Digest, Verdict; AppendResp, Evidence: of the sender's newest snapshot, see Options.Release
	Snap    *SnapRef  // SnapChunk, SnapResp
	Chunk   uint32    // SnapChunk, SnapResp
	Data    []byte    // SnapChunk: filled in by the caller
	Asked   uint64    // ProbeResp, PreVoteResp, ReadIndexResp: Life of the request
	Subject ReplicaID // Gone, Probe; HeartbeatResp: see rebuildSubject; PreVoteResp: the sender, if it mayHaveForgotten
}

// Agreed names an unsure voter, and the life in which it gave its answer.
type Agreed struct {
	Replica ReplicaID
	Life    uint64
}

// Cut is the hash of the state at an index.
type Cut struct {
	Index Index
	State uint64
}

package raft

import "math"

// Time is a reading of the node's monotonic clock in nanoseconds. The machine never reads a clock. If a Step's Time
// is lower than the last one, the last one counts.
type Time int64

// Never is the deadline of a machine that waits for nothing.
const Never Time = math.MaxInt64

// Millisecond converts settings: 150 * raft.Millisecond.
const Millisecond Time = 1_000_000

type (
	Group     uint32   // 0: the meta group; s+1: shard s
	ReplicaID uint64   // one replica in its group, never reused: term<<16 + n; 0: none
	NodeID    [20]byte // the node of a replica: carried, never interpreted
	Index     uint64   // position of an entry in the log, from 1; 0: before the first
	Term      uint64   // number of an election; 0: before the first
	Round     uint64   // number of a leader's heartbeat round, increasing in its term; 0: none
	Seq       uint64   // number of a Save in this life of the machine; 0: durable at the start
)

// Fence identifies the history of a group. A machine ignores messages with another fence than its own.
type Fence struct {
	Repl   [20]byte // the cluster's replication id
	Group  Group
	Branch uint32 // number of the group's history: 0 until a forced recovery starts another
}

// EntryKind is the kind of an entry.
type EntryKind uint8

const (
	Command     EntryKind = iota + 1 // data for the state machine
	Noop                             // no data: the first entry of each leader's term, and the beginning of a rebuild
	ConfigEntry                      // a Configuration, encoded by AppendConfiguration
	entryKindsEnd
)

// MaxData is the largest size of an entry's data, in bytes: 64 MiB, and room for the caller's header.
const MaxData = 65 << 20

// Entry is an element of the log. Its Data never changes: machines, messages and disks share it.
type Entry struct {
	Index Index
	Term  Term
	Sum   uint32 // CRC-32C of Data, from the proposer; the caller checks it on every connection and disk
	Kind  EntryKind
	Data  []byte
}

// entryOverhead is the cost of an entry without its data, in bytes.
const entryOverhead = 64

func (e *Entry) cost() int { return len(e.Data) + entryOverhead }

// Span is the range of entries (From, To].
type Span struct{ From, To Index }

// Run is a sequence of entries of one term. A log of a million entries has some ten runs, so two replicas find the
// point where their logs part in one exchange of runs.
type Run struct {
	Term  Term
	First Index
}

// Point is a position in a group's history, with everything that a replica needs to continue from it.
type Point struct {
	Index  Index
	Term   Term
	Chain  uint64 // hash of the log up to Index
	Config Configuration
	Self   ReplicaID // the replica that begins here
}

// Hard holds a replica's promises and the end of its log. It is the last record of every Save. A change of Commit alone
// causes no Save, unless the replica has Options.Guards and is idle.
type Hard struct {
	Term   Term
	Vote   ReplicaID // in Term; 0: none
	Commit Index
	Last   Index
	Chain  uint64 // hash of the log up to Last: recovery compares it with the entries that it reads
}

// DoubtKind says which part of a replica's durable state may be missing.
type DoubtKind uint8

const (
	NoDoubt DoubtKind = iota
	Tail              // the last entries may be missing, after a power failure under a weak fsync policy or damage; term and vote are complete
	Votes             // any part may be missing, also votes (after damage or a broken promise): the replica must be replaced
)

// Doubt describes the missing part. It is durable before any message leaves. A machine gets it from Boot, ends Tail
// by itself, and enters Votes when it halts.
type Doubt struct {
	Kind  DoubtKind
	From  Index // first entry that may be missing
	To    Index // the last
	Cause string
}

// SnapRef names a verified snapshot file, which holds the state at Index. Two files are the same if all fields are
// equal. A SnapRef never changes.
type SnapRef struct {
	Index  Index
	Term   Term
	Chain  uint64
	Config Configuration
	Bytes  uint64 // length of the file
	Chunks uint32 // number of SnapChunk messages for the file, at least 1
	Sum    uint64 // checksum of the file
	State  uint64 // hash of the state: equal on all replicas at one index
}

func (r *SnapRef) same(o *SnapRef) bool {
	return r.Index == o.Index && r.Term == o.Term && r.Chain == o.Chain && r.Bytes == o.Bytes &&
		r.Chunks == o.Chunks && r.Sum == o.Sum && r.State == o.State && r.Config.equal(o.Config)
}

func (r *SnapRef) point(self ReplicaID) Point { return Point{r.Index, r.Term, r.Chain, r.Config, self} }

// Role is the part of a replica in its group.
type Role uint8

const (
	Vacant  Role = iota // there is no replica here
	Learner             // receives the log, but does not vote or count for commits
	Follower
	PreVoting // asks who would vote for it, without a new term
	Candidate // asks for votes
	Leader
	Halted // in Votes doubt: refuses every request
)

var roleNames = [...]string{"vacant", "learner", "follower", "pre-voting", "candidate", "leader", "halted"}

func (r Role) String() string { return roleNames[r] }

// View is the state of a machine as others see it.
type View struct {
	Self       ReplicaID
	Role       Role
	Term       Term
	Leader     ReplicaID // 0: not known
	Node       NodeID    // of the leader
	Vote       ReplicaID // in Term
	Commit     Index
	Applied    Index
	Last       Index
	Durable    Index // entries up to here are durable here
	Floor      Index // entries up to here are in a snapshot
	Version    Index // of the configuration in force
	Committed  Index // version of the newest committed configuration
	Doubt      DoubtKind
	Lease      Time // reads may be answered while the clock is below this; 0: there is no lease
	Refuses    bool // the replica refuses writes, because its disk is full or stalled
	Cramped    bool // the leader lacks a majority because of full disks, on which only commands that make room can be committed for long
	Settled    bool // a leader that has committed an entry of its term: it may answer reads and change the members
	Installing bool // the state machine is loading a snapshot
	Loading    bool // the same, or it has yet to catch up with the log after a start or a snapshot
	Taking     bool // a snapshot of this replica is being written
	Sealed     bool // the log has a seal, which need not be committed
	Leans      bool // the replica is a child that still needs the state or the files of its parent

	// While the clock is below FollowerLease, this follower has all committed entries. It may answer a read that none
	// of the entries after Applied can change. The caller must note new entries, and the end of the lease, before a
	// message of their Step leaves. 0: there is no such lease.
	FollowerLease Time

	Held bool // the replica must be deleted or replaced, but its state cannot be set aside: see Options.Guards

	Comparing bool // the leader waits for the digests of a comparison
	Odd       bool // the state differs from that of the majority, so no client may use it; such a leader is not Settled
	Disputed  bool // the last comparison has found different states, and no majority for one of them
}

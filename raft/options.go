package raft

// Options are the settings of a machine, the same for all groups of a node. Each comment begins with the default,
// which a zero field stands for.
type Options struct {
	Heartbeat   Time // 50 ms: interval between heartbeats, which are sent at multiples of it
	ElectionMin Time // 150 ms: a replica refuses votes for this long after a message from its leader
	ElectionMax Time // 300 ms: an election timeout is drawn from [ElectionMin, ElectionMax)

	OutcomeTimeout Time // 1 s: a proposal that is still undecided then ends with Unknown, a read with Expired; long proposals get more
	DiskStall      Time // 1 s: the disk counts as stalled if a Save takes longer; see stall.go
	Unsure         Time // 3 s: a replica in Tail doubt that has had no leader for this long offers its log for an agreement

	Window      int // 2, at most 8: unanswered Append messages for each peer, but 2 if one is long; further entries wait
	AppendBytes int // 1 MiB: entries in one Append message; a longer entry travels alone
	ChunkWindow int // 2: unanswered SnapChunk messages for each peer

	TailBytes    int // 8 MiB: entries that are not yet committed and durable; further proposals are refused (Busy)
	CacheBytes   int // 4 MiB: durable entries kept in memory for peers; older ones are loaded from the log
	ReadsMax     int // 65,536: waiting reads; further ones are refused (Busy)
	PostponedMax int // 65,536: proposals postponed until a transfer ends; further ones are refused (Busy)
	DataMax      int // MaxData, and at most that: bytes of a proposal; longer ones are refused (TooLarge)
	RunsMax      int // 64: runs in one refusal of an Append; the leader asks for earlier ones with its next Append
	RoundsMax    int // 8, and at most that: unconfirmed rounds that reads may begin

	SnapshotBytes int // 16 MiB: growth of the log that triggers a snapshot, or the length of the last snapshot if that is more

	Frugal bool // entries leave the memory as soon as they are applied and no peer lacks them, even within CacheBytes

	Lease      bool // the leader may answer reads without asking the others: see View.Lease
	LeaseDrift int  // 10: the difference in speed of two nodes' clocks, per mille, that leases allow for

	// Release limits InCompare to the replicas with the same number. With 0, replicas also compare the state hashes of
	// their snapshots, and halt with StateDiffers. So a caller that rebuilds odd replicas must set it.
	Release uint64

	// Guards makes the replica order a SnapAside before it deletes committed entries that the group has lost: see "The
	// last copy" in the package documentation. It must be false with Volatile.
	Guards bool

	Whims Whims // for simulations; 0 in production

	// Announce makes a leader send each new commit index at once, and not with the next entry or heartbeat. It is for followers whose
	// clients wait until an entry is applied.
	Announce bool

	// Lag is the longest time for which a leader withholds messages from the followers that a majority does not need. 0: it serves all at once.
	// It needs Frugal.
	Lag Time

	// BatchBytes lets fewer bytes of entries than this wait for several times Lag: see Machine.NextBatch. It must be 0
	// with Announce.
	BatchBytes int

	// Volatile makes a replica without a disk, which must never start again with its id. Its Saves are durable at once, and it emits only
	// those that replace the state. It orders no loads. CacheBytes limits the entries that it keeps for silent peers.
	Volatile     bool
	BacklogBytes int // 64 MiB: entries that a volatile replica keeps for peers that answer; a peer that needs older ones gets a stream
}

// Whims are places where a simulation makes the machine do something legal but rare. A whim that is switched on
// strikes one time in four.
type Whims uint32

const (
	WhimShortAppend Whims = 1 << iota // send fewer entries than fit
	WhimEarlyCut                      // take a snapshot early
	WhimExtraRound                    // begin a round that nobody needs
	WhimStepDown                      // the leader resigns at a heartbeat
)

func orDefault[T Time | int](v *T, def T) {
	if *v == 0 {
		*v = def
	}
}

func (c Options) withDefaults() Options {
	orDefault(&c.Heartbeat, 50*Millisecond)
	orDefault(&c.ElectionMin, 150*Millisecond)
	orDefault(&c.ElectionMax, max(2*c.ElectionMin, 1))
	orDefault(&c.OutcomeTimeout, 1000*Millisecond)
	orDefault(&c.DiskStall, 1000*Millisecond)
	orDefault(&c.Unsure, 3000*Millisecond)
	orDefault(&c.Window, 2)
	orDefault(&c.AppendBytes, 1<<20)
	orDefault(&c.ChunkWindow, 2)
	orDefault(&c.TailBytes, 8<<20)
	orDefault(&c.CacheBytes, 4<<20)
	orDefault(&c.BacklogBytes, 64<<20)
	orDefault(&c.ReadsMax, 1<<16)
	orDefault(&c.PostponedMax, 1<<16)
	orDefault(&c.DataMax, MaxData)
	orDefault(&c.RunsMax, 64)
	orDefault(&c.RoundsMax, 8)
	orDefault(&c.SnapshotBytes, 16<<20)
	orDefault(&c.LeaseDrift, 10)
	return c
}

// Boot is everything that a replica knows when its process starts. All of it is durable.
type Boot struct {
	Now   Time
	Seed  uint64 // for the election timeouts
	Fence Fence
	Node  NodeID
	Life  uint64 // number of this run of the process: higher than any before on this disk

	Self      ReplicaID // 0: there is no replica here yet, or it was dropped
	Tombstone ReplicaID // this place never holds a replica with an id up to this one again

	Hard    Hard
	Floor   Point           // the newest snapshot or, without one, the last Reset: the log begins after it
	Runs    []Run           // of the entries after Floor
	Configs []Configuration // from the config entries after Floor, by Version
	Snap    *SnapRef        // the file at Floor, if there is one; the caller loads it, and then reports SnapInstalled
	History []Run           // the Save.History of Snap; may be nil
	Leans   bool            // the state at Floor is part of a parent's, and InInherit follows
	Doubt   Doubt

	// Synced is the last entry that the disks of a majority must have under a weak fsync policy. In Tail doubt,
	// Options.Guards does not protect the later ones. With 0 it protects all.
	Synced Index
}

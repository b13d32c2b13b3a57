package level

// This file has the levels below Floor. This release never runs at them, but it replays their entries, which must keep
// their effect, and reads their files. It names only the features on which that depends.

// Levels 2 and 3, of release 0.1.0.
//
//   - cache.legacyLevel: the last level whose entries don't record their level
const (
	Users     = 2 // the meta group stores users
	Libraries = 3 // the meta group stores function libraries
)

// Level 4, of release 0.2.0.
const (
	Terms    = 4 // an entry has a header with its level and the settings for its commands
	Door     = 4 // the meta group stores the key with which nodes authenticate each other
	Indexes  = 4 // the meta group stores search indexes
	Traits   = 4 // the meta group stores the members' zones and numbers of databases
	Branches = 4 // an in-memory shard can start a new history
)

// Level 5, of release 0.3.0.
//
//   - cache.loggedScanLevel, script.pagedLevel: scans in a script honor COUNT, identically on all replicas
//   - cache.originFormLevel: replicas reject a value that a write-behind origin cannot store
//   - cache.signedZeroLevel: a sorted set can hold the score -0
//   - script.behindLevel: a script cannot flush write-behind keys
//   - script.countingLevel: PUBLISH in a script counts subscribers
//   - script.liveLevel: a script's memory budget doesn't count garbage
const (
	Rewind   = 5 // an entry can set its log's clock back
	Settings = 5 // a replicated cluster's meta group stores the settings that govern keys

	Splits      = 5 // shards can split: a log can be sealed and have children, and shard numbers are sparse
	ManyMembers = 5 // a cluster or group can have more than FewMembers, and heartbeats can be less frequent

	Ranking = 5 // FT.AGGREGATE, FT.CURSOR, FT.HYBRID and the commands for aliases
)

// Level 6, of release 0.4.0.
//
//   - cache.annexLevel: RENAME in a script only samples the value, and is charged a limited amount of work
//   - cache.firmWritesLevel: a client's TTL is a firm deadline if the write-behind origin is a Redis, too
//   - cache.formerTTLLevel: HSCAN in a script treats a hash with no field TTLs left as a plain hash
//   - cache.overwrittenLevel: a value still counts as loaded from its origin after GETEX, or after a write that didn't
//     change it
//   - script.distinctLevel: each script in an entry has its own random numbers and its own TIME
//   - script.followedLevel: a script cannot swap database 0 while an origin has the option "follow log" or "depends"
//   - script.instanceLevel: a library's top-level code is not charged to a function's budget
//   - script.patternsLevel: SORT's BY and GET patterns in a script cannot refer to origin keys that are not loaded
//   - script.sampledLevel: MEMORY USAGE and OBJECT ENCODING in a script only sample a large value
const (
	Timing = 6 // an entry records the TIME of its scripts, and whether it may run long

	Texts = 6 // a log caches the source of scripts and libraries, and its entries refer to them by digest

	BloomDefaults = 6 // an entry records the settings for new Bloom filters

	Facets = 6 // FT.TAGVALS and FT.CONFIG

	Barriers = 6 // ORIGIN SYNC
)

// Level 7, of release 0.5.0.
//
//   - script.portableLevel: Lua's math and struct libraries return the same bits on all processors
//   - script.listenersLevel: PUBSUB, INFO and LASTSAVE don't fail in a script that discards their replies
//   - cache.dialectsLevel: RESTORE accepts payloads from Dragonfly, KeyDB and Redis 8.10
//   - cache.editsLevel: a key that follows its origin row still counts as loaded from the origin after a client changes
//     it
//   - cache.elementsLevel: a container is limited to four billion elements, and a stream to a billion pending entries
//   - cache.lexRangeLevel: a lexicographic range over members with unequal scores doesn't depend on the sorted set's
//     internal layout
const (
	Rehearsals = 7 // an entry records which origin rows a SORT in a script or transaction may treat as absent

	Bounds = 7 // an entry records how much memory one of its commands may add to the keyspace

	Durations = 7 // a TTL is not shortened by the time that a slow command before it takes

	// Stated records the level in the superblock and in snapshots. Older releases ignore it there, so it is written at
	// any level.
	Stated = 7
)

// Level 8, of release 0.6.0.
//
//   - cache.budgetLevel: all commands in an entry, their working memory and Lua values count toward its bound
//   - cache.messagesLevel: all replicas record the messages that scripts publish, so that they are delivered in log
//     order
const (
	Budget = 8 // an entry records one memory bound for all of its writes

	// Histories adds the terms of a group's earlier entries to its snapshot records. Older releases ignore histories in
	// messages, so nodes send them at any level.
	Histories = 8
)

// Level 9, of release 0.7.0.
//
//   - cache.netLevel: the bound limits the net growth of a script or a transaction, and XREADGROUP delivers what fits
const (
	FollowerLeases = 9 // followers request leases; an entry records whether its scripts only use declared keys
)

// Level 10, of release 0.8.0.
//
//   - script.sweepLevel: each part of a sweep (see script.Sweep) scans its own shard, and reports what it did
//   - script.taggedSortLevel: SORT in a script on a sharded cluster can use patterns that stay in its key's slot
//   - cache.admittedLevel: every script may start, however full the server is, and may add a little data even if its
//     entry has already exceeded its memory bound
const (
	Spread = 10 // the meta group stores spread-keys, and keys that are not on that list are in slot 0
)

// Level 11, of release 0.9.0.
//
//   - script.singleSweepLevel: a request that a single sweep (see script.SingleSweep) sends to a shard may scan it
//   - streamcmd.exactRadixLevel: radix-tree-nodes of XINFO STREAM is exact even beyond 10,000 nodes
const (
	// Pasts adds causal dependencies (earlier Pub/Sub messages) to each log entry that may publish. Nodes then wait for
	// their own replicas to deliver that entry's messages.
	Pasts = 11
)

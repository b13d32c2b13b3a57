// Package level lists what each level of a cluster adds.
//
// Two releases run side by side during an upgrade, and a log outlives the release that wrote it. So each change of a
// stored format, of a peer message or of the effect of a log entry belongs to a level. A cluster rises to a level only
// when all its members know it, and an entry keeps the effect of the level at which it was written.
//
// A released level never changes. A new command or option states its level in its row: see cache.Command.Level.
// Package cache and those below it cannot import this one, so they name a changed effect by a constant of their own,
// which ends in Level. The comment of each level lists these, and a test checks that none is missing.
package level

const (
	// Oldest is the lowest level that a supported release creates. Entries that state no level have its effects.
	Oldest = 3
	// Newest is the highest level that this release knows.
	Newest = 12
)

// FewMembers is the largest number of members that nodes can decode which do not know ManyMembers.
const FewMembers = 32

// Levels 2 and 3, of release 0.1.0.
//
//   - cache.legacyLevel: the last level whose entries do not state it
const (
	Users     = 2 // the meta group stores users
	Libraries = 3 // the meta group stores libraries of functions
)

// Level 4, of release 0.2.0.
const (
	Terms            = 4 // an entry states its level and the other conditions of its commands
	Redis8           = 4 // the commands and types of Redis 8 and its modules, and its version number
	ScriptConditions = 4 // a logged script carries script.Conditions, and a full node refuses single calls in it
	PackedLogs       = 4 // the logs of members have packed segments
	Parts            = 4 // a node runs the parts of a command that another node has divided
	Door             = 4 // nodes without a secret prove keys in their handshake
	Indexes          = 4 // the meta group stores search indexes
	Traits           = 4 // the meta group stores the traits of the members and the number of databases
	Branches         = 4 // a shard in memory can begin anew
	DatabaseRules    = 4 // a user may be limited to some databases

	// MemoryReports change no entry's effect, so two nodes that know this level exchange them at any level.
	MemoryReports = 4
)

// Level 5, of release 0.3.0.
//
//   - cache.loggedScanLevel, script.pagedLevel: the scans of a script follow COUNT, alike on all replicas
//   - cache.originFormLevel: replicas refuse a value that an origin with write behind cannot store
//   - cache.signedZeroLevel: a sorted set can hold the score -0
//   - script.behindLevel: a script cannot flush keys with write behind
//   - script.countingLevel: PUBLISH in a script counts subscribers
//   - script.liveLevel: the memory budget of a script does not count garbage
const (
	Pipelines = 5 // a node forwards pipelines as a whole, and their leader keeps the order of refused commands
	Rewind    = 5 // an entry can set the clock of its log back
	ClientIDs = 5 // the client ids of a replicated cluster are unique, so nodes look for clients at each other
	Settings  = 5 // the meta group of a replicated cluster stores the settings that govern keys

	Splits          = 5 // logs have seals and children, and the topology has sparse numbers
	ManyMembers     = 5 // a cluster or a group can have more than FewMembers, and pulses can be slow
	Shedding        = 5 // a replica in memory drops its keys when it begins to receive a snapshot
	OriginDeadlines = 5 // a loaded value can have a firm deadline, and EXPIRE reaches an origin with write behind
	Ranking         = 5 // searches stem, rank, and run in rounds or in a transaction; indexes have places and aliases

	RollCalls = 5 // one frame confirms the reads of many groups
	Bundles   = 5 // one frame carries the entries and answers of many groups

	// Duplex connections carry Raft frames in both directions. Two nodes that know this level use them at any level.
	Duplex = 5

	// Hints change no entry's effect, so two nodes that know this level exchange them at any level.
	Hints = 5

	// Broadcast numbers and confirms published messages. Nodes use it as soon as all members know this level, but below
	// it a replicated node still runs PUBLISH on each other node.
	Broadcast = 5
)

// Level 6, of release 0.4.0.
//
//   - cache.annexLevel: RENAME in a script counts limited work, from a sample of the value
//   - cache.firmWritesLevel: a client's deadline is firm with write behind to a Redis, too
//   - cache.formerTTLLevel: HSCAN in a script treats a hash whose field TTLs are gone as a plain one
//   - cache.overwrittenLevel: a value stays that of its origin after GETEX, or a write that has not changed it
//   - script.distinctLevel: each script of an entry has its own random numbers and its own TIME
//   - script.followedLevel: a script cannot swap database 0 beside follow log or depends
//   - script.instanceLevel: the top level of a library does not count in the budget of a function
//   - script.patternsLevel: SORT in a script cannot name unloaded keys of origins with BY or GET
//   - script.sampledLevel: MEMORY USAGE and OBJECT ENCODING in a script read only a sample of a large value
const (
	Timing = 6 // an entry states the TIME of its scripts, and whether it may run long

	Texts = 6 // a log keeps the texts of scripts and libraries, and its entries name them by digest

	WholeScans = 6 // a logged script states whether its client expects all keys, and then cannot scan only some

	StoredCopies = 6 // each value that write behind has stored counts as loaded from its origin

	BloomDefaults = 6 // an entry states the settings for new Bloom filters

	Briefings = 6 // a logged script carries sections of INFO, and nodes ask each other for their channels

	Restores = 6 // a text of the meta group keeps clients out while a new cluster restores its keys

	Cleanups = 6 // logs and snapshots state that a new leader has outdated the followed keys

	// Facets are FT.TAGVALS and FT.CONFIG. Two nodes that know this level share revised search rounds at any level.
	Facets = 6

	// Barriers are ORIGIN SYNC. Two nodes that know this level hand over their followed keys at any level.
	Barriers = 6
)

// Level 7, of release 0.5.0.
//
//   - script.portableLevel: math and struct in Lua return the same bits on all processors
//   - script.listenersLevel: PUBSUB, INFO and LASTSAVE do not fail in a script that drops their replies
//   - cache.dialectsLevel: RESTORE accepts the payloads of Dragonfly, KeyDB and Redis 8.10
//   - search.temporaryLevel: an index can be TEMPORARY, and nodes ask each other when it expires
//   - cache.editsLevel: the copy of a followed row stays one when a client changes it
//   - cache.elementsLevel: a container cannot grow beyond four billion elements, nor a stream beyond a billion
//     pending entries
//   - cache.lexRangeLevel: a range of members with unequal scores does not depend on the leaves of its sorted set
const (
	Rehearsals = 7 // an entry states which rows a SORT in a script or a transaction may take for absent

	Anchors = 7 // a script without KEYS runs in the shard of the first key that it uses

	Repairs = 7 // replicas compare their digests regularly, and one that differs from the majority is rebuilt

	Bounds = 7 // an entry states how much one of its commands may add to the keyspace

	Listeners = 7 // a logged script counts the subscribers of any number of channels

	// Lookups are the results of the queries of depends. Two nodes that know this level share them at any level.
	Lookups = 7

	Stamps = 7 // a leader tells another node whether keys have changed since it has read them

	Durations = 7 // a TTL does not lose the time of a slow command before it

	// Stated levels are in the superblock and the snapshots. Older releases ignore them, so any log has them.
	Stated = 7
)

// Level 8, of release 0.6.0.
//
//   - cache.budgetLevel: all commands of an entry, their working memory and the values in Lua count towards its bound
//   - cache.messagesLevel: all replicas note the messages of scripts, so that these keep the order of the log
const (
	// Messages of transactions are in their entries. Frames between nodes state the place of a message in its log, and
	// a snapshot states that of the last one.
	Messages = 8

	Budget = 8 // an entry states one bound for all its writes

	// Histories are the terms of a group's earlier entries, in the records of its snapshots. Older releases ignore them
	// in messages, so nodes send them at any level.
	Histories = 8

	// ComparedSettings change no entry's effect, so two nodes that know this level exchange them at any level.
	ComparedSettings = 8
)

// Level 9, of release 0.7.0.
//
//   - cache.netLevel: the bound limits the net growth of a script or a transaction, and XREADGROUP delivers what fits
const (
	NetGrowth = 9 // the bound 1 of an entry refuses the scripts of producers before they write, and ends no other

	FollowerLeases = 9 // followers ask for leases, and an entry states whether its scripts use only named keys
)

// Level 10, of release 0.8.0.
//
//   - script.sweepLevel: a part of a sweep scans its shard, and reports what it has done
//   - script.taggedSortLevel: SORT in a script of a sharded cluster can have patterns in the slot of its key
//   - cache.admittedLevel: the budget refuses no script, and leaves a tiny room to those of an overdrawn entry
const (
	AdmittedScripts = 10 // the bound 1 of an entry only makes the room of its scripts small

	Sweeps = 10 // a script without KEYS that scans and deletes runs once in each shard

	TaggedSorts = 10 // a sharded cluster allows patterns of SORT in the slot of its key

	CompressedSnapshots = 10 // snapshots hold compressed values as memory does, and have no state hash

	Spread = 10 // the meta group stores spread-keys, and the keys that this list omits have slot 0
)

// Level 11, of release 0.9.0.
//
//   - script.singleSweepLevel: the anchors of a sweep that runs once allow the scans of one shard
//   - streamcmd.exactRadixLevel: radix-tree-nodes of XINFO STREAM is also exact beyond 10,000 nodes
//   - cache.editedStringLevel: snapshots hold a compressed string with its list of edits
const (
	SingleSweeps = 11 // a script without KEYS that scans runs once, and its commands are divided among the shards

	Pasts = 11 // the messages of writes name those that they follow, and nodes wait for their replicas to bring them

	// HomeEvents change no entry's effect, so two nodes that know this level exchange them at any level.
	HomeEvents = 11

	ChainedTxns = 11 // a forwarded pipeline may have transactions

	BracedBatches = 11 // a divided transaction may have keys that begin with a named prefix, whatever their hash tag
)

// Level 12, of release 0.10.0.
//
//   - cache.realWorkLevel: a command in a script counts the work that it does, and not its worst case
//   - script.discountLevel: the budget of a script pays for a third of the work of most commands
const (
	SharedEvents = 12 // the meta group of a cluster that began sharded, and has a home, stores notify-keyspace-events
)

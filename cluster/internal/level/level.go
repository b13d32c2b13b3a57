// Package level lists what each level of a cluster adds.
//
// Two releases run side by side during an upgrade, and a log outlives the release that wrote it. So each change of a
// stored format, of a peer message or of the effect of a log entry belongs to a level. A cluster rises to a level only
// when all its members know it, and an entry keeps the effect of the level at which it was written.
//
// A released level never changes. Commands state their own levels in package cache: see Command.Level and Call.Below.
package level

const (
	// Oldest is the lowest level that a supported release creates. Entries that state no level have its effects.
	Oldest = 3
	// Newest is the highest level that this release knows.
	Newest = 5
)

// Levels 2 and 3.
const (
	Users     = 2 // the meta group stores users
	Libraries = 3 // the meta group stores libraries of functions
)

// Level 4.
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

// Shedding is the level from which a replica in memory drops its keys when it begins to receive a snapshot.
const Shedding = 5

// OriginDeadlines is the level from which a loaded value can have a firm deadline, EXPIRE reaches an origin with write
// behind, and replicas refuse a value that such an origin cannot store.
const OriginDeadlines = 5

// Level 5.
const (
	Pipelines = 5 // a node forwards pipelines as a whole, and their leader keeps the order of refused commands
	Rewind    = 5 // an entry can set the clock of its log back
	ClientIDs = 5 // the client ids of a replicated cluster are unique, so nodes look for clients at each other
	Settings  = 5 // the meta group of a replicated cluster stores the settings that govern keys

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

// Ranking is the level from which searches stem and rank words, run in several rounds or in a transaction, and from
// which indexes have places and aliases.
const Ranking = 5

// Splits is the level from which shards split: logs have seals and children, and the topology has sparse numbers.
const Splits = 5

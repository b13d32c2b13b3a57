// Package level lists what each feature level adds.
//
// Two releases run side by side during an upgrade, and a log outlives the release that wrote it. So every change to a
// stored format, a peer message or the effect of a log entry belongs to a level. A cluster only moves to a level once
// all of its members support it, and an entry always has the effect of the level at which it was written.
//
// A released level never changes. A new command or option declares its level in its definition; see
// cache.Command.Level. Package cache and its subpackages cannot import this one, so they mark each changed effect with
// their own constant, whose name ends in Level. Each level's comment lists those constants, and a test checks that none
// is missing.
package level

const (
	// Oldest is the lowest level that any supported release creates. Entries that don't record a level use this one.
	Oldest = 3
	// Floor is the lowest level at which this release serves keys and writes entries, and which a peer must support. A
	// cluster below it raises its level at once. See replay.go for the lower levels.
	Floor = 12
	// Newest is the highest level that this release supports.
	Newest = 13
)

// FloorOf returns the floor of a node that supports levels up to highest. That is Floor, except on a simulated node
// that stands in for an older release.
func FloorOf(highest int) int { return min(Floor, highest) }

// FewMembers is the maximum number of members that a node can decode if it doesn't support level ManyMembers.
const FewMembers = 32

// Level 12, of release 0.10.0.
//
//   - cache.realWorkLevel: a command in a script is charged for the work that it really does, not for its worst case
//   - script.discountLevel: a script's budget is charged only a third of the work of most commands

// Level 13, of release 2.0.0.
//
//   - bloom.redisSizeLevel: BF.INFO reports the same size as Redis
//   - cache.epochsLevel: the position of a write's Pub/Sub message has an epoch, also in snapshots
//   - cache.mapsLevel: arrays, time series, vector sets, cuckoo filters, count-min sketches, Top-K lists and t-digests
//     exist, with their exact encodings in snapshots, and an entry records their settings
//   - cache.queuedLevel: the messages that a script publishes count toward its memory budget
//   - cache.sieveLevel: a script is not charged for the lookups that SDIFF and ZDIFF skip
//   - cache.validPaddingLevel: an invalid SETBIT, SETRANGE or BITFIELD needs no room in a script's memory budget
//   - json.redisPathsLevel: a negative index before the start of a JSON array selects its first element, and a value is
//     updated as often as a path matches it
//   - script.versionLevel: scripts see the Redis version 8.8.0
//   - script.wholeScoresLevel: scripts see all digits of a score from 2^52 to 2^62
const (
	// ConfiguredUsers records in the meta group which users the nodes' configurations have defined, so that an edit of
	// the configuration takes effect at a restart.
	ConfiguredUsers = 13

	// Pairs makes both replicas in a group of two vote. Older releases work with such a group, but reduce the meta group
	// to one voter. So the second replica is promoted as soon as all members support this level, whatever the
	// cluster's level.
	Pairs = 13

	SnapshotBlocks = 13 // a snapshot with compressed values has most keys in blocks; see package dictsnapshot

	// Epochs makes Pub/Sub independent of wall clocks: a message's position shows how often its log's clock was set
	// back, and leaders tell the other nodes which messages are old. See package broadcast.
	Epochs = 13

	Policies = 13 // the meta group stores each member's maxmemory-policy

	// PlainRedisson makes a sharded cluster fail Redisson's probe for shard channels. Redisson instances that use
	// different kinds of channel don't hear each other, so all nodes must change their answer at once.
	PlainRedisson = 13

	// Logouts from the console don't affect entries, so any two nodes that support this level exchange them, whatever
	// the cluster's level.
	Logouts = 13

	Explain = 13 // FT.EXPLAIN, FT.EXPLAINCLI, FT.PROFILE and FT.DROP
)

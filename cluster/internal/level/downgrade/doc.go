// Package downgrade keeps this release from using data of a level that only a newer release knows. Such data is not
// damaged, so it must not be repaired, skipped or served in part: the server ends with an [Error].
//
// There are two checks:
//
//   - The superblock of a log states the highest level that its node has met. A start, --check and --recover read it
//     before they change a file.
//   - Entries, snapshots and topologies state their own level, and a [Guard] sees it before they are applied. That
//     covers a node that was down while its cluster's level rose, and a log whose superblock is lost.
//
// So each later release must keep these four numbers in their places.
//
// # Design
//
// The superblock of a member does not state the level of its release, because a node may be rolled back until the level
// of its cluster rises. The Guard alone would not do: a start writes to the log, and reads other files, before it
// applies anything.
package downgrade

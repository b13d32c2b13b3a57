// Package downgrade stops this release from using data written at a feature level that only a newer release supports.
// Such data is not damaged, so it must not be repaired, skipped or partly served. Instead, the server exits with an
// [Error].
//
// There are two checks:
//
//   - A log's superblock records the highest level that its node has seen. Startup, --check and --recover read it
//     before they change any file.
//   - Entries, snapshots and topologies record their own level, which a [Guard] checks before they are applied. This
//     covers a node that was down while the cluster's level was raised, and a log that has lost its superblock.
//
// Every future release must therefore keep these four level numbers where they are.
//
// # Design
//
// A member's superblock does not record the level of its release, because a node can be rolled back until the cluster's
// level is raised. The Guard alone would not be enough, because startup writes to the log and reads other files before
// it applies anything.
package downgrade

// Package bufpool recycles the memory of log entries, frames and large values. Fresh memory would have to be zeroed,
// would not be in the CPU cache, and would trigger garbage collections.
//
// A slice has one owner at a time, and only the owner may free it. Freeing is optional, because the garbage collector
// reclaims any slice that isn't freed. Only the common path frees; rejected, duplicate and truncated entries are simply
// dropped. A log entry, for example, changes hands as follows:
//
//	the proposer encodes an entry, or a receiver copies it from a frame    Make, Own
//	the Raft log owns it                                                   peers and the disk get copies
//	the shard borrows it until it is applied                               commands copy what they keep
//	the log drops the applied entry: raft.Output.Unused                    Free
//
// Like the heap, the free lists are process-wide. All functions are safe for concurrent use.
//
// # The path of a large value
//
// A string of 24 KiB to 4 MiB goes through these steps. The kernel copies it once more for each read and write.
//
//	                              copies  checksums  reads and writes
//	any server
//	  socket to argument          0       0          1    only its first 32 KiB are copied
//	  argument or entry to key    1       0          0    see cache/value_reuse.go
//	  key to reply                0       0          1    in a cluster too
//	the node that proposes it
//	  argument to entry           1       1          0    the log and the frames use this checksum
//	  entry to a follower         0       0          1    per follower; what the socket doesn't accept is copied
//	a follower
//	  socket to frame             0       1          1
//	  frame to entry              1       1          0    the checksum also detects corruption on the leader
//	a node with a log
//	  entry to flush              1       0          1
//
// A list copies an element twice on the way in, and once on the way out. Each snapshot copies a value twice, checksums
// or hashes it six times, writes it and reads it back. That is why package persist keeps snapshots rare.
//
// A key could take over the memory of its argument or entry, but the client and the log keep using that memory, and one
// entry may hold many values. Sharing it would require reference counts, and a single key could pin a whole entry.
package bufpool

// Package bufpool keeps the memory of log entries, frames and large values for later ones. New memory would have to
// be cleared, would be in no cache of the processor, and would cause garbage collections.
//
// A slice has one owner at a time, and only the owner may free it. It need not: the garbage collector takes a slice
// that nobody frees. So only the usual path frees, and refused, duplicate and truncated entries are simply dropped.
//
//	the proposer encodes an entry, or a receiver copies it from a frame    Make, Own
//	the Raft log owns it                                                   peers and the disk get copies
//	the shard borrows it until it is applied                               commands copy what they keep
//	the log drops the applied entry: raft.Output.Unused                    Free
//
// Like the heap, the free lists belong to the process. All functions are safe for concurrent use.
//
// # The way of a large value
//
// A string of 24 KiB to 4 MiB passes these steps. The kernel copies it once more for each read and write.
//
//	                              copies  checksums  reads and writes
//	any server
//	  socket to argument          0       0          1    only its first 32 KiB are copied
//	  argument or entry to key    1       0          0    see cache/value_reuse.go
//	  key to reply                0       0          1    in a cluster too
//	the node that proposes it
//	  argument to entry           1       1          0    the log and the frames use this checksum
//	  entry to a follower         0       0          1    for each; what the socket does not take is copied
//	a follower
//	  socket to frame             0       1          1
//	  frame to entry              1       1          0    also covers the time in the leader's memory
//	a node with a log
//	  entry to flush              1       0          1
//
// A list copies an element twice on its way in, and once on its way out. Each snapshot copies a value twice, takes six
// checksums or hashes of it, writes it and reads it back. So persist keeps snapshots rare.
//
// A key could keep the memory of its argument or entry, but the client and the log go on using that, and one entry may
// have many values. That would need reference counts, and a single key could keep a whole entry in memory.
package bufpool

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
package bufpool

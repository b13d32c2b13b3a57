// Package clienthints has what nodes tell each other beside the log: which keys their clients have read ([Reads]), and,
// in a replicated cluster, for which keys their clients are blocked ([Board]). A lost hint costs a worse eviction or an
// unfair turn, and never a wrong value. A replica that has started asks for the reads before that ([Recall]).
//
// Numbers have 8 bytes and are little-endian. The first byte is the kind of the frame:
//
//	reads     | 1 | time of sending | list of cache.Space.TakeReads |
//	receipt   | 2 | that time       |
//	changes   | 3 | frame number    | queue | ticket | ...      a negative ticket has left its queue
//	all       | 4 | frame number    | queue | ticket | ...      replaces the sender's earlier tickets
//	missed    | 5 | 0               |                           asks for all
//	ask uses  | 6 | shard           | cursor | time since the recall has begun |
//	uses      | 7 | shard           | next cursor | applied index | list of cache.Space.AppendUses, or none |
//
// # Design
//
// If the queues of blocked clients were in the log, their order would be exact. But each wait would cost an entry, and
// the clients of a dead node would still receive elements, which would be lost.
package clienthints

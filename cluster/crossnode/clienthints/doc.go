// Package clienthints implements the best-effort hints that nodes exchange outside the log: which keys their clients
// have read ([Reads]) and, in a replicated cluster, which keys their clients are blocked on ([Board]). A lost hint can
// cause a worse eviction choice or an unfair wakeup, but never a wrong value. A newly started replica also fetches the
// access history that it missed ([Recall]).
//
// The first byte of a frame is its kind. Numbers are 8 bytes, little-endian.
//
//	reads     | 1 | send time       | list from cache.Space.TakeReads |
//	receipt   | 2 | that send time  |
//	changes   | 3 | frame number    | queue | ticket | ...      a negative ticket has left its queue
//	all       | 4 | frame number    | queue | ticket | ...      replaces the sender's earlier tickets
//	missed    | 5 | 0               |                           requests an "all" frame
//	ask uses  | 6 | shard           | cursor | time since the recall began |
//	uses      | 7 | shard           | next cursor | applied index | list from cache.Space.AppendUses, if any |
//
// # Design
//
// Putting the queues of blocked clients in the log would make their order exact. But every wait would cost a log entry,
// and a dead node's clients would still be handed elements, which would then be lost.
package clienthints

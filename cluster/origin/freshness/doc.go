// Package freshness enforces the guarantee of a followed origin, which is one that reports its changes. While the
// database is reachable, a cached value trails its rows by at most the lag option, and is current after ORIGIN SYNC.
//
// [Barriers] and [Follower] extend the interfaces of package origin, independently of any database. The other types
// make a node's decisions. Except for DueQueue, they take times from a clock that never jumps:
//
//   - [BarrierQueue] lets callers share barriers.
//   - [Lag] says when an origin's keys are too old.
//   - [Recordings] says which keys a new leader may keep.
//   - [Sample], [Check] and [Unordered] choose and compare keys for the verify option.
//   - [Invalidations] counts the reasons why all keys were invalidated.
//   - [DueQueue] holds the keys that need background work.
//
// # Leader changes
//
// Every node receives an origin's change notifications, but only a shard's leader deletes keys. A new leader cannot
// know which notifications the old one missed, so it marks all followed keys as stale. A planned [Handover] avoids
// that:
//
//	leader                               each replica
//	  | ---------- Record(token) ---------> records all later notifications
//	  | <----------------------------------
//	Prove: a barrier, and its deletions are committed
//	  | ---------- Vouch(token) ----------> now knows every key that may be stale
//
// Keys that changed before the barrier have been deleted. Notifications of later changes reach each replica after its
// Record. So whichever replica leads next only has to delete the keys that it recorded.
//
// # Design
//
// A marker in the Raft log could replace the Record and Vouch messages. But a replica may apply the marker at any later
// time, so only clocks could tell which of its notifications the marker covers.
//
// When an origin lags, we repeatedly mark its keys as stale instead of shortening their TTLs. That also covers cached
// misses, written values and EXPIRE, and doesn't change the TTLs that clients can see.
package freshness

// Package freshness keeps the promise of a followed origin: while the database answers, a value is at most lag behind
// its rows, and after ORIGIN SYNC not at all.
//
// [Barriers] and [Follower] extend the ports of package origin. They know no database. The other types decide for a
// node, and their times are those of a clock that never jumps:
//
//   - [BarrierQueue] lets callers share barriers.
//   - [Lag] says when the keys of an origin are too old.
//   - [Recordings] says which keys a new leader may keep.
//   - [Sample], [Check] and [Unordered] choose and judge the keys of the option verify.
//   - [Invalidations] counts why all keys were invalidated.
//   - [DueQueue] has the keys that need work although no client asks for them.
//
// # Changes of the leader
//
// All nodes receive the notices of an origin, but only the leader of a shard deletes keys. A new leader cannot know
// which notices the old one has missed, so it makes all followed keys stale. A planned [Handover] avoids that:
//
//	leader                               each replica
//	  | ---------- Record(token) ---------> keeps all further notices
//	  | <----------------------------------
//	Prove: a barrier, and its deletions are committed
//	  | ---------- Vouch(token) ----------> now knows each key that may be old
//
// A change before the barrier has left the cache. The notice of a later one reaches a replica after its Record. So
// whichever of them leads next deletes only the keys that it has recorded.
//
// # Design
//
// A mark in the log would save the messages. But a replica may apply it at any later time, so only clocks could tell
// which of its notices the mark covers.
//
// An origin that lags makes its keys stale again and again, instead of shortening their TTL. That also covers cached
// misses, written values and EXPIRE, and leaves alone the deadlines that clients can see.
package freshness

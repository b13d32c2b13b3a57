// Package origin decides how a server loads missing keys from their origins: the databases and web services behind the
// cache. .docs/origins.md describes the settings.
//
// [Origin] is the port to a database or service; its implementations are its subpackages postgres, mysql, redis and
// web. A [Table] records which keys of one owner are being loaded, and a [Breaker] decides how many loads an origin
// gets while it recovers from a failure. An owner uses its table like this:
//
//	t := origin.NewTable(lines, owners)
//
//	... a client needs a key that the cache does not have:
//	switch state, load, fault := t.Ask(key, now); state {
//	case origin.Begins:  // pass load to the origin, and wait as for Loading
//	case origin.Loading: // t.Wait(key, client)
//	case origin.Absent:  // the key does not exist
//	case origin.Failed:  // reply fault
//	}
//
//	... a client writes or deletes a key: call Done of all t.Written(key)
//
//	... a load has ended:
//	current, waiting := t.End(&load, &found, err, now)
//	// store the value if current, and then call Done of all waiting
//
// # Order
//
// An application changes a row and then deletes the key from the cache. A load that has read the old row may end after the
// deletion. So each write removes the key from the table, and End reports that the load is outdated. The clients that wait
// for it ask again, and the next load sees the new row.
//
// # Writes
//
// If an origin accepts writes, a change of a key takes effect there first. An [Outbox] has the changes that the origin does not
// have yet, and decides which are sent together:
//
//	box.Add(change)
//	t.Sent(key)                           // for each key: clients wait for the change, and nobody loads the old value
//	from, to, writes, ok := box.Next(now) // pass them to the origin if ok
//
//	... the store has ended:
//	for _, c := range box.End(refused, err) {
//		// store the new values in the cache if c.Result is Accepted, and answer the client
//		// call Done of all that t.Stored(key) returns
//	}
//
// With write behind, clients do not wait for the origin. A [Backlog] has their writes, and is a part of the state that a log
// replicates. The leader of the log has a [Sender], which decides which writes the origin receives next:
//
//	name, from, to, writes, ok := sender.Next(now) // pass them to the origin if ok
//
//	... the store has ended:
//	report := sender.End(refused, err) // write it to the log, which changes the Backlog of each replica
//
// # Values in use
//
// A value that clients use is loaded again before it expires ([Table.Refresh]), so nobody waits for it. If its origin is down
// then, the value stays longer ([Table.Extend]). A table does not wait for the first read after the deadline: the value would
// be gone by then, and the client would have to wait. Values in a [Firm] never stay longer.
//
// # Outages
//
// Failures in a row may be those of single keys. [Witnesses] has the keys with which the server asks whether the origin itself works.
//
// # Freshness
//
// A followed origin is one that reports its changes to a [Follower]. While the database is reachable, a cached
// value trails its rows by at most the lag option, and is current after ORIGIN SYNC.
//
// [Barriers] is its port for that, independently of any database. The following types make a node's decisions. Except
// for DueQueue, they take times from a clock that never jumps:
//
//   - [BarrierQueue] lets callers share barriers.
//   - [Lag] says when an origin's keys are too old.
//   - [Recordings] says which keys a new leader may keep.
//   - [VerifySample], [Verification] and [Unordered] choose and compare keys for the verify option.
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
// # Limits
//
// 10,000 loads may be under way, and the tables have 65,536 keys at most. Beyond that they forget the oldest results, so
// these keys are loaded again.
//
// # Design
//
// A lock for each key in the cache would do the same for one server. But clients would have to wait for it in turn, and a
// deletion would wait for the database. Here a deletion never waits.
//
// A marker in the Raft log could replace the Record and Vouch messages. But a replica may apply the marker at any later
// time, so only clocks could tell which of its notifications the marker covers.
//
// When an origin lags, we repeatedly mark its keys as stale instead of shortening their TTLs. That also covers cached
// misses, written values and EXPIRE, and doesn't change the TTLs that clients can see.
package origin

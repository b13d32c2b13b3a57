// Package waiting remembers which clients wait for a change of which keys: those that watch keys for a transaction (WATCH) are
// in a [Table], and those that wait for a value (BLPOP) in [Queues].
//
// A [Table] belongs to the owner of some keys. The owner reports each change to it, in the order of the calls:
//
//	t := waiting.New(space)
//	w := t.Watch(7, db, &key, now)        // client 7 sends WATCH
//
//	... during a turn: t.Changed(db, &key, now), t.Emptied(), t.Swapped(0, 1)
//
//	if w.Touched(now) {                   // client 7 sends EXEC
//		reply null
//	}
//	t.Unwatch(w)
//
// [Queues] answer which clients can be served after a call:
//
//	q.Join(&place)
//	if q.Concerns(call) {
//		for _, queue := range q.Filled(space, call, nil) {
//			for p, key := queue.Next(space, now); p != nil; p, key = queue.Next(space, now) {
//				... run the command of p.Client for this key
//				q.Leave(p)
//			}
//		}
//	}
//
// # Rules
//
// As in Redis, a change touches a watched key even if the new value equals the old one. The exception is a key that did
// not exist at WATCH and does not exist after the change, such as an expired key that is deleted. A key that expires
// between WATCH and EXEC is touched as well.
//
// # Design
//
// A version in each item would answer the same question without a table. But it would take 8 bytes for each key, and
// deleted keys would have to keep theirs.
package waiting

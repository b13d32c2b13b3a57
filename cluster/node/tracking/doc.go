// Package tracking remembers which clients may hold copies of which keys, and says which clients need an invalidation
// when a key changes. It is the core of CLIENT TRACKING.
//
// There are two main types. A [Table] belongs to the owner of some keys. The owner reports each read and each change to
// it, in order, and takes the invalidations to send. [Clients] has the clients that use tracking. All tables of a node
// share it:
//
//	var clients tracking.Clients
//	t := tracking.New(&clients, limit, seed)
//	clients.Join(7, tracking.Mode{})      // CLIENT TRACKING ON
//
//	... during a turn: t.Read(7, key), t.Changed(9, key)
//
//	t.Take(func(client int64, key []byte) {
//		send an invalidation; if key is nil, it means all keys
//	})
//
// # Memory
//
// In the default mode, the table remembers each key that a client reads. When the key changes, the client gets one
// invalidation, and the table removes the key. As in Redis, keys of the same name in different databases count as one.
// A client that broadcasts has prefixes instead, and gets an invalidation for every changed key below them.
//
//	keys      k ──> 7, 9          (client ids in ascending order)
//	prefixes  user: ──> 12
//
// When a client leaves, its id stays with its keys until they change, as in Redis, or until the list of ids would grow.
// The number of keys is limited. Beyond the limit the table drops a random key, and sends invalidations as if the key
// had changed. After the limit was lowered, the table shrinks step by step: see [Table.Shrink].
//
// # Order
//
// A key has one owner, and the owner uses one table. So no change can be missed between a read and the moment when the
// table remembers it, and an invalidation always follows the read that it concerns.
//
// # Design
//
// Redis has one table for the whole server. Here that would need a lock for each tracked read; a table for each owner
// needs none. The prefixes are shared, because every table would need the same ones and a client may have a hundred
// thousand. They change only while all owners are held. The tables know nothing about connections or the format of an
// invalidation, so that tests need only values.
package tracking

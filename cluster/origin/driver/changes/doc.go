// Package changes holds a database's changes from when they are announced until the cache has deleted the affected
// keys. It is independent of the kind of database.
//
// A driver turns each transaction into a [Commit]. The database's log may announce a commit before other sessions can
// see it, and a load at that point would bring the old row back. So the commit waits in a [Queue] until it is visible,
// and leaves as part of a [Batch]:
//
//	queue.Push(commit)
//	batch := queue.Pop(visible)
//	... delete the keys of batch.Changes ...
//	barriers.Pass(batch)
//
// [Barriers] tracks the callers that wait for all earlier changes. [Throttle] limits how often all of an origin's keys
// are invalidated. [Fence] says how much a standby must have replayed before it may serve a load.
//
// # Design
//
// Changes only delete keys; values always come from loads. So any number of changes can be replaced by an invalidation
// of all the origin's keys. That bounds memory, and means that a lost connection never has to resume from a position.
package changes

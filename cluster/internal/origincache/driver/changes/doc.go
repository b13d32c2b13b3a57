// Package changes holds the changes of a database from their announcement until the cache has deleted their keys. It
// knows no kind of database.
//
// A driver turns each transaction into a [Commit]. A log announces it before other sessions can see it, so a load at
// that time would bring the old row back. The commit therefore waits in a [Queue], and leaves it in a [Batch]:
//
//	queue.Push(commit)
//	batch := queue.Pop(visible)
//	... delete the keys of batch.Changes ...
//	barriers.Pass(batch)
//
// [Barriers] has the callers that wait for all earlier changes. [Throttle] limits how often all keys of a line are
// deleted. [Fence] says how far a standby must be before it may answer a load.
//
// # Design
//
// Changes only delete keys, and loads remain the source of all values. So any number of changes can be replaced by
// "all keys of the line", which bounds the memory, and a lost connection needs no position to resume from.
package changes

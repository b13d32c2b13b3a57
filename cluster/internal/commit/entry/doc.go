// Package entry is the format of the entries in a log of commands. A [Writer] encodes an entry, and a [Reader] decodes it.
//
// An entry has a header, and then commands in the form of resp.AppendCommand:
//
//	+----------+--------+=========+============+===========================+
//	| time (8) | id (8) | LEVEL 4 | BEHIND ... | SET k v  DEL k  SELECT 3  |
//	+----------+--------+=========+============+===========================+
//
// Numbers in the header are little-endian. time is in milliseconds since the epoch, and all replicas run the commands at this time. id is
// random. By it the proposer recognizes its entry, and the n-th write runs with the seed id+n.
//
// Some commands are control records. They belong to the format, and no client can send them to a log:
//
//	LEVEL n ...    the [Terms]; it is the first command from level 4 on
//	TIMING bytes   the [Timing], from level 6 on
//	TEXTS text ... the scripts and libraries of the entry, each whole or as its SHA-256; it follows TIMING
//	SKIP n         n scripts that only read run here on the proposer, and each takes a microsecond of the Timing
//	CHECK          a [Checkpoint], from level 7 on; it is never inside a transaction
//	BOUND n        the following writes may take n MiB; at level 7 only scripts and SORT: see cache.Call.Bound
//	BOUND n spare  likewise with a cache.Call.Spare, from level 8 on
//	BEHIND ...     the [Preamble]
//	PAST bytes     the messages that those of the entry follow, from level 11 on; package broadcast knows their form
//	BACKLOG ...    a [Record]
//	REWIND t index the only record of an entry that sets the log's clock back from t; replicas skip it at another index
//	REHEARSED ..   the cache.Rehearsal of the next write, from level 7 on: seed, n, n patterns, and absent keys
//	SELECT db      the database of the following writes; the first ones are for database 0
//	MULTI [index]  begins a transaction; with an index, replicas skip it unless the entry has this index in the log
//	EXEC           ends it
//
// From level 8 on, PUBLISH and SPUBLISH are writes of their transaction in a cluster: see cache.Messages.
//
// # Scripts
//
// An entry never depends on the scripts and libraries that clients can call. It may be read much later, when they have
// been replaced or flushed, and the libraries of a cluster have another log than the keys. From level 6 on, each log
// has [Texts] of its own instead. An entry that names a text which they lack is void on all replicas.
//
// The first argument of a call is a place in the record TEXTS, or else the text itself. Both come with the conditions
// of the call, if there are any: see script.Conditions. If an earlier call of the entry has the same first argument, a
// number takes its place. A number cannot be a text, because it is no program.
//
// # Changes
//
// Logs outlive releases, and two releases run in one cluster during an upgrade. So a change of these bytes, or of the effect of a command,
// needs a new level. The entries in testdata/recorded.txt must keep their bytes and their meaning.
package entry

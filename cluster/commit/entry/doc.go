// Package entry defines the format of the entries in a command log. [Writer] encodes an entry, and [Reader] decodes it.
//
// An entry is a fixed-size prefix followed by RESP commands, as written by resp.AppendCommand:
//
//	+----------+--------+=========+============+===========================+
//	| time (8) | id (8) | LEVEL 4 | BEHIND ... | SET k v  DEL k  SELECT 3  |
//	+----------+--------+=========+============+===========================+
//
// Both numbers are little-endian. time is in Unix milliseconds, and every replica uses it as the current time for these
// commands. id is random. The proposer uses it to recognize its own entry, and write n, counting from 0, normally uses
// id+n as its seed.
//
// Some commands are control records. They are part of the format, and clients cannot write them to a log:
//
//	LEVEL n ...    the [Header]; always the first command, from level 4 on
//	TIMING bytes   the [Timing], from level 6 on
//	TEXTS text ... the entry's scripts and libraries, each in full or as its SHA-256; follows TIMING
//	SKIP n         the proposer runs n read-only scripts here, and each uses one microsecond of the Timing
//	CHECK          a [Checkpoint], from level 7 on; never inside a transaction
//	BOUND n        the following writes may use n MiB; at level 7, only scripts and SORT. See cache.Call.Bound
//	BOUND n spare  the same with a cache.Call.Spare, from level 8 on
//	BEHIND ...     the [Preamble]
//	PAST bytes     causal dependencies of the entry's messages, from level 11 on; encoded by package broadcast
//	BACKLOG ...    a [Record]
//	REWIND t index sets the log's clock back from t; alone in its entry, and skipped at any other log index
//	REHEARSED ..   the next write's cache.Rehearsal, from level 7 on: seed, n, n patterns, and absent keys
//	SELECT db      the database for the following writes; an entry starts in database 0
//	MULTI [index]  starts a transaction; with an index, it is skipped unless the entry is at that log index
//	EXEC           ends the transaction
//
// From level 8 on, a cluster logs PUBLISH and SPUBLISH as writes of their transaction; see cache.Messages.
//
// # Scripts
//
// An entry never depends on which scripts and libraries clients can currently call. It may be read long after they were
// replaced or flushed, and a cluster stores libraries in a different log than keys. Instead, from level 6 on, each log
// has its own script cache, [Texts]. An entry that refers to a script missing from that cache is void: no replica runs
// it.
//
// The first argument of a script call is either an index into the TEXTS record or the source itself, along with the
// call's script.Conditions, if any. If an earlier call in the entry has the same first argument, a number may refer
// back to it. This is unambiguous, because a number is not a valid Lua program.
//
// # Changes
//
// Logs outlive releases, and two releases run in one cluster during an upgrade. Any change to this format, or to the
// effect of a command, therefore needs a new level. The entries in testdata/recorded.txt must keep their bytes and
// their meaning.
package entry

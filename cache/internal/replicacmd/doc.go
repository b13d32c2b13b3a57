// Package replicacmd writes the commands that repeat a change of the keyspace on a replica that runs Redis or Valkey.
//
// A log holds commands with their time and seed. Such a replica has neither, so it needs commands whose result depends
// only on the keys. [FormOf] says how each write is sent, and a [Writer] collects the commands for a [Sink]:
//
//	SET k v EX 10       SET k v PXAT 1700000010000
//	SPOP s              SREM s b
//	EVAL ...            MULTI, the effects of its commands, EXEC
//
// The replica mirrors the items that are stored, including expired ones, because it treats them as alive for the
// commands of its master. So a write that replaces an expired item is sent as the new value.
//
// # Design
//
// The commands are those that Redis and Valkey have in common, so one stream serves both. A hash with TTLs of fields is
// never sent with RESTORE, because their payloads differ.
//
// A write without a row in the table is sent as the values of its keys. That is always right, so a new command only
// needs a row if its values can be large.
package replicacmd

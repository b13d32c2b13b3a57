// Package replicacmd writes the commands that reproduce a keyspace change on a Redis or Valkey replica.
//
// Duva's log holds commands along with their time and random seed. A Redis replica has neither, so it needs commands
// whose result depends only on the keys. Each write command has a [Form] that says how it is sent, and a [Writer]
// collects the commands for a [Sink]:
//
//	SET k v EX 10       SET k v PXAT 1700000010000
//	SPOP s              SREM s b
//	EVAL ...            MULTI, the effects of its commands, EXEC
//
// The replica keeps expired items until its master deletes them, and treats them as live when it runs the master's
// commands. So a write that replaces an expired item is sent as the new value.
//
// # Design
//
// One stream serves both Redis and Valkey, so it uses commands that they have in common wherever possible. The Sink is
// told about the exceptions. A hash with field TTLs is never sent with RESTORE, because their payload formats differ.
//
// The commands of arrays and modules, such as JSON.SET, are sent unchanged unless they depend on the clock or on
// settings. The replica draws its own random numbers for Top-K, as it would for a Redis master. Any other write command
// that doesn't specify a Form is sent as the values of its keys. That works for any command, so a new one only needs a
// Form if its values can be large.
package replicacmd

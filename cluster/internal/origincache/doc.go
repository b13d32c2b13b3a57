// Package origincache keeps the cache of a node consistent with the databases and services behind it, its origins.
//
// An application that fills and invalidates a cache by itself has races: a slow read of an old row may end after the
// deletion of its key, a crash may separate a write to the database from the one to the cache, and other programs
// change rows without telling anyone. So the server does this work, in four modes that the settings choose for each
// pattern of keys:
//
//	read-through   a missing key is loaded from its origin
//	write-through  a write is in the origin before the client has its reply
//	write-behind   a write is in the log before the client has its reply, and reaches the origin later
//	following      the origin reports the changes of other programs, which delete keys from the cache
//
// Two rules hold for all of them. No actor ever waits for an origin: only the request does. And if the node has a log,
// only the leader loads and stores keys, and each result is a command in the log, so that all replicas stay equal.
//
// # Types
//
// There are only a few types. The node holds the first three by value, and calls their methods:
//
//	Engine       in the node             what the others share; the ORIGIN commands; INFO and metrics
//	Shard        in each shard actor     the loads, writes through and notices of the actor's keys
//	Log          in each log             the backlogs of write-behind; the entries in flight; changes of the leader
//	originActor  one for each origin     calls the driver, behind a circuit breaker
//
// The package reaches the node only through [Server], [ShardPort], [LogPort], [Sender] and [Caller]. It has no sockets,
// and takes time and randomness from the actor system, so the simulations of packages node and clustertest run it
// unchanged. Most of its tests are there.
//
// Its neighbours are package origin, with the port to a database and the state machines for loads, outboxes and
// backlogs; package freshness, with the rules of following; and package driver, with the connections.
//
// # Words
//
//	load        one read of a key from its origin; it is outdated if the key is written or noticed meanwhile
//	store       one transaction in the origin, with the writes of one or more commands
//	outbox      a named sequence of stores; an SQL database keeps its position, and so refuses a repeated or late one
//	notice      the report of an origin that a key has changed there
//	barrier     a point after which all earlier changes in the origin have been noticed
//	stale copy  a value that clients see only while its origin is down
//	firm        of a deadline: it applies even while the origin is down; the manual calls that a hard TTL
//
// # Read-through
//
// With `origin user:* postgres://db/shop table users`, two clients send GET user:42, which the cache lacks:
//
//  1. The cache stops the batch of the first client and asks loader.Missing, which sends a load to the originActor.
//     [Engine.AwaitLoads] keeps the request open, and the shard actor serves other clients.
//  2. The second client joins the same load.
//  3. The originActor asks the driver, and returns the row to Shard.loaded.
//  4. The shard actor stores the value. With a log it proposes `load user:42 ..` instead, and waits until that is
//     applied.
//  5. Both requests are completed. Their clients send their batches again, and find the value.
//
// The invariants are:
//
//   - A write, a deletion or a notice during a load outdates it. Its value never enters the cache, and its clients ask
//     again. Only a reader that has waited several times receives it all the same: see borrowsAt.
//   - In a cluster, a node that does not lead the shard never loads a key. It returns the request, which then goes to
//     the leader.
//   - A write enters the log only if the keys that it needs will exist when it is applied, or are absent in their
//     origin: see logHook.
//
// # Write-through
//
// With `.. table users as hash write through`, a client sends HINCRBY user:42 visits 1:
//
//  1. The key is loaded if it is missing. Then loader.send runs the command on a draft, and keeps its reply.
//  2. The new value joins a writeQueue, which sends it in the next store. Other clients still read the old value.
//  3. The origin accepts the store. The shard actor stores the new value, or proposes it to the log: see
//     loader.install.
//  4. The client receives the reply from the draft.
//
// The invariants are:
//
//   - The cache never shows a value that the origin has not accepted. A refused write changes nothing.
//   - The writes of one command or transaction are in one store, and those of one key reach the origin in their order.
//   - A client whose write may or may not have arrived receives UNKNOWN.
//   - A new leader stores nothing while a store of the last one could still take effect: see writerFencing.
//
// # Write-behind
//
// With `.. table users as hash write behind`, a client sends HSET user:42 name Ada:
//
//  1. The leader refuses the command if the origin cannot store its value. [Log.HoldBack] delays it if the backlog is
//     full.
//  2. The command passes the log like any other. Each replica applies it, and adds the new value to its backlog. The
//     client has its reply.
//  3. [Log.Deliver] on the leader sends the oldest writes of the backlog in one store.
//  4. The leader writes `backlog stored ..` to the log, and each replica removes these writes.
//
// The invariants are:
//
//   - Only entries change the backlogs, and snapshots contain them. So a write that has its reply survives a failover
//     and a restart.
//   - While a key has an unsent write, a load of the key returns that write, and not the older row.
//   - A write that the origin refuses is set aside until ORIGIN RETRY or DROP, and its key leaves the cache.
//
// # Following
//
// With `.. table users follow log`, another program updates the row 42, and then sends ORIGIN SYNC:
//
//  1. The driver of each node reads the change from the database, and calls follower.Changed with the key user:42.
//  2. Shard.noticed outdates a load of the key. The leader deletes the key, by a command in the log if it has one.
//  3. ORIGIN SYNC waits for a barrier, which ends after that deletion, and confirms that the node still leads: see
//     syncWait.
//  4. The next GET misses the key, and loads the new row.
//
// The invariants are:
//
//   - A notice never carries a value. Loads are the only source of rows, so a repeated or late notice does no harm.
//   - Whenever notices may have been lost, all keys that they could concern become stale copies: after a new
//     connection, if they come later than the option lag allows, and after a failover: see cleanup.
//   - A notice for a key with an unsent write takes effect after that write has arrived: see loader.postpone.
//
// # Files
//
//	the three parts   engine.go; shard.go; log.go
//	the node          ports.go has the interfaces that it implements
//	the originActor   actor.go passes loads and stores on; actor_health.go decides whether the origin is down
//	logs              log_hook.go decides which calls enter an entry; log_updates.go proposes loaded values and
//	                  deletions; log_split.go prepares and follows the split of a shard; log_hook_sort.go lets a SORT
//	                  wait for its keys
//	read-through      read_load.go loads a key; read_wait.go keeps its clients; read_budget.go limits the memory;
//	                  read_stale.go serves old values in an outage; read_maintenance.go works in the background
//	write-through     through_queue.go has the queues; through_txn.go computes the new values; through_store.go
//	                  sends them; through_install.go puts them into the log; through_fencing.go follows a failover;
//	                  through_pause.go prepares a planned one
//	write-behind      behind_backlog.go has the replicated writes; behind_delivery.go sends them; behind_limit.go
//	                  delays clients if there are too many; behind_snapshot.go saves them
//	both write modes  write_refusals.go refuses what an origin cannot store; write_rows.go takes the rows that it
//	                  returns; write_defaults.go waits for the defaults of a new row
//	following         follow_notices.go deletes keys; follow_lag.go has the option lag, and follow_verify.go the
//	                  option verify; follow_failover.go cleans up for a new leader; follow_relist.go finds new rows
//	                  for search indexes
//	ORIGIN            command.go has the table, LIST, STALE and SQL; command_fill.go; command_remove.go;
//	                  command_sync.go waits for barriers; command_unsent.go has WAIT, UNSENT, REFUSED, RETRY and DROP
//	monitoring        stats.go has the figures for INFO, metrics and findings
package origincache

// Package origincache keeps a node's cache consistent with its origins, the databases and services behind it.
//
// An application that fills and invalidates a cache itself is prone to races: a slow read of an old row may finish
// after its key was deleted, a crash may come between the write to the database and the write to the cache, and other
// programs change rows without telling anyone. So the server does this work instead, in four modes that are configured
// per key pattern:
//
//	read-through   a missing key is loaded from its origin
//	write-through  a write reaches the origin before it is acknowledged
//	write-behind   a write is acknowledged once it is in the log, and reaches the origin later
//	following      the origin reports changes by other programs, and the affected keys are deleted from the cache
//
// Two rules apply to all modes. First, only requests wait for an origin, never actors. Second, if the node has a log,
// only the leader fills the cache and writes to the origin. It replicates the resulting changes as commands in the log,
// so that the replicas stay identical.
//
// # Types
//
// There are four main types. The node holds the first three by value and calls their methods:
//
//	Engine       in the node             shared state; the ORIGIN commands; INFO and metrics
//	Shard        in each shard actor     loads, write-through and notices for the actor's keys
//	Log          in each log             write-behind backlogs; entries in flight; leadership changes
//	originActor  one for each origin     calls the driver, behind a circuit breaker
//
// The package calls the node through [Server], [ShardPort], [LogPort], [Sender] and [Caller]. It has no sockets,
// and takes time and randomness from the actor system, so the simulations in packages node and clustertest run it
// unchanged. Most of its tests are in those packages.
//
// Related packages are origin (the interface to a database, and the state machines for loads, outboxes and backlogs,
// and the rules for following) and driver (the connections).
//
// # Words
//
//	load        one read of a key from its origin; a write or notice for the key during the load makes it outdated
//	store       one transaction in the origin, containing the writes of one or more commands
//	outbox      a named sequence of stores; an SQL database tracks its position and rejects duplicate or late stores
//	notice      an origin's notification that a key has changed
//	barrier     a point by which the notices for all earlier changes in the origin have been handled
//	stale copy  a value that clients see only while its origin is down
//	deadline    a key's expiration time
//	firm        describes a deadline that applies even while the origin is down (a hard TTL in the manual)
//
// # Read-through
//
// With `origin user:* postgres://db/shop table users`, two clients send GET user:42, which is not cached:
//
//  1. The cache stops the first client's batch and calls loader.Missing, which sends a load to the originActor.
//     [Engine.AwaitLoads] keeps the request open while the shard actor serves other clients.
//  2. The second client joins the same load.
//  3. The originActor calls the driver and returns the row to Shard.loaded.
//  4. The shard actor stores the value. With a log, it proposes `load user:42 ..` instead, and waits until that is
//     applied.
//  5. Both requests complete. Their clients resubmit their batches and find the value.
//
// The invariants are:
//
//   - A write, a deletion or a notice during a load makes the load outdated. Its value is not cached, and its
//     clients retry. Only a reader that has already waited several times gets the value anyway; see borrowsAt.
//   - A result that its origin forbids caching answers one client, and never enters the cache or the log.
//   - In a cluster, a node that does not lead the shard never loads a key for a client. It returns the request, which
//     then goes to the leader.
//   - A write enters the log only if the keys that it needs will exist when it is applied, or are absent from their
//     origin. See logHook.
//
// # Write-through
//
// With `.. table users as hash write through`, a client sends HINCRBY user:42 visits 1:
//
//  1. The key is loaded if it is missing. Then loader.send runs the command on a draft, a private copy of the keys, and
//     saves the reply.
//  2. The new value joins a writeQueue, which sends it in the next store. Other clients still read the old value.
//  3. The origin accepts the store. The shard actor stores the new value, or proposes it to the log; see
//     loader.install.
//  4. The client receives the saved reply.
//
// The invariants are:
//
//   - The cache never shows a value that the origin has not accepted. A refused write changes nothing.
//   - Within a shard, the writes of one command or transaction go into one store. The writes to one key reach the
//     origin in order.
//   - A client whose write may or may not have reached the origin receives UNKNOWN.
//   - A new leader first makes the origin reject the previous leader's late stores. If the origin can't do that, the
//     leader only waits for as long as a store can take. See writerFencing.
//
// # Write-behind
//
// With `.. table users as hash write behind`, a client sends HSET user:42 name Ada:
//
//  1. The leader refuses the command if the origin cannot store its value. [Log.HoldBack] delays it if the backlog is
//     full.
//  2. The command goes through the log like any other. Each replica applies it and adds the new value to its backlog.
//     The client gets its reply.
//  3. On the leader, [Log.Deliver] sends the backlog's oldest writes in one store.
//  4. The leader writes `backlog stored ..` to the log, and each replica removes those writes.
//
// The invariants are:
//
//   - Only log entries change the backlogs, and snapshots include them, so an acknowledged write survives a failover or
//     a restart.
//   - While a key has an unsent write, loading the key returns that write rather than the older row.
//   - A write that the origin refuses is set aside for ORIGIN RETRY or DROP, up to a limit (see origin.MostRefused).
//     Its key is deleted from the cache, unless the key has a newer write.
//
// # Following
//
// With `.. table users follow log`, another program updates row 42 and then sends ORIGIN SYNC:
//
//  1. Each node's driver reads the change from the database and calls follower.Changed with the key user:42.
//  2. Shard.noticed marks any load of the key as outdated. The leader deletes the key, through the log if there is one.
//  3. ORIGIN SYNC waits for a barrier, which completes after that deletion, and confirms that the node is still the
//     leader. See syncWait.
//  4. The next GET misses and loads the new row.
//
// The invariants are:
//
//   - A notice never carries a value. It only invalidates keys, so a duplicate or late notice is harmless.
//   - Whenever notices may have been lost, all keys that they could affect become stale copies. That happens after a
//     reconnect, when notices arrive later than the lag option allows, and after a failover (see cleanup).
//   - A notice for a key with an unsent write takes effect after that write has reached the origin, for up to
//     maxPostponed keys. See loader.postpone.
//
// # Files
//
//	the three parts   engine.go; shard.go; log.go
//	the node          ports.go defines the interfaces that the node implements
//	the originActor   actor.go forwards loads and stores; actor_health.go decides whether the origin is down
//	logs              log_hook.go decides which calls go into an entry; log_updates.go proposes loaded values and
//	                  deletions; log_split.go handles shard splits; log_hook_sort.go makes SORT wait for its keys
//	read-through      read_load.go loads a key; read_wait.go parks waiting clients; read_budget.go limits memory;
//	                  read_once.go handles results that must not be cached;
//	                  read_stale.go serves stale values in an outage; read_maintenance.go does background work
//	write-through     through_queue.go defines the queues; through_txn.go computes the new values; through_store.go
//	                  sends them; through_install.go writes them to the log; through_fencing.go handles a failover;
//	                  through_pause.go prepares for a planned one
//	write-behind      behind_backlog.go holds the replicated writes; behind_delivery.go sends them; behind_limit.go
//	                  delays clients if there are too many; behind_snapshot.go saves them
//	both write modes  write_refusals.go refuses what an origin cannot store; write_rows.go caches the rows that it
//	                  returns; write_defaults.go waits for a new row's defaults
//	following         follow_notices.go deletes keys; follow_lag.go and follow_verify.go implement the lag and verify
//	                  options; follow_failover.go cleans up for a new leader; follow_relist.go finds new rows for
//	                  search indexes
//	ORIGIN            command.go has the table, LIST, STALE and SQL; command_fill.go; command_remove.go;
//	                  command_sync.go waits for barriers; command_unsent.go has WAIT, UNSENT, REFUSED, RETRY and DROP
//	monitoring        stats.go has the statistics for INFO, metrics and findings
package origincache

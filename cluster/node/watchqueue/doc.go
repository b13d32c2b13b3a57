// Package watchqueue makes clients take turns when they compete for a key with WATCH, so that remote clients do not
// starve.
//
// Among the clients that have read the same value, the first whose EXEC reaches the leader wins. A remote client, whose
// commands are forwarded by another node, needs more round trips than a client connected to the leader, and would
// always lose. When a remote client loses, we therefore open a queue for the key. The reply to each WATCH is then
// delayed until the clients ahead of it have finished their transactions:
//
//	EXEC of a remote client fails    t.Begin(key, now)
//	WATCH                            if !t.Wait(key, client, now) { watch the key, and reply }
//	EXEC, UNWATCH, a disconnect      t.Leave(key, id, changed, now)
//	each TickPeriod                  t.Tick(now), while t.Len() > 0
//
// A turn is not a lock. It only delays WATCH, and only for a limited time. EXEC still checks the watched keys as usual.
//
// # Design
//
// Taking turns costs little if every client modifies the key, because all but one of the concurrent transactions would
// have failed anyway. Clients that only read the key could run concurrently, so in that case the queue is closed.
//
// Giving priority to just the losing client would delay fewer clients. But the leader cannot recognize that client,
// because a forwarding node's clients share a pool of connections.
package watchqueue

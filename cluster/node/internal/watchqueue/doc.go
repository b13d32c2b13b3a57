// Package watchqueue makes clients take turns that compete for a key with WATCH.
//
// Of all clients that have read the same value, the one whose EXEC reaches the leader first wins. A remote client,
// whose commands another node forwards, needs more round trips than a client of the leader, and would always lose. So
// the loss of a remote client opens a queue for the key. The reply to each WATCH then waits until the clients before
// it have ended their transactions:
//
//	EXEC of a remote client fails    t.Begin(key, now)
//	WATCH                            if !t.Wait(key, client, now) { watch the key, and reply }
//	EXEC, UNWATCH, a disconnect      t.Leave(key, id, changed, now)
//	each TickPeriod                  t.Tick(now), while t.Len() > 0
//
// A turn is no lock. It delays only WATCH, and for a limited time, and EXEC checks the watched keys as always.
//
// # Design
//
// Turns cost little if each client changes the key, because all transactions but one would fail. If clients only read
// it, they could run side by side, so the queue ends.
//
// Precedence for the loser alone would delay fewer clients, but the leader cannot recognize it: the clients of another
// node use its connections in turn.
package watchqueue

// Package requestgate applies backpressure to large requests. While the large requests in flight use up their share of
// memory, the server leaves further ones unread in their sockets. They are admitted in arrival order, and none is
// rejected.
//
// Each client has a Ticket, which moves through these states:
//
//	     Ask            Admit             Upload              Run            Leave
//	idle --> waiting --------> admitted --------> uploading ------> running ------> idle
//
// Run and Leave are valid in any state, because a request can arrive in a single read, and a connection can close at
// any time. Abandon replaces Admit if the client disconnects while waiting. The caller must call Admit after every
// change, and Tick every TickTime while the Gate is Active.
//
// # Design
//
// A request in flight may depend on one that is waiting, for example if a single client thread writes to both
// connections. To avoid deadlock, no request holds its memory reservation forever. A reservation lapses after 100 ms of
// uploading, or of running a request that may wait for another server. All reservations lapse if no request has
// finished for a second. A lapsed request continues, but no longer counts toward the share. The one-second timeout
// doubles, up to 16 seconds, for each share's worth of requests that it has lapsed and that are still running.
//
// The gate counts ticks instead of reading a clock, so nothing lapses while the whole process is paused.
package requestgate

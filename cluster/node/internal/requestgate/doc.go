// Package requestgate decides when a server reads a large request. While the large requests in flight hold their share of
// memory, further ones stay in their sockets. They continue in the order of their arrival, and none is refused.
//
// Each client has a Ticket, which passes through these states:
//
//	     Ask            Admit             Upload              Run            Leave
//	idle --> waiting --------> admitted --------> uploading ------> running ------> idle
//
// Run and Leave may follow any state, because a request can arrive in one read, and a connection can end at any time.
// Abandon takes the place of Admit if the client leaves while it waits.
// The caller calls Admit after each change, and Tick once in each TickTime while the Gate is Active.
//
// # Design
//
// A request in flight may depend on one that waits: a single thread may write to both connections. So no request
// counts for ever. An upload lapses after a tenth of a second, and all requests lapse if none has ended for a second.
// A request that has lapsed continues, but does not count. While it runs, others take longer to lapse.
//
// The gate counts ticks and reads no clock, so nothing lapses while the whole process stands still.
package requestgate

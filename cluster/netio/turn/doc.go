// Package turn decides when a loop reads from a client, runs its commands and closes its connection. A loop serves thousands of
// clients, one after the other, and never blocks.
//
// A [Client] is the state of one of them. It has no socket. Its loop reports each [Event] and carries out the returned [Action],
// which usually leads to the next event:
//
//	event, from the kernel or the node       action            results
//	Readable, HungUp, Called, Next     -->   Read         -->  Input, Filled, Empty, Deferred, Ended
//	                                         Run          -->  Answered, Waits ... Done, Ended, Special
//	                                         Tell         -->  Answered, Waits, Resumed, Ended, Special
//	                                         Later        -->  Next, after the other clients
//	                                         Rest, Leave, Close
//
// # Edges
//
// The kernel reports new input only once, even if the loop reads just a part of it. So a Client remembers that there may be more
// until a read proves the opposite. It also remembers that the other end has closed the connection: the read that returns all
// input does not show this, and there will be no further report.
//
// # Special clients
//
// Few clients need more than short commands and replies: they track keys, are paused, or do not read their
// replies. Such a client leaves the loop and gets a goroutine, which may block.
package turn

// Package accept takes connections from a TCP listener on Linux as plain descriptors, without blocking.
//
// Package net needs some ten system calls for a connection, and its descriptor belongs to the runtime's poller. Here it
// takes two, because the connection inherits its options from the listener.
//
// ListenOnLoopback gives the connections from this machine a backlog of their own.
package accept

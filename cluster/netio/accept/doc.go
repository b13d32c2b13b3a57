// Package accept accepts connections from a TCP listener on Linux as plain file descriptors, without blocking.
//
// Package net needs about ten system calls per connection, and registers the descriptor with the runtime's poller. This
// package needs two, because the connection inherits its options from the listener.
//
// ListenOnLoopback gives local connections their own backlog.
package accept

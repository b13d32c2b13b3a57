// Package clock protects a member from errors in its own clocks.
//
// Median uses the other members' clocks to bound the time by which keys expire. SuspendWatch detects that the monotonic
// clock has been stopped, so that no lease lasts longer than it should. Commands consult both, so they can be read from
// any goroutine without a lock.
//
// An offset is a wall clock minus this node's monotonic clock. It stays constant as time passes, so another node's
// offset remains valid between its heartbeats.
package clock

// Package clock protects a member from its own clocks.
//
// Median bounds the time at which keys expire by the clocks of the other members. SuspendWatch notices that the
// monotonic clock has stood still, so that no lease outlasts its term. Commands ask both, so any goroutine may read
// them without a lock.
//
// An offset is a wall clock minus the monotonic clock of this node. It stays the same while time passes, so the offset
// of another node remains valid between two of its pulses.
package clock

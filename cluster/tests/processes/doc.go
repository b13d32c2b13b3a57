// Package processes contains the tests and benchmarks that run clusters of real processes. It has no other code.
//
// The tests kill, stop and partition servers while clients write, and observe them only from the outside. They need the
// processes build tag. Tests that use real client libraries also need the clients tag, and console tests need the
// browser tag.
package processes

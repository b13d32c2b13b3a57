// Package processes has the tests and benchmarks that run clusters of real processes. It has no code of its own.
//
// The tests kill, stop and separate servers while clients write, and see them only from the outside. They need the
// build tag processes. Those with real libraries also need the tag clients, and those of the console the tag browser.
package processes

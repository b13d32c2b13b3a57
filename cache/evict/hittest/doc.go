// Package hittest provides the traffic that tests and benchmarks use to measure hit rates: seeded workloads, a trace
// reader, and an exact LRU as a baseline. Only tests import it.
//
// In each [Workload], a client reads a key, and stores it after a miss.
package hittest

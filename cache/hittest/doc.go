// Package hittest has the traffic on which tests and benchmarks measure hit rates: seeded workloads, a reader of
// traces, and an exact LRU as the baseline. Only tests import it.
//
// In each [Workload], a client reads a key, and stores it after a miss.
package hittest

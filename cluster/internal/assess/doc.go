// Package assess is --assess: it says what Duva would save on a Redis, and what would not work. It reads a server or an
// RDB file, and leaves all figures to package estimate.
//
//	assess.go    chooses between a server and a file
//	connect.go   the URL, the nodes of a cluster, and the remedies for errors
//	conn.go      pipelines at a bounded rate
//	scan.go      the survey of types and sizes, and the search for huge keys
//	fetch.go     the values of the sample
//	parts.go     parts of huge values
//	progress.go  the line on a terminal
//
// # Design
//
// One short pipeline is under way at a time, and a pause of the same length follows it. A fixed number of commands a
// second would be too slow for an idle server, and too fast for a busy one.
//
// A script could ask for sizes faster, but a reader may lack the right to it. Without MEMORY USAGE nothing tells a huge
// value before it is fetched, so that command is required.
package assess

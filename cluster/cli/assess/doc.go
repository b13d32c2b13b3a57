// Package assess implements --assess, which reports how much memory Duva would save compared with an existing Redis,
// and what would not work. It reads a server or an RDB file, and leaves all calculations to package estimate.
//
//	assess.go    chooses between a server and a file
//	connect.go   the URL, a cluster's nodes, and suggested fixes for errors
//	conn.go      rate-limited pipelines
//	scan.go      the survey of types and sizes, and the search for huge keys
//	fetch.go     fetches the sampled values
//	parts.go     reads parts of huge values
//	excerpts.go  the same for arrays, time series and vector sets
//	progress.go  the progress line on a terminal
//
// # Design
//
// One short pipeline is in flight at a time. After each, its node is left alone for as long as the pipeline took. A
// fixed number of commands per second would be too slow for an idle server and too fast for a busy one.
//
// A script could query sizes faster, but a read-only user may not be allowed to run one. MEMORY USAGE is required,
// because it is the only way to recognize a huge value before fetching it.
package assess

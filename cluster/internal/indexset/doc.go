// Package indexset holds the definitions of the search indexes of a server, and reads and writes their stored form.
//
// A [Definition] is stored as the FT.CREATE command that has created it, in RESP. That text is in the topology of a cluster, in an AUX
// field of each dump, and in a file beside the log of a server alone. The contents of an index are stored nowhere: each shard derives
// them from its keys (see cache.Index).
//
// A [Set] never changes, so any goroutine may read it. A change makes a new one:
//
//	d, err := indexset.Define(args) // FT.CREATE name ...
//	next, err := present.With(d)
//	space.SetIndexes(next.Indexes())
//
// # Design
//
// Definitions in the logs of the shards would be ordered with the writes. But FT.CREATE would then be one entry in each log, and a
// failure in between would leave shards with different definitions. The topology changes in one step.
package indexset

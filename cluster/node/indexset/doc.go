// Package indexset holds a server's search index definitions, and reads and writes their stored form.
//
// A [Definition] is stored as the FT.CREATE command that created it, encoded in RESP. That encoding is kept in a
// cluster's topology, in an AUX field of each RDB file, and in a file next to a standalone server's log. The contents
// of an index are never stored: each shard derives them from its keys (see cache.Index).
//
// A [Set] is immutable, so any goroutine may read it. Each change creates a new one:
//
//	d, err := indexset.Define(args) // FT.CREATE name ...
//	next, err := present.With(d)
//	space.SetIndexes(next.Indexes())
//
// # Design
//
// Storing definitions in the shards' logs would order them with the writes. But FT.CREATE would then need one entry in
// each log, and a failure partway through would leave shards with different definitions. The topology changes
// atomically.
package indexset

// Package labelquery implements the commands that find time series by their labels: TS.QUERYINDEX, TS.MGET, TS.MRANGE
// and TS.MREVRANGE.
//
//	q, fault := labelquery.Parse(name, args)
//	result := labelquery.NewResult(q, proto, pause)
//	for _, e := range q.Candidates(indexes, hash) {
//		// look up e.Key, and skip it unless q.Matches its labels
//		result.Add(series)
//	}
//	result.Reply(r)
//
// In a sharded cluster, each leader collects a Result for its own shards, and the node that has received the query
// merges their Partials.
//
// # Design
//
// A result is a sequence of records in arbitrary order, one for each series. A record holds its part of the reply, so
// the shards do the encoding, and the receiving node only sorts and copies. With GROUPBY, it holds the rows instead.
// These are reduced only at the end, in the order of the keys. Reducing on each shard would send less data, but a sum of
// floating-point numbers would then depend on the number of shards.
package labelquery

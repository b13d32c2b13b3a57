// Package tdigest implements t-digests and the TDIGEST.* commands, with RedisBloom's rules for merging and
// interpolation, and its RDB format.
//
// A digest summarizes numbers as centroids, each a mean and a weight. Centroids near the extremes are kept light, so
// quantiles are most accurate there (Dunning and Ertl, "Computing Extremely Accurate Quantiles Using t-Digests", 2019).
//
// A value has this form. Both lists are sorted by mean, and all numbers are little-endian:
//
//	+--------+============================+===========================+============+
//	| header | merged centroids (16 each) | unmerged values (16 each) | spare room |
//	+--------+============================+===========================+============+
//
// A value grows with its contents, whatever its compression. A read must not modify it, so a query merges the two lists
// in scratch memory. To keep that cheap, there are far fewer unmerged values than in RedisBloom. RDB files have no
// place for them, so snapshots store the value itself.
//
// Every product that feeds a sum is converted to float64, so that no CPU fuses the two and all replicas agree.
package tdigest

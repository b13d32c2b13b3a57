// Package hitcurve estimates the hit rate that a cache would have with more or less memory, for MEMORY CURVE.
//
// # How it works
//
// Under LRU, a read is a hit if the distinct keys accessed since the last access to its key fit in memory. Their total
// size is the read's reuse distance. A single histogram of distances therefore gives the hit rate at every size.
//
// A [Tracker] follows only the keys whose hash is below a threshold, whether they are cached or have been evicted, and
// scales up their distances. It lowers the threshold when its table is full or its keys are accessed very often, which
// bounds its memory and CPU time. This is SHARDS: Waldspurger et al., "Efficient MRC Construction with SHARDS", FAST
// 2015.
//
// A read only records how long its key was idle, which takes constant time. Periodically, in a step called a fold, the
// tracker sums its keys' sizes by idle time, and uses that to convert the recent reads' idle times to distances.
//
// A key that is new, expired or deleted misses at any size. A key that a volatile policy can't evict hits at any size,
// and doesn't add to any distance. While new keys keep arriving, [Counts.CanEstimate] rejects sizes far beyond the
// total seen so far.
//
// Reading an evicted key doesn't bring it back; only a write does. For each class of keys, the tracker learns whether
// clients store them again after a miss. If they don't, a key is counted with its longest idle time since its last
// write.
//
// The LHD (least hit density) policy can beat an LRU cache ten times its size, so it has its own model; see density.go.
//
// [Counts] holds the result from one or more trackers, and [Counts.HitRate] evaluates it. The cache knows its true hit
// rate at its current size, so the curve is adjusted to pass through that point. This corrects much of the sampling
// error, and adapts the LRU curve to the other policies.
//
// # Design
//
// The package is a core: it has no goroutines, clocks or I/O. It identifies keys by their hashes, and is not safe for
// concurrent use.
//
// Keeping the tracked keys in exact order would need a tree, which would make each read several times more expensive.
// Simulating the real policy at each size would need a small cache for each point on the curve, and with many cores
// each of those would have only a few keys.
package hitcurve

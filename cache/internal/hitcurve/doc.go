// Package hitcurve estimates the hit rate that a cache would have with more or less memory, for MEMORY CURVE.
//
// # How it works
//
// A read is a hit under LRU if the distinct keys that were used since the last use of its key fit into the memory.
// Their bytes are the distance of the read. So one histogram of distances gives the hit rate for all sizes at once.
//
// A [Tracker] follows only the keys whose hash lies below a threshold, whether the cache has them or has evicted them,
// and scales their distances up. It lowers the threshold when its table is full or its keys are used very often, so
// its memory and its time are limited. This is SHARDS: Waldspurger and others, "Efficient MRC Construction with
// SHARDS", FAST 2015.
//
// A read only notes how long its key was idle, which takes constant time. Now and then the tracker adds up the bytes of
// its keys by their idle times, and so converts the times of the last reads into distances.
//
// A key that is new, has expired or was deleted misses at any size. One that a volatile policy must keep hits at any
// size, and adds to no distance. [Counts.Know] rejects a size that is far beyond all keys so far, while new ones come.
//
// A read does not bring back an evicted key; only a write does. The tracker learns for each class of keys whether
// clients store them again after a miss. If not, a key counts with its longest idle time since its last write.
//
// LHD may miss less than LRU with ten times the memory, so it has a model of its own: see density.go.
//
// [Counts] holds the result of one or more trackers, and [Counts.HitRate] evaluates it. The cache knows its true hit
// rate at its present size, so the curve is made to pass through that point. This corrects much of the error of the
// sample, and adapts the curve of LRU to the remaining policies.
//
// # Design
//
// The package is a core. It knows keys by their hashes, and is used by one goroutine at a time.
//
// An exact order of the tracked keys would need a tree, in which each read costs several times as much. Simulating the
// real policy at each size would cost a small cache for each point of the curve, and on many cores each would have
// only a few keys.
package hitcurve

// Package lhd decides which keys the allkeys-lhd and volatile-lhd policies evict: those with the least hit density. It
// follows Beckmann, Chen and Cidon, "LHD: Improving Cache Hit Rate by Maximizing Hit Density", NSDI 2018.
//
// # Why it works
//
// A key earns hits, and costs memory for as long as it is cached. A full cache gets the most hits if it keeps the keys
// that earn the most per byte and per unit of time. LRU assumes that those are the most recently used keys, and LFU
// that they are the most frequently used. Each assumption is wrong for some workloads, and both ignore size. LHD
// measures instead of assuming:
//
//  1. Each key has a 22-bit [State]. Its class says how often the key was hit, and how long it had been idle before its
//     last hit. Before the first hit, the class is the key's [Kind], which is derived from its prefix and size. Keys
//     that are written back after an infrequent read, such as sessions, have their own class. A key's age is the time
//     since its last access. Class and age together determine its [Cell].
//  2. For each cell, a [Model] counts the hits on its keys and the time that keys have spent in it. Their quotient is
//     the rate at which such keys are hit.
//  3. These rates give each cell's wait: how long the cache must keep such keys per hit, if it gives up on them at the
//     optimal age. This is the inverse of their Gittins index.
//  4. From a random sample of keys, the cache evicts the one with the highest product of wait and size.
//
// For example, the keys read by a scan all stay in the class of their kind. They spend a long time in its cells without
// earning hits, so their wait grows and they are evicted first. In a loop that is larger than the cache, keys are only
// hit at one high age. Their wait falls as they get older, so the cache keeps the old ones, where LRU would lose them
// all. A key that is no longer popular drifts into old cells, where hits are rare.
//
// A cache can't see hits on keys that it has evicted, so it would never correct an underestimate of a cell. The
// [History] prevents that by keeping the states of evicted keys, which continue to count in the model. A key that is
// stored again also resumes its old class.
//
// # Guarantees that do not depend on the model
//
// Losing a session, a lock or a queue is worse than a miss, and hit counts don't show that. So a key is protected until
// a certain fraction of the memory has been written since its last access. A [Turnover] converts that fraction to an
// age.
//
// # Time
//
// A busy cache replaces thousands of keys in a millisecond, and an idle one none in an hour. So a [Tick] is not a fixed
// duration, but a number of requests that grows with the number of keys; see [Model.Advance]. Repeated hits on a key
// within one tick don't count, because a burst says little about the future.
//
// # Design
//
// The package is a core: it has no goroutines, clocks or I/O. It never sees keys, and its caller supplies the samples.
// The model is neither saved nor replicated, although the caller may save keys' hit counts and ages; see [Restored]. A
// wrong model costs hits, but never determines a command's result.
//
// Size alone can't distinguish query results from rows of the same size, and the prefix alone can't distinguish keys
// whose names are hashes, so a Kind uses both. The more classes there are, the more slowly each one learns, so both are
// coarse.
//
// The model counts misses, not their cost. It therefore prefers ten small keys to one large key that is hit as often as
// each of them. S3-FIFO achieves about the same hit rate if all keys are the same size, but it needs a queue entry per
// key and gains nothing from size differences. W-TinyLFU misses more often than LRU when recency matters most.
package lhd

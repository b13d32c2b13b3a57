// Package lhd decides which keys the policies allkeys-lhd and volatile-lhd evict: those with the least hit density.
// It follows Beckmann, Chen and Cidon, "LHD: Improving Cache Hit Rate by Maximizing Hit Density", NSDI 2018.
//
// # Why it works
//
// A key earns hits, and it costs memory for as long as it stays. A full cache has the most hits if it keeps the keys
// that earn the most for each byte and each unit of time. LRU guesses that these are the keys that were used last, and
// LFU that they are those that were used most. Each guess is wrong for some traffic, and both ignore the size. This
// policy does not guess, but counts:
//
//  1. Each key has a [State] of 22 bits. Its class says how often it was hit, and how long it had been idle before its
//     last hit. Before its first hit, the class is its [Kind], which follows from its prefix and its size. Keys that
//     are written back after a rare read, such as sessions, have a class of their own. A key's age is the time since its
//     last use. Class and age together are its [Cell].
//  2. A [Model] counts for each cell the hits of its keys, and the time that keys have spent in it. Their quotient is
//     the rate at which such keys are hit.
//  3. From these rates follows the wait of each cell: the time that the cache must keep such keys for each hit, if it
//     gives up on them at the best age. This is the inverse of their Gittins index.
//  4. Of some random keys, the cache evicts the one with the highest product of wait and size.
//
// For example, the keys of a scan all have the class of their kind. They spend much time in its cells and earn no hits,
// so their wait becomes long, and they leave first. In a loop that is larger than the cache, keys are hit only at one
// high age. Their wait falls as they get older, so the cache keeps the old ones, where LRU would lose them all. A key
// that was popular and no longer is drifts into old cells, in which hits are rare.
//
// A cache cannot see the hits of keys that it has evicted, so a wrong opinion of a cell would last for ever. The
// [History] prevents that. It keeps the states of evicted keys, which go on counting in the model. A key that returns
// also continues in its class.
//
// # Promises that do not depend on the model
//
// The loss of a session, a lock or a queue is worse than a miss, and no count of hits shows that. So a key is protected
// until a part of the memory has been written after its last use. A [Turnover] converts that part to an age.
//
// # Time
//
// A busy cache replaces thousands of keys in a millisecond, and an idle one none in an hour. So a [Tick] is no fixed
// time, but a number of requests that grows with the number of keys: see [Model.Advance]. Further hits of a key within
// the same tick do not count, because a burst says little about the future.
//
// # Design
//
// The package is a core. It knows no keys, and its caller supplies the samples. Nothing is stored or replicated: a
// wrong model costs hits, and never decides a result.
//
// The size alone tells no results from rows of the same size, and the prefix alone none whose names are hashes. Each
// class learns more slowly the more there are, so both are coarse.
//
// The model counts misses, and not their cost. It therefore prefers ten small keys to one large one that is hit as
// often as each of them. S3-FIFO reaches about the same hit rate if all keys have one size, but needs a queue entry for
// each key, and gains nothing from different sizes. W-TinyLFU misses more often than LRU where recency matters most.
package lhd

// Package graph computes the links that Redis needs in an exported vector set. Redis searches a hierarchical graph
// (HNSW), and loads its links from the file without ever repairing them, so poor links silently ruin its recall.
//
// [Build] depends only on the vectors and their order, and gives the same result on all CPUs.
//
//  1. Each vector is reduced to a sketch of at most 512 bytes, which preserves distances.
//  2. The nodes are divided into overlapping groups around sampled leaders, and those groups again, until they are small.
//     Comparing all pairs within each group gives every node a list of near neighbors (as in PiPNN).
//  3. Each of those becomes a link in both directions, because Redis requires that.
//  4. Components that are still separate are linked, so that every node is reachable.
//
// Each higher level is built the same way from every sixteenth node of the level below.
//
// # Design
//
// Inserting the nodes one by one, as Redis does, costs a millisecond each, mostly in cache misses. Comparing the members
// of a small group runs from the CPU's cache. The cells of the search index would be a cheaper source of candidates, but
// they depend on the order of past writes, and DUMP must give the same bytes on all replicas.
package graph

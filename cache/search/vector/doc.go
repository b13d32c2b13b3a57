// Package vector stores the vectors of one field of a search index, and finds those that are near a query. It
// identifies documents by number, and knows nothing about keys or commands.
//
// A [Spec] describes the field and decodes its values. A [Store] holds one vector for each document. A [Search] finds
// the nearest K of them, or all within a radius, and runs in short steps:
//
//	search := store.Search(vector.Query{Vector: v, K: 10, Radius: vector.Anywhere})
//	for !search.Step(1 << 20) {
//		// Serve other clients.
//	}
//	matches := search.Matches()
//
// Components of all types are stored as float32, so only FLOAT64 loses precision. Each product is rounded before it is
// added, so distances are identical on all architectures, with or without AVX2 (see kernels.go).
//
// # Approximate search
//
// An approximate store with at least 64 dimensions also keeps a sketch of each vector, with one bit for each component.
// The sketches of a vector and of the query give an estimate of their distance, and the size of its error. A search
// computes the exact distance only if the estimate, minus a margin for that error, could be among the results. It may
// therefore miss a vector, but each distance that it reports is exact. Where the sketches cannot tell vectors apart,
// the search takes longer.
//
// # Design
//
// A graph such as HNSW visits fewer vectors, which pays off when there are millions. But every replica would compute
// hundreds of distances per insertion, and again after every restart. Deletions and filters also degrade a graph, and a
// cache changes its vectors all the time. A sketch takes microseconds to compute and nothing to delete.
package vector

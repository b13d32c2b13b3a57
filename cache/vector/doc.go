// Package vector finds the vectors that are near a query. It serves both search indexes and vector sets. It knows
// vectors by number, and nothing about keys or commands.
//
// An [Index] holds no vectors, only a sketch of each, with one bit per component. A [Search] estimates distances from
// the sketches, and asks the owner of the vectors for the exact distance of those that could be among the results. So
// every distance that it reports is exact. It runs in short steps:
//
//	index := vector.NewIndex(spec)
//	index.Set(id, v, load)
//
//	var search vector.Search
//	search.Start(index, vector.Query{Vector: q, K: 10, Radius: vector.Anywhere, Measure: measure})
//	for !search.Done() {
//		search.Step() // other commands may run, and change the index, between steps
//	}
//	matches := search.Matches()
//
// An index and its searches must be used by one goroutine at a time. The same calls give the same results on every
// CPU; see kernels.go.
//
// # Sketches
//
// Vectors are padded to D components, a multiple of 64, and turned by a fixed random rotation. Each belongs to a cell
// with a center c. Its sketch has the signs s of the residual r = x - c, and the factor f = |r|²/|r|₁. For a query q,
// f·(q-c)·s estimates (q-c)·r without bias (Gao and Long, "RaBitQ", 2024), which is the only unknown term of
//
//	|q-x|²  = |q-c|² + |r|² - 2(q-c)·r
//	1 - q·x = 1 - q·c - c·r - (q-c)·r
//
// Only q·s depends on both the query and the vector. It is a sum of table entries, one for every four signs, and the
// same table serves all cells of all indexes. A poor center costs time, but does not make an estimate less safe.
//
// With [Spec.Detailed], each vector also has a sketch with four bits per component. It gives a second estimate of the
// same kind, for the vectors that the first cannot rule out, or that [Query.Among] lists.
//
// # The probability of a miss
//
// A search skips a vector if its estimate exceeds the limit by a margin of t standard deviations. The estimate has
// three errors. That of the sketch is a multiple of one coordinate of a random unit vector, with a standard deviation
// of at most |q-c|·√((D·f² - |r|²)/(D-1)). The other two are sums of uniform rounding errors, in q·s and in q·c. All
// three are sub-Gaussian with their own variance, and the margin adds up their standard deviations. So even if they
// are correlated, their sum exceeds the margin with a probability of at most exp(-t²/2). An [Exact] search has t = 6.6,
// which gives 3.5e-10 per estimate, and so at most 7e-10 for each vector that belongs in the result. A further margin
// covers floating-point errors.
//
// The probability is over the choice of the rotation, so the vectors must not be derived from it. It also treats two
// rounds of randomized Hadamard transforms as a uniformly random rotation. A test checks the tail of the errors,
// including on sparse vectors, for which that is least accurate.
//
// # Cells
//
// A vector becomes a resident of its nearest cell. A cell that grows too large opens two new ones, and one that shrinks
// too far is dissolved: it is closed, and stays searchable while each write moves a few of its vectors to open cells. A
// cell that has split is dissolved too if its residents form distinct groups. A deletion fills its slot with another
// sketch, and so leaves no tombstone.
//
// A large index can be partitioned; see [Spec]. An [Approximate] search then visits the nearest cells first, and stops
// when they no longer yield matches. For that purpose, every cell that splits is dissolved, and each vector is also a
// guest of a second cell.
//
// # Design
//
// A graph such as HNSW visits fewer vectors, which pays off when there are many millions. But every replica would
// compute hundreds of distances per insertion, and again after every restart. Deletions and filters also degrade a
// graph, and a cache changes its vectors all the time. Smaller cells, or continual reclustering, made insertions up to
// 3.5 times as expensive for little gain. Without guests, a search reads two to four times as many sketches.
package vector

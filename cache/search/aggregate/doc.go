// Package aggregate runs the steps of FT.AGGREGATE and FT.HYBRID on rows of values. It knows nothing about indexes or
// commands, and identifies columns by number.
//
// A [Pipeline] is a sequence of steps: [Apply] and [Filter] with an [Expression], [Group], [Sort] and [Limit].
//
//	p := aggregate.New(steps)
//	for !p.Advance(work, nextRow) {
//		// Serve other clients.
//	}
//	rows, total, err := p.Result()
//
// Rows may arrive in any order. The result is as if they had arrived sorted by [Row.Order], so it does not depend on
// which shards hold the documents, apart from rounding errors. Only the steps that need this order pay for it.
//
// # Expressions
//
//	expression  operand { operator operand }
//	operator    by rising precedence:  ||   &&   == != < <= > >=   + -   * / %   ^
//	operand     number | text in quotes | "@"column | "$"parameter | "NULL" | "inf" | ( "-" | "+" | "!" ) operand
//	            | "(" expression ")" | function "(" expression { "," expression } ")"
//
// # Design
//
// Shards could aggregate locally and send only their groups. But a shard is read in time slices, and must retract the
// rows of documents that change in between, which is impossible for MIN or COUNT_DISTINCT. One node therefore runs all
// the steps.
//
// Sorting uses heaps, because a heapsort can pause after any row.
package aggregate

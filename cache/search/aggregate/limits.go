package aggregate

import "fmt"

// Limits on an expression. Parse returns an error if they are exceeded.
const (
	maxExpressionBytes = 64 << 10
	maxOperands        = 4096
	maxDepth           = 64 // nesting of parentheses, unary operators and calls
)

// Limits on a pipeline. It fails as soon as one is exceeded.
const (
	maxRows    = 1_000_000 // rows or groups held by one step
	maxBytes   = 256 << 20 // memory held by all steps together
	maxRowWork = 1e8       // work for one row, which cannot be interrupted
)

var (
	errRows = fmt.Errorf("a step holds more than %d rows or groups: narrow the query, or add a LIMIT", maxRows)
	errSize = fmt.Errorf("the rows and groups take more than %d MiB: narrow the query, or load less", maxBytes>>20)
	errWork = fmt.Errorf("the steps read more than %d MB for one row: use fewer or shorter texts", int(maxRowWork/1e6))
)

// Work is counted in units of about a nanosecond. Each byte of a string costs one unit.
const (
	valueWork = 40   // computing, copying or comparing a value
	heapWork  = 1000 // a heap push or pop
)

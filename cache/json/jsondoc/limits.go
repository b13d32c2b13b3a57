package jsondoc

import "errors"

const (
	// MaxBytes limits the size of a document in compact form.
	MaxBytes = 64 << 20

	// MaxDepth limits how many arrays and objects enclose a value, as in RedisJSON.
	MaxDepth = 128

	// MaxMatches limits the values that one path selects.
	MaxMatches = 1 << 22

	// MaxOutputBytes limits the text that is assembled from a path's matches. That text can be much larger than the
	// document, because matches may overlap and may be indented.
	MaxOutputBytes = 256 << 20

	maxNumberBytes = 2048 // the exact decimal form of a float64 has fewer than 1100 digits
	maxPathBytes   = 64 << 10
	maxFilterDepth = 32   // nesting of parentheses, negations and filters
	maxPatternSize = 4096 // total size of a path's regular expressions; see pattern.size
)

// Effort is counted in units of roughly the time needed to scan one byte of a document, which is a nanosecond or less.
const (
	baseEffort    = 32 << 20 // effort that every operation may spend
	effortPerByte = 256      // additional effort allowed per byte of the operation's documents
	maxEffort     = 2 << 30  // upper bound on the total

	valueEffort   = 16  // cost of visiting a value, excluding its bytes
	compileEffort = 512 // cost of compiling a regular expression, per unit of its size
	copyShift     = 2   // copying takes a quarter of the time of scanning
)

// SliceEffort is the effort between two calls of Workspace.Pause.
const SliceEffort = 64 << 10

// These errors report which limit an operation exceeded. The operation has then changed no document.
var (
	ErrTooLarge       = errors.New("the JSON document would be larger than 64 MiB; split it into several keys")
	ErrTooDeep        = errors.New("the JSON document would be nested more than 128 levels deep")
	ErrTooManyMatches = errors.New("the path matches more than 4194304 values; select fewer, for example with a slice")
	ErrTooMuchOutput  = errors.New("the reply would be larger than 256 MiB; select fewer values")
	ErrTooMuchGrowth  = errors.New(
		"the documents would grow by more than 64 MiB beyond the arguments; change fewer in one command")
	ErrTooMuchEffort = errors.New(
		"the command needs too much work for this document; use fewer paths, descents (..) or filters")
)

package jsondoc

import "errors"

const (
	// MaxBytes limits the compact text of a document. It is the default of Valkey's json.max-document-size.
	MaxBytes = 64 << 20

	// MaxDepth limits how many arrays and objects enclose a value, as in RedisJSON.
	MaxDepth = 128

	// MaxMatches limits the values that one path selects.
	MaxMatches = 1 << 22

	// MaxOutputBytes limits text that is assembled from matches, which may overlap or be indented.
	MaxOutputBytes = 256 << 20

	maxNumberBytes = 2048 // the exact decimal form of a float64 has fewer than 1100 digits
	maxPathBytes   = 64 << 10
	maxFilterDepth = 32   // of parentheses, negations and filters within filters
	maxPatternSize = 4096 // of all regular expressions of a path: see compilePattern
)

// Effort is counted in units of about the time in which one byte of a document is scanned, a nanosecond or less.
const (
	baseEffort    = 32 << 20 // every operation may spend this much,
	effortPerByte = 256      // and this much for each byte of its documents,
	maxEffort     = 2 << 30  // but never more than this

	valueEffort   = 16  // of visiting a value, apart from its bytes
	compileEffort = 512 // of compiling a regular expression, for each unit of its size
	copyShift     = 2   // copying takes a quarter of the time of scanning
)

// SliceEffort is the effort between two calls of Workspace.Pause.
const SliceEffort = 64 << 10

// These errors say which limit an operation has met. It has changed no document then.
var (
	ErrTooLarge       = errors.New("the JSON document would be larger than 64 MiB; split it into several keys")
	ErrTooDeep        = errors.New("the JSON document would be nested more than 128 levels deep")
	ErrTooManyMatches = errors.New("the path matches more than 4194304 values; select fewer, for example with a slice")
	ErrTooMuchOutput  = errors.New("the reply would be larger than 256 MiB; select fewer values")
	ErrTooMuchGrowth  = errors.New("the documents would grow by more than 64 MiB beyond the arguments; change fewer in one command")
	ErrTooMuchEffort  = errors.New("the command needs too much work for this document; use fewer paths, descents (..) or filters")
)

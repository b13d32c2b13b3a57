package search

// Limits on a definition. The last two also apply to searches. A command that exceeds them returns an error.
const (
	maxDefinitionBytes = 64 << 10 // total size of the arguments
	maxFields          = 1024
	maxNameBytes       = 1024 // length of an index name, field, path, prefix or parameter name
	maxListed          = 1024 // length of a counted list, such as PREFIX, STOPWORDS, RETURN or PARAMS
)

// maxRecordBytes limits the size of the values indexed from one key, and thus the duration of one Update. A larger key
// counts as an indexing failure.
const maxRecordBytes = 8 << 20

// Limits on a search. FT.SEARCH returns an error if they are exceeded.
const (
	maxQueryBytes  = 256 << 10 // including substituted parameters, but not vectors
	maxTerms       = 16_384    // terms in a query (a word can count as several), or keys in INKEYS
	maxDepth       = 64        // nesting of parentheses, negations and fields
	maxVectors     = 16        // vector clauses
	maxHits        = 100_000   // hits up to the end of the LIMIT page; also the K of KNN
	maxResultBytes = 256 << 20 // total size of the hits' keys, sort keys and contents
	maxMatchWork   = 1e9       // work to test one document, which cannot be interrupted

	maxEdits        = 3 // edit distance of a fuzzy word
	maxFuzzyLetters = 100
)

// Limits on FT.AGGREGATE and FT.HYBRID, which return an error if they are exceeded. Package aggregate has more.
const (
	maxSteps    = 128
	maxColumns  = 1024 + commonColumns
	maxSortKeys = 8      // SORTBY takes up to twice as many arguments, to allow for ASC and DESC
	maxWindow   = 10_000 // WINDOW of COMBINE; fusing the lists cannot be interrupted
)

// Values above these limits are silently clamped.
const (
	maxWeight     = 1e6
	maxIdleMillis = 300_000 // a cursor's MAXIDLE, as in Redis
)

// Work is counted in units of about a nanosecond.
const (
	// SliceWork is the work budget for one time slice of a search or an index build.
	SliceWork = 200_000

	lookupWork = 300 // finding a key in the keyspace, or an entry in a tree
	visitWork  = 100 // reading the record of a document
	termWork   = 15  // comparing a term of a query with a field
)

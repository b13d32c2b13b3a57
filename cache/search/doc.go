// Package search implements the indexes and queries behind the FT.* commands. It indexes hashes and JSON documents by
// tags, numbers, geographic points, words and vectors. It sees the keyspace only through a [Source], and leaves it to
// the caller to reach shards and nodes.
//
// A [Definition] is a parsed FT.CREATE. An [Index] holds the documents of one definition in one shard. A [Query] is a
// parsed command with its result so far. It makes one or more passes over all shards, called rounds, and a [Search]
// runs one round in some of the shards. A [Reader] holds one goroutine's scratch memory. Long operations run in time
// slices, which are short bursts of work between which other commands can run.
//
//	def, err := search.ParseDefinition(create)
//	index, reader := search.NewIndex(def), &search.Reader{Source: keyspace}
//	index.Update(reader, key)                   // after each change of a key that def covers
//
//	q, err := search.NewQuery(def, command)
//	for more := q.HasRounds(); more; more = q.Next() {
//		s, err := search.NewSearch(def, command, q.Round(), nil) // on each node
//		for s.Resume(); !s.Step(index, reader, now); s.Resume() {
//			// other commands run, and update the index
//		}
//		q.Merge(s.Partial())
//	}
//	for !q.Finish() {
//		// other commands run between the steps of FT.AGGREGATE
//	}
//	q.Reply(reply, took)
//
// # Queries
//
//	query       [ union [ "=>[KNN" k "@"field "$"vector { option value } "]" [ attributes ] ] ]
//	union       operands { "|" operands }
//	operands    operand { operand }
//	operand     ( "-" operand | "~" operand | "(" union ")" | "ismissing(@" field ")" | "@" condition
//	            | words ) [ attributes ]
//	words       "*" | [ "*" ] ( word | "$"parameter ) [ "*" ] | phrase in quotes | "%" word "%"
//	condition   field { "|" field } ":" operand
//	            field ":{" tag { "|" tag } "}"
//	            field ":[" [ "(" ] number [ [ "(" ] number ] "]"
//	            field ( "==" | "!=" | "<" | "<=" | ">" | ">=" ) number
//	            field ":[" longitude latitude radius unit "]"
//	            field ":[VECTOR_RANGE" radius "$"vector "]"
//	attributes  "=>{" { "$"name ":" value [ ";" ] } "}"
//
// Dialect 1 groups operands differently; see precedence.go. limits.go defines the limits on definitions, queries and
// results.
//
// # How a search works
//
// Each document has a record with the terms of its fields, and each field has a tree that maps terms and numbers to
// documents (its postings). A search counts the entries that each part of its query has in the trees, and takes its
// candidates from the most selective part that every match must satisfy. If there is none, all documents are
// candidates. Then it tests the whole query on the record of each candidate, so extra candidates only cost time. A KNN
// query or a VECTOR_RANGE without a selective filter takes its candidates from the sketches of package vector. The
// exact distances of those candidates come from the hashes, so the index needs no copy of a large vector. If a filter
// is selective, the sketches of its candidates decide which hashes are read. Short vectors are copied and scanned
// instead; see short.go.
//
// Another tree holds the time at which each record becomes stale because the key or a field expires. A search first
// updates those documents, so it never depends on the expiration cycle.
//
// An index remembers which documents changed most recently. At the start of each slice, a search discards what it knew
// about those documents and tests them again. As a result, it returns the exact state of the index as of its last
// slice, and writes never wait for a search.
//
// # Design
//
// The usual inverted index has a dictionary of terms and a compressed posting list for each. It is smaller for long
// texts, but deleting from it needs a garbage collector, which a cache with constant eviction would keep busy, and its
// memory would not fall when a key is evicted. A tree of fixed-size entries frees memory at once, has no pointers in
// its leaves, and serves tags, words, prefixes, ranges and expiration times alike. The record costs about the size of
// the indexed text. It is needed anyway to find the entries of a value that has been overwritten, and it replaces the
// word positions that phrase queries would otherwise need.
//
// Redis scores each shard with its own statistics, so its ranking depends on how keys are distributed. We first collect
// global statistics from all shards in a round called the survey. This costs a round trip. With the default scorer, it
// is skipped if the reply has no scores and the order depends only on document lengths.
package search

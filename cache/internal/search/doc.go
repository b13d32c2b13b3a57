// Package search is the engine of the FT. commands. It indexes hashes and JSON documents by tags, numbers, places, words and
// vectors. It sees the keyspace only through a [Source], and knows neither shards nor nodes.
//
// A [Definition] is a parsed FT.CREATE. An [Index] has the documents of one definition in one shard. A [Query] is a parsed command with
// its result so far, and a [Search] runs one of its rounds in some shards. A [Reader] has the scratch memory of one goroutine.
//
//	def, err := search.ParseDefinition(create)
//	index, reader := search.NewIndex(def), &search.Reader{Source: keyspace}
//	index.Update(reader, key)                   // after each change of a key that def covers
//
//	q, err := search.NewQuery(def, command, false)
//	for more := true; more; more = q.Next() {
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
//	operand     ( "-" operand | "~" operand | "(" union ")" | "ismissing(@" field ")" | "@" condition | words ) [ attributes ]
//	words       "*" | [ "*" ] ( word | "$"parameter ) [ "*" ] | phrase in quotes | "%" word "%"
//	condition   field { "|" field } ":" operand
//	            field ":{" tag { "|" tag } "}"
//	            field ":[" [ "(" ] number [ [ "(" ] number ] "]"
//	            field ( "==" | "!=" | "<" | "<=" | ">" | ">=" ) number
//	            field ":[" longitude latitude radius unit "]"
//	            field ":[VECTOR_RANGE" radius "$"vector "]"
//	attributes  "=>{" { "$"name ":" value [ ";" ] } "}"
//
// limits.go has the limits of definitions, queries and results.
//
// # How a search works
//
// Each document has a record with the terms of its fields, and each field has a tree that leads from terms and numbers to documents. A
// search counts the entries that each part of its query has in the trees, and takes its candidates from the rarest part that all matches
// share. If there is none, all documents are candidates. Then it tests the whole query on the record of each candidate. So the trees
// decide only how long a search takes, and never what it finds.
//
// Another tree has the time at which each record ceases to be true because the key or a field expires. A search first updates those
// documents, so it never depends on the sweep.
//
// An index remembers its last changes. Between two slices a search takes back what it has concluded about these documents and tests
// them again. So the result of an index is its exact state at the last slice, and writes never wait for a search.
//
// # Design
//
// The usual inverted index has a dictionary of terms and a compressed list for each. It is smaller for long texts, but deleting from
// it needs a garbage collector, which a cache with constant eviction would keep busy, and its memory would not fall when a key is
// evicted. A tree of fixed entries frees memory at once, has no pointers in its leaves, and serves tags, words, prefixes, ranges and
// deadlines alike. The record costs about the size of the indexed text. It is needed anyway to find the entries of a value that has
// been overwritten, and it replaces the positions of words that phrases would need.
//
// Redis scores each shard with its own statistics, so ranks depend on where keys lie. Here a survey of all shards comes
// first. It costs a round trip, which a query is spared if its order follows from the lengths of the documents alone.
package search

package search

import (
	"cmp"
	"strings"

	"duva/resp"
)

// pair is a field of a map reply, such as FT.INFO's: a name, and a function that appends the value.
type pair struct {
	name  string
	value func(r *resp.Reply)
}

func textPair(name, value string) pair {
	return pair{name, func(r *resp.Reply) { r.BulkString(value) }}
}

func integerPair(name string, value int) pair {
	return pair{name, func(r *resp.Reply) { r.Int(int64(value)) }}
}

func numberPair(name string, value float64) pair {
	return pair{name, func(r *resp.Reply) { r.Double(value) }}
}

func mapPair(name string, pairs ...pair) pair {
	return pair{name, func(r *resp.Reply) { replyPairs(r, pairs) }}
}

func listPair(name string, values []string) pair {
	return pair{name, func(r *resp.Reply) {
		r.Array(len(values))
		for _, value := range values {
			r.BulkString(value)
		}
	}}
}

func replyPairs(r *resp.Reply, pairs []pair) {
	r.Map(len(pairs))
	for _, p := range pairs {
		r.Simple(p.name)
		p.value(r)
	}
}

// appendZeros appends zeros for statistics that only Redis has. They are needed because some client libraries read the
// reply by position.
func appendZeros(pairs []pair, names string) []pair {
	for name := range strings.FieldsSeq(names) {
		if strings.HasSuffix(name, "_mb") || strings.HasSuffix(name, "_avg") {
			pairs = append(pairs, numberPair(name, 0))
		} else {
			pairs = append(pairs, integerPair(name, 0))
		}
	}
	return pairs
}

// replyInfo appends the FT.INFO reply, from which client libraries reconstruct the schema. The command waits for the
// index to be fully built, so it never reports indexing in progress.
func (d *Definition) replyInfo(r *resp.Reply, found *result) {
	on := "HASH"
	if d.on == JSON {
		on = "JSON"
	}
	pairs := []pair{
		textPair("index_name", d.Name),
		listPair("index_options", d.options),
		mapPair("index_definition",
			textPair("key_type", on), listPair("prefixes", d.prefixes), numberPair("default_score", d.score)),
		{"attributes", func(r *resp.Reply) {
			r.Array(len(d.fields))
			for i := range d.fields {
				d.fields[i].replyInfo(r)
			}
		}},
		integerPair("num_docs", found.total),
	}
	pairs = appendZeros(pairs, `max_doc_id num_terms num_records inverted_sz_mb vector_index_sz_mb
		total_inverted_index_blocks offset_vectors_sz_mb doc_table_size_mb sortable_values_size_mb key_table_size_mb
		tag_overhead_sz_mb text_overhead_sz_mb`)
	pairs = append(pairs, numberPair("total_index_memory_sz_mb", float64(found.indexBytes)/(1<<20)))
	pairs = appendZeros(pairs, `geoshapes_sz_mb records_per_doc_avg bytes_per_record_avg offsets_per_term_avg
		offset_bits_per_record_avg`)
	pairs = append(pairs,
		integerPair("hash_indexing_failures", found.failed),
		numberPair("total_indexing_time", 0),
		integerPair("indexing", 0),
		numberPair("percent_indexed", 1),
		integerPair("number_of_uses", 0),
		integerPair("cleaning", 0),
		mapPair("gc_stats"), mapPair("cursor_stats"), mapPair("dialect_stats"),
		mapPair("Index Errors", integerPair("indexing failures", found.failed),
			textPair("last indexing error", cmp.Or(found.failure.reason, "N/A")),
			textPair("last indexing error key", cmp.Or(found.failure.key, "N/A"))),
		listPair("field statistics", nil),
	)
	if d.stopWords != nil {
		pairs = append(pairs, listPair("stopwords_list", d.stopWords))
	}
	replyPairs(r, pairs)
}

// replyInfo appends one attribute. In RESP2, its flags follow the name-value pairs as single words.
func (f *field) replyInfo(r *resp.Reply) {
	pairs := []pair{
		textPair("identifier", string(f.identifier)),
		textPair("attribute", f.name),
		textPair("type", f.typ.String()),
	}
	switch f.typ {
	case tagField:
		pairs = append(pairs, textPair("SEPARATOR", f.separator))
	case textField:
		pairs = append(pairs, numberPair("WEIGHT", f.weight))
	case vectorField:
		pairs = append(pairs, textPair("algorithm", f.algorithm), textPair("data_type", f.vector.Type.String()),
			integerPair("dim", f.vector.Dim), textPair("distance_metric", f.vector.Metric.String()))
		if f.algorithm == "HNSW" {
			pairs = append(pairs, integerPair("M", f.links), integerPair("ef_construction", f.construction))
		}
	}
	if r.Proto == 3 {
		replyPairs(r, append(pairs, listPair("flags", f.flags)))
		return
	}
	r.Array(2*len(pairs) + len(f.flags))
	for _, p := range pairs {
		r.Simple(p.name)
		p.value(r)
	}
	for _, flag := range f.flags {
		r.Simple(flag)
	}
}

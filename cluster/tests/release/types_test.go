package release

import (
	"fmt"
	"strconv"
	"strings"
)

// newTypes are the additions that store a new data type, in each of its layouts. A cluster refuses all their writes
// below their level. Their answers depend on neither the clock nor a seed, so every server must give the recorded ones.
var newTypes = []addition{
	// Time series: a rule's open bucket, labels, and each encoding of a sealed block.
	{13, []string{
		"TS.CREATE {%}:raw LABELS round % kind raw", "TS.CREATE {%}:sums LABELS round % kind sums", "TS.CREATE {%}:twa",
		"TS.CREATERULE {%}:raw {%}:sums AGGREGATION sum 1000", "TS.CREATERULE {%}:raw {%}:twa AGGREGATION twa 700 30",
		addSamples("{%}:raw", decimal),
		"TS.MADD {%}:raw 15 -1.5 {%}:raw 25 nan {%}:raw 35 0.30000000000000004 {%}:raw 2985 7", // late samples
		"TS.DEL {%}:raw 1100 1200",
	}, []string{
		"TS.RANGE {%}:raw 0 9999", "TS.RANGE {%}:sums 0 9999 LATEST", "TS.RANGE {%}:twa 0 9999 LATEST",
		"TS.RANGE {%}:raw 0 9999 AGGREGATION max 9999", "TS.INFO {%}:raw", "TS.INFO {%}:sums",
		"TS.QUERYINDEX round=% kind=raw", "TS.MGET WITHLABELS FILTER round=% kind!=raw",
	}},
	{13, []string{
		"TS.CREATE %:plain ENCODING UNCOMPRESSED CHUNK_SIZE 128 RETENTION 2900 DUPLICATE_POLICY SUM IGNORE 3 0.5",
		addSamples("%:plain", decimal), "TS.MADD %:plain 505 1 %:plain 510 1",
		"TS.CREATE %:thirds", addSamples("%:thirds", func(i int) float64 { return 1e-30 * float64(1000+i) / 3 }),
		"TS.CREATE %:steps", addSamples("%:steps", func(i int) float64 { return 1e-30 * float64(1+i/20*977) / 3 }),
		"TS.CREATE %:empty",
	}, []string{
		"TS.RANGE %:plain 0 9999", "TS.INFO %:plain", "TS.RANGE %:thirds 0 9999", "TS.RANGE %:steps 0 9999", "TS.INFO %:empty",
	}},

	// Arrays: chunks of integers and of texts, long elements, the highest index, and a ring that has wrapped around.
	{13, []string{
		"ARSET %:dense 0" + each(200, func(i int) string { return strconv.Itoa((i - 50) * i * i) }),
		"ARSET %:dense 190" + each(40, func(i int) string { return "seat" + strconv.Itoa(i) }),
		"ARSET %:dense 40 007  \x00\xff " + strings.Repeat("long", 20_000), "ARDELRANGE %:dense 60 100",
		"ARMSET %:sparse 1 a 5000000000 2.5 18446744073709551614 -9223372036854775808", "ARSEEK %:sparse 77",
		"ARINSERT %:sparse b", "ARRING %:ring 40" + each(95, strconv.Itoa),
	}, []string{
		"ARGETRANGE %:dense 0 240", "ARCOUNT %:dense", "ARSCAN %:sparse 0 18446744073709551614", "ARLEN %:sparse",
		"ARNEXT %:sparse", "ARLASTITEMS %:ring 40", "ARNEXT %:ring",
	}},

	// Sketches: a filter with several layers and a deletion, and a digest with merged and unmerged values.
	{13, []string{
		"CF.RESERVE %:cuckoo 16 BUCKETSIZE 3 MAXITERATIONS 9 EXPANSION 2", "CF.INSERT %:cuckoo ITEMS 1" + each(60, strconv.Itoa),
		"CF.DEL %:cuckoo 7",
	}, []string{"CF.MEXISTS %:cuckoo" + each(70, strconv.Itoa), "CF.COUNT %:cuckoo 1", "CF.INFO %:cuckoo"}},
	{13, []string{
		"CMS.INITBYDIM {%}:cms 20 3", "CMS.INCRBY {%}:cms a 7 b 2 c 1000000000", "CMS.INITBYDIM {%}:merged 20 3",
		"CMS.MERGE {%}:merged 1 {%}:cms WEIGHTS 3",
	}, []string{"CMS.QUERY {%}:cms a b c d", "CMS.QUERY {%}:merged a b c d", "CMS.INFO {%}:merged"}},
	{13, []string{"TOPK.RESERVE %:topk 3 200 4 0.8", "TOPK.INCRBY %:topk a 9 b 5 c 1 grüße 30 e 2"},
		[]string{"TOPK.LIST %:topk WITHCOUNT", "TOPK.COUNT %:topk a c e z", "TOPK.INFO %:topk"}},
	{13, []string{
		"TDIGEST.CREATE %:digest COMPRESSION 20", "TDIGEST.ADD %:digest" + each(300, func(i int) string { return fmt.Sprint(decimal(i)) }),
		"TDIGEST.ADD %:digest -3 1e9", "TDIGEST.CREATE %:unused",
	}, []string{
		"TDIGEST.QUANTILE %:digest 0 0.01 0.25 0.5 0.75 0.99 1", "TDIGEST.RANK %:digest 0 21 23", "TDIGEST.INFO %:digest",
		"TDIGEST.MIN %:unused",
	}},

	vectorSet("%:q8", "", "Q8"),
	vectorSet("%:floats", "", "NOQUANT M 8"),
	vectorSet("%:bits", "", "BIN"),
	vectorSet("%:reduced", "REDUCE 3 ", "Q8"),
}

// each returns the texts for the numbers from 0 to n-1, with a blank before each.
func each(n int, text func(int) string) string {
	var all strings.Builder
	for i := range n {
		all.WriteString(" " + text(i))
	}
	return all.String()
}

// decimal returns the ith of some measurements with two decimal places.
func decimal(i int) float64 { return float64(2000+i*i%389) / 100 }

// addSamples returns a command that seals one block of a series, and leaves more samples in its tail.
func addSamples(key string, value func(int) float64) string {
	return "TS.MADD" + each(300, func(i int) string { return fmt.Sprint(key, " ", 10*i, " ", value(i)) })
}

// vectorSet returns an addition for a set with attributes, in which a removal has moved an element to another slot.
func vectorSet(key, reduce, options string) addition {
	const elements, dimensions = 6, 9
	vector := func(n int) string {
		return "VALUES " + strconv.Itoa(dimensions) + each(dimensions, func(i int) string {
			return fmt.Sprint(float64((n+2)*(i+3)*(n+i+1)%23-11) / 4)
		})
	}
	a := addition{level: 13, questions: []string{
		"VINFO " + key, "VRANGE " + key + " - [z", "VEMB " + key + " e0 RAW", "VEMB " + key + " e5 RAW",
		"VSIM " + key + " " + vector(elements) + " WITHSCORES WITHATTRIBS", "VSIM " + key + " ELE e0 FILTER .n>2",
	}}
	for n := range elements {
		a.writes = append(a.writes, fmt.Sprintf(`VADD %s %s%s e%d %s SETATTR {"n":%[4]d}`, key, reduce, vector(n), n, options))
	}
	a.writes = append(a.writes, "VREM "+key+" e1", "VSETATTR "+key+" e4 ")
	return a
}

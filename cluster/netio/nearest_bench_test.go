package netio

import (
	"flag"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp"
)

var embeddings = flag.String("embeddings", "", "the file that cache/vector/testdata/embed.py has written")

// BenchmarkNearest asks a server for the nearest ten of 100,000 real embeddings, for 200 others. ns/op is the time that one
// client waits. The recall is the share of the results of FLAT that a search finds.
func BenchmarkNearest(b *testing.B) {
	if *embeddings == "" {
		b.Skip("needs -embeddings")
	}
	const dim, queries = 384, 200
	file, err := os.ReadFile(*embeddings)
	require.NoError(b, err)
	vectors := slices.Collect(slices.Chunk(file, 4*dim))

	c := startNode(b, "tcp", "--loglevel", "warning").dial()
	algorithms := []string{"FLAT", "HNSW"}
	for _, name := range algorithms {
		create := "FT.CREATE " + name + " SCHEMA v VECTOR " + name + " 6 TYPE FLOAT32 DISTANCE_METRIC COSINE DIM " + strconv.Itoa(dim)
		require.Equal(b, "+OK\r\n", c.do(strings.Fields(create)...))
	}
	for n, v := range vectors[queries:] {
		require.Equal(b, ":1\r\n", c.do("HSET", "text:"+strconv.Itoa(n), "v", string(v)))
	}
	nearest := func(index string, query int) (keys []string) {
		reply := c.do("FT.SEARCH", index, "*=>[KNN 10 @v $q]", "PARAMS", "2", "q", string(vectors[query]), "NOCONTENT", "DIALECT", "2")
		v, _, err := resp.Decode([]byte(reply))
		require.NoError(b, err)
		require.Len(b, v.List, 11, reply)
		for _, key := range v.List[1:] {
			keys = append(keys, string(key.Text))
		}
		return keys
	}
	var truth [queries][]string
	for _, name := range algorithms {
		nearest(name, 0) // waits until all keys are indexed
		b.Run(name, func(b *testing.B) {
			var results [][]string
			for b.Loop() {
				results = append(results, nearest(name, len(results)%queries))
			}
			found := 0
			for n, keys := range results {
				if truth[n%queries] == nil {
					truth[n%queries] = nearest("FLAT", n%queries)
				}
				for _, key := range keys {
					if slices.Contains(truth[n%queries], key) {
						found++
					}
				}
			}
			b.ReportMetric(float64(found)/float64(10*len(results)), "recall")
		})
	}
}

package vector

import (
	"flag"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	embeddings = flag.String("embeddings", "", "a file of float32 vectors, such as testdata/embed.py writes")
	dimensions = flag.Int("dimensions", 384, "the number of components of each vector in -embeddings")
)

// BenchmarkNearest finds the nearest ten of many real embeddings, for 200 others.
func BenchmarkNearest(b *testing.B) {
	if *embeddings == "" {
		b.Skip("needs -embeddings")
	}
	const queries = 200
	file, err := os.ReadFile(*embeddings)
	require.NoError(b, err)
	dim, all := *dimensions, make([]float32, len(file)/4)
	Float32.Decode(all, file)
	o := newOwner(Spec{Dim: dim, Metric: Cosine, PartitionFrom: SkipsFrom(50), Detailed: true})
	for id := range uint32(len(all)/dim - queries) {
		o.set(id, all[(queries+int(id))*dim:][:dim])
	}
	everyTenth := func(id uint32) bool { return id%10 == 0 }
	for _, c := range []struct {
		name string
		Query
	}{
		{"exact", Query{Mode: Exact}},
		{"effort=50", Query{Effort: 50}},
		{"effort=100", Query{Effort: 100}},
		{"effort=150", Query{Effort: 150}},
		{"effort=400", Query{Effort: 400}},
		{"effort=100/filtered", Query{Effort: 100, Accept: everyTenth}},
	} {
		b.Run(c.name, func(b *testing.B) {
			q, results := c.Query, make([][]Match, 0, queries)
			q.K, q.Radius, o.measured = 10, Anywhere, 0
			for n := 0; b.Loop(); n++ {
				q.Vector = all[n%queries*dim:][:dim]
				if matches := o.find(q); n < queries {
					results = append(results, matches)
				}
			}
			b.ReportMetric(float64(o.measured)/float64(b.N), "distances/op")
			found := 0
			for n, got := range results {
				q.Vector, q.Mode = all[n*dim:][:dim], Exact
				found += recalled(o.find(q), got)
			}
			b.ReportMetric(float64(found)/float64(10*len(results)), "recall")
		})
	}
}

// BenchmarkSet replaces vectors in an index of 50,000.
func BenchmarkSet(b *testing.B) {
	const dim, count = 384, 50_000
	next := clusters(rand.New(rand.NewPCG(1, 1)), dim, 1000, 1)
	o := newOwner(Spec{Dim: dim, Metric: Cosine, PartitionFrom: SkipsFrom(50)})
	for id := range uint32(count) {
		o.set(id, next())
	}
	for id := uint32(0); b.Loop(); id++ {
		o.Set(id%count, o.vectors[id%count], o.loader)
	}
}

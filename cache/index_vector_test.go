package cache

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/vector"
)

const wideIndex = "FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 80 DISTANCE_METRIC COSINE"

// wideVector returns the vector of document i. It is too long for the index to copy, and compresses well.
func wideVector(i int) string {
	r, v := rand.New(rand.NewPCG(uint64(i), 1)), make([]float32, 80)
	for range 8 {
		v[r.IntN(len(v))]++
	}
	return vectorBlob(v...)
}

func (ic *indexClient) fillWideVectors(n int) {
	for i := range n {
		ic.do("HSET", rowKey(i), "text", rows.JSON(i, 8), "v", wideVector(i))
	}
}

// findsItself reports whether both kinds of vector search find document i by its own vector.
func (ic *indexClient) findsItself(i int) bool {
	found := func(query string) bool {
		reply := ic.must("FT.SEARCH", "i", query, "NOCONTENT", "PARAMS", "2", "q", wideVector(i), "DIALECT", "2")
		return reply.String() == `[:1 "`+rowKey(i)+`"]`
	}
	return found("*=>[KNN 1 @v $q]") && found("@v:[VECTOR_RANGE 0 $q]")
}

func TestVectorsAreReadFromCompressedHashes(t *testing.T) {
	ic := newIndexClient(t, 1)
	ic.all.SetCompression(CompressLearned)
	ic.fillWideVectors(testRows)
	c := compressing{ic.testClient, new(Trainer)}
	c.rest()
	require.Equal(t, testRows, ic.all.Compressed().Values)
	ic.line(wideIndex)
	ic.build()
	for ic.all.TidyIndexes() {
	}
	for i := 0; i < testRows; i += 50 {
		assert.True(t, ic.findsItself(i), i)
	}
}

func TestWideVectorsAreFoundInJSON(t *testing.T) {
	const count = 600 // enough for a cell to split
	ic := newIndexClient(t, 1)
	ic.line(strings.Replace(wideIndex, "SCHEMA v", "ON JSON SCHEMA $ AS v", 1))
	for i := range count {
		v := make([]float32, 80)
		vector.Float32.Decode(v, []byte(wideVector(i)))
		ic.must("JSON.SET", rowKey(i), "$", strings.ReplaceAll(fmt.Sprint(v), " ", ","))
	}
	for i := 0; i < count; i += 50 {
		assert.True(t, ic.findsItself(i), i)
	}
}

func TestLoadedVectorsAreSearchableBeforeTheyAreTidied(t *testing.T) {
	const count = 1000
	ic := newIndexClient(t, 1)
	ic.line(wideIndex)
	ic.fillWideVectors(count)
	ic.reload()
	ic.build()
	steps := 0
	for ; ic.all.TidyIndexes(); steps++ {
		require.True(t, ic.findsItself(count-1-steps), steps)
	}
	assert.Greater(t, steps, 2)
}

func TestExpiredVectorsLeaveNothingInTheIndex(t *testing.T) {
	const count = 700
	ic := newIndexClient(t, 1)
	ic.line(wideIndex)
	ic.fillWideVectors(count)
	full := ic.all.Stats().IndexBytes
	for i := 1; i < count; i++ {
		if ttl := strconv.Itoa(1 + i%5); i%2 == 0 {
			ic.must("EXPIRE", rowKey(i), ttl)
		} else {
			ic.must("HEXPIRE", rowKey(i), ttl, "FIELDS", "2", "text", "v")
		}
	}
	ic.now += 3000
	assert.True(t, ic.findsItself(3))
	assert.False(t, ic.findsItself(2))
	assert.False(t, ic.findsItself(1))
	ic.now += 3000
	assert.True(t, ic.findsItself(0))
	assert.Less(t, ic.all.Stats().IndexBytes, full/4)
}

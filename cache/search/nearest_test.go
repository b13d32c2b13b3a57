package search

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/vector"
)

// manyHashes is a Source that spreads the hashes of its keys, and counts the keys that are opened.
type manyHashes struct {
	hashes
	opened int
}

func (h *manyHashes) Open(key []byte) Value {
	h.opened++
	v := h.hashes.Open(key)
	v.KeyHash = uint64(crc32.ChecksumIEEE(key))
	return v
}

// vectorFixture has an index of hashes with a number n from 0 to 3, and a vector v near one of a few centers.
type vectorFixture struct {
	fixture
	keys    manyHashes
	spec    vector.Spec
	random  *rand.Rand
	centers [8][]int
}

func newVectorFixture(t *testing.T, spec vector.Spec) *vectorFixture {
	def, err := ParseDefinition(bytes.Fields(fmt.Appendf(nil,
		"FT.CREATE i SCHEMA n NUMERIC v VECTOR FLAT 6 TYPE %s DIM %d DISTANCE_METRIC %s",
		spec.Type, spec.Dim, spec.Metric)))
	require.NoError(t, err)
	f := &vectorFixture{spec: spec, random: rand.New(rand.NewPCG(1, 1))}
	f.def, f.index, f.reader.Source, f.keys.all = def, NewIndex(def), &f.keys, map[string]map[string]string{}
	for i := range f.centers {
		f.centers[i] = f.random.Perm(spec.Dim)
	}
	return f
}

// blob returns a vector of small integers, which all types can hold.
func (f *vectorFixture) blob() string {
	var b []byte
	for _, center := range f.centers[f.random.IntN(len(f.centers))] {
		n := 1 + center%100 + f.random.IntN(20)
		switch bits := math.Float32bits(float32(n)); f.spec.Type {
		case vector.Float32:
			b = binary.LittleEndian.AppendUint32(b, bits)
		case vector.Float64:
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(float64(n)))
		case vector.Float16:
			b = binary.LittleEndian.AppendUint16(b, uint16((bits-112<<23)>>13))
		case vector.BFloat16:
			b = binary.LittleEndian.AppendUint16(b, uint16(bits>>16))
		default:
			b = append(b, byte(n))
		}
	}
	return string(b)
}

// write changes a hash without telling the index.
func (f *vectorFixture) write(i int) (key []byte) {
	f.keys.all[strconv.Itoa(i)] = map[string]string{"n": strconv.Itoa(f.random.IntN(4)), "v": f.blob()}
	return []byte(strconv.Itoa(i))
}

// change writes or deletes a few keys, and then updates the index, as a command with several keys does.
func (f *vectorFixture) change(keys int) {
	var changed [][]byte
	for range 3 {
		key := f.write(f.random.IntN(keys))
		if changed = append(changed, key); f.random.IntN(3) == 0 {
			delete(f.keys.all, string(key))
		}
	}
	for _, key := range changed {
		f.index.Update(&f.reader, key)
	}
	f.index.Tidy(&f.reader)
}

// scan returns the hashes whose n is at most largest, the nearest first.
func (f *vectorFixture) scan(blob string, largest int) (all []hit) {
	q, _ := f.spec.Decode(nil, []byte(blob))
	var v []float32
	for key, fields := range f.keys.all {
		if fields["n"] <= strconv.Itoa(largest) {
			v, _ = f.spec.Decode(v, []byte(fields["v"]))
			all = append(all, hit{key: []byte(key), distance: f.spec.Metric.From(q).Distance(v)})
		}
	}
	slices.SortFunc(all, func(a, b hit) int {
		return cmp.Or(cmp.Compare(a.distance, b.distance), bytes.Compare(a.key, b.key))
	})
	return all
}

// find runs a search in short slices, and calls between after each but the last.
func (f *vectorFixture) find(t *testing.T, query, blob string, between func()) []string {
	args := bytes.Fields([]byte("FT.SEARCH i query SORTBY d NOCONTENT LIMIT 0 1000 DIALECT 2 PARAMS 2 q"))
	args[2] = []byte(query)
	s, err := f.search(append(args, []byte(blob)))
	require.NoError(t, err)
	s.Slice = 5000
	for s.Resume(); !s.Step(f.index, &f.reader, 1); s.Resume() {
		between()
	}
	_, hits, failure := s.page()
	require.Empty(t, failure)
	return keysOf(hits)
}

func within(radius float32) string {
	return fmt.Sprintf("@v:[VECTOR_RANGE %.9f $q]=>{$YIELD_DISTANCE_AS: d}", radius)
}

func keysOf(hits []hit) (keys []string) {
	for _, h := range hits {
		keys = append(keys, string(h.key))
	}
	return keys
}

func TestVectorSearchesEqualAScanWhileVectorsMove(t *testing.T) {
	const keys = 700
	for typ := vector.Float32; typ <= vector.Uint8; typ++ {
		spec := vector.Spec{Type: typ, Dim: maxShortDim + 1 - int(typ/vector.Uint8), Metric: vector.Metric(typ % 3)}
		f := newVectorFixture(t, spec)
		for i := range keys {
			f.index.Backfill(&f.reader, f.write(i))
		}
		change := func() { f.change(keys) }
		for round := range 8 {
			blob, largest := f.blob(), 3*(round%2)
			filter := fmt.Sprintf("@n:[0 %d]", largest)
			got := f.find(t, filter+"=>[KNN 5 @v $q AS d]", blob, change)
			want := f.scan(blob, largest)
			require.Equal(t, keysOf(want[:5]), got, "%+v", spec)

			radius := want[9].distance
			got = f.find(t, filter+" "+within(radius), blob, change)
			want = slices.DeleteFunc(f.scan(blob, largest), func(h hit) bool { return h.distance > radius })
			require.Equal(t, keysOf(want), got, "%+v", spec)
		}
	}
}

func TestVectorSearchesOpenFewKeysAndTheIndexHasNoCopy(t *testing.T) {
	const keys, dim = 1000, 256
	f := newVectorFixture(t, vector.Spec{Dim: dim, Metric: vector.L2})
	for i := range keys {
		f.index.Update(&f.reader, f.write(i))
	}
	assert.Less(t, f.index.Bytes(), keys*(dim*5/8+200))
	for _, query := range []string{"*=>[KNN 1 @v $q AS d]", within(0)} {
		f.keys.opened = 0
		assert.Equal(t, []string{"7"}, f.find(t, query, f.keys.all["7"]["v"], func() {}))
		assert.Less(t, f.keys.opened, keys/4, query)
	}
	for i := range keys / 5 {
		f.keys.all[strconv.Itoa(i)]["n"] = "9"
		f.index.Update(&f.reader, []byte(strconv.Itoa(i)))
	}
	for _, query := range []string{"@n:[9 9]=>[KNN 1 @v $q AS d]", "@n:[9 9] " + within(0)} {
		f.keys.opened = 0
		assert.Equal(t, []string{"7"}, f.find(t, query, f.keys.all["7"]["v"], func() {}))
		assert.Less(t, f.keys.opened, keys/25, query)
	}
}

func TestShortVectorsAreMeasuredWithoutTheirHashesAndFreedWithThem(t *testing.T) {
	const keys = 500
	f := newVectorFixture(t, vector.Spec{Dim: maxShortDim, Metric: vector.L2})
	for i := range keys {
		f.index.Update(&f.reader, f.write(i))
	}
	full := f.index.Bytes()
	assert.InDelta(t, keys*4*maxShortDim, f.index.shortBytes(), keys*8)
	for i := range keys - 1 {
		f.keys.opened = 0
		if key := strconv.Itoa(i); i%50 == 0 {
			assert.Equal(t, []string{key}, f.find(t, "*=>[KNN 1 @v $q AS d]", f.keys.all[key]["v"], func() {}))
			assert.LessOrEqual(t, f.keys.opened, 1)
		}
		delete(f.keys.all, strconv.Itoa(i))
		f.index.Update(&f.reader, []byte(strconv.Itoa(i)))
	}
	assert.Less(t, f.index.Bytes(), full/4)
}

// A transaction can change a vector and change it back, while the index moves it because of another key.
func TestASketchIsNeverMadeFromAValueThatTheIndexHasNotSeen(t *testing.T) {
	const keys = 400
	f := newVectorFixture(t, vector.Spec{Dim: 128, Metric: vector.L2})
	for i := range keys {
		f.index.Backfill(&f.reader, f.write(i))
	}
	key := strconv.Itoa(keys - 1)
	original := f.keys.all[key]
	f.keys.all[key] = map[string]string{"v": string(make([]byte, 4*128))}
	for f.index.Tidy(&f.reader) > 0 {
	}
	f.keys.all[key] = original
	f.index.Update(&f.reader, []byte(key))
	assert.Equal(t, []string{key}, f.find(t, within(0), original["v"], func() {}))
}

package hyperloglog

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func add(t testing.TB, b []byte, most int, elements ...string) []byte {
	for _, e := range elements {
		var err error
		b, _, err = Add(b, []byte(e), most)
		require.NoError(t, err)
	}
	return b
}

// The bytes are those of redis-server 7.0.15 after the same commands.
func TestSketchesHaveTheBytesOfRedis(t *testing.T) {
	b := New(nil)
	assert.Equal(t, "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x7f\xff", string(b))
	b = add(t, b, SparseBytes, "a")
	assert.Equal(t, "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80q\xa6\x84NW", string(b))
	n, err := Count(b)
	require.NoError(t, err)
	SetEstimate(b, n)
	assert.Equal(t, "HYLL\x01\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00q\xa6\x84NW", string(b))
	b = add(t, b, SparseBytes, "a", "b")
	assert.Equal(t, "HYLL\x01\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x80q\xa6\x84K\xfb\x80BZ", string(b))
	assert.Equal(t, "Z:12711 v:2,1 Z:3068 v:1,1 Z:603", Describe(b))
}

func TestEstimatesAreClose(t *testing.T) {
	sparse, dense := New(nil), []byte(nil)
	dense, _ = ToDense(sparse)
	for i := 1; i <= 200_000; i++ {
		e := strconv.Itoa(i)
		sparse, dense = add(t, sparse, SparseBytes, e), add(t, dense, 0, e)
		if i%20_000 != 0 && i != 1 && i != 100 && i != 1500 {
			continue
		}
		a, err := Count(sparse)
		require.NoError(t, err)
		b, _ := Count(dense)
		assert.Equal(t, a, b)
		assert.InEpsilon(t, i, a, 0.03)
		var all Registers
		require.NoError(t, all.Merge(sparse))
		assert.Equal(t, a, all.Count())
	}
	assert.True(t, Dense(sparse))
	assert.Equal(t, dense[header:], sparse[header:])
	require.NoError(t, SelfTest())
}

// Registers.Store remembers where it has changed a sketch. The result must be the same as without.
func TestStoreJoinsRunsLikeSingleChanges(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range simtest.Rounds(300) {
		start := New(nil)
		for range r.IntN(300) {
			start = add(t, start, SparseBytes, strconv.Itoa(r.IntN(10_000)))
		}
		var all Registers
		require.NoError(t, all.Merge(start))
		from := r.IntN(registers - 600)
		for range r.IntN(800) {
			i := from + r.IntN(600)
			all[i] = max(all[i], byte(1+r.IntN(1+r.IntN(3))))
		}
		want := bytes.Clone(start)
		for i, value := range all {
			if value > 0 {
				e := editor{b: want, most: SparseBytes}
				_, err := e.raise(i, value)
				require.NoError(t, err)
				want = e.b
			}
		}
		Outdate(want)
		got, err := all.Store(bytes.Clone(start), SparseBytes)
		require.NoError(t, err)
		require.Equal(t, Describe(want), Describe(got))
		var stored Registers
		require.NoError(t, stored.Merge(got))
		require.Equal(t, all, stored)
	}
}

// approach leads to a run shortly before that of each register.
func TestRunsAreCountedTogether(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range simtest.Rounds(200) {
		b := New(nil)
		for range r.IntN(1000) {
			b = add(t, b, SparseBytes, strconv.Itoa(r.IntN(10_000)))
		}
		var offsets, firsts []int // the offset and the first register of each run
		at := header
		require.NoError(t, eachRun(b, func(first, _ int, _ byte) {
			offsets, firsts = append(offsets, at), append(firsts, first)
			at += runAt(b[at:]).length
		}))
		for range 100 {
			index := r.IntN(registers)
			e := editor{b: b}
			at, first := e.approach(index)
			run, found := slices.BinarySearch(offsets, at)
			require.True(t, found, "no run begins at %d", at)
			require.Equal(t, firsts[run], first)
			require.LessOrEqual(t, first, index)
			beyond, _ := slices.BinarySearch(firsts, index+1)
			require.LessOrEqual(t, beyond-run-1, 20, "runs between this one and the register")
		}
	}
}

func TestHighRegistersNeedTheDenseEncoding(t *testing.T) {
	e := editor{b: New(nil), most: SparseBytes}
	changed, err := e.raise(5, mostSparse)
	require.NoError(t, err)
	assert.True(t, changed && !Dense(e.b))
	e.from, e.first = 0, 0
	changed, err = e.raise(3, mostSparse+1)
	require.NoError(t, err)
	assert.True(t, changed && Dense(e.b))
	assert.EqualValues(t, []byte{0, 0, 0, 33, 0, 32, 0}, []byte{register(e.b[header:], 0), register(e.b[header:], 1), register(e.b[header:], 2),
		register(e.b[header:], 3), register(e.b[header:], 4), register(e.b[header:], 5), register(e.b[header:], 6)})
}

func TestTheEstimateOfFullRegistersIsFinite(t *testing.T) {
	h := histogram{mostZeros + 1: registers}
	assert.Less(t, float64(h.estimate()), math.Inf(1))
	h = histogram{0: registers}
	assert.Zero(t, h.estimate())
}

// FuzzSketch runs all functions on damaged sketches.
func FuzzSketch(f *testing.F) {
	f.Add(add(f, New(nil), SparseBytes, "a", "b", "c")[header:], "x", 100)
	f.Add([]byte("\x7f\xff\x80"), "a", 0)
	f.Add([]byte("\x7f"), "a", 3000)
	f.Add([]byte("\x80\x80\x80\x83\x3f\x7f"), "a", 20)
	f.Fuzz(func(t *testing.T, runs []byte, element string, most int) {
		b := append(New(nil)[:header], runs...)
		require.True(t, Valid(b))
		_, err := Count(b)
		var all Registers
		require.Equal(t, err, all.Merge(b))
		require.LessOrEqual(t, len(Describe(b)), 12*len(b))
		next, changed, failed := Add(bytes.Clone(b), []byte(element), most)
		if failed != nil {
			require.Error(t, err, "only a damaged sketch refuses elements")
			require.Equal(t, b, next)
			return
		}
		require.True(t, Valid(next))
		require.LessOrEqual(t, len(next), max(len(b)+3, denseBytes))
		if err != nil {
			return
		}
		index, value := place([]byte(element))
		require.Equal(t, all[index] < value, changed)
		all[index] = max(all[index], value)
		var after Registers
		require.NoError(t, after.Merge(next))
		require.Equal(t, all, after)
		stored, err := all.Store(b, most)
		require.NoError(t, err)
		after = Registers{}
		require.NoError(t, after.Merge(stored))
		require.Equal(t, all, after)
	})
}

func BenchmarkSketch(b *testing.B) {
	sparse, dense := New(nil), []byte(nil)
	for i := range 1200 {
		sparse = add(b, sparse, SparseBytes, strconv.Itoa(i))
	}
	dense, _ = ToDense(sparse)
	for name, sketch := range map[string][]byte{"sparse": sparse, "dense": dense} {
		b.Run("count "+name, func(b *testing.B) {
			for b.Loop() {
				Count(sketch)
			}
		})
		b.Run("merge "+name, func(b *testing.B) {
			var all Registers
			for b.Loop() {
				all.Merge(sketch)
			}
		})
		b.Run("add "+name, func(b *testing.B) {
			element := []byte("7")
			for b.Loop() {
				Add(sketch, element, SparseBytes)
			}
		})
	}
}

// The estimate is stored in the sketch, so it must not depend on how a processor converts a number that is too large.
func TestHugeEstimatesAreThoseOfRedis(t *testing.T) {
	for _, value := range []byte{mostZeros, mostZeros + 1} {
		var all Registers
		for i := range all {
			all[i] = value
		}
		assert.Equal(t, uint64(1<<63), all.Count(), value)
	}
}

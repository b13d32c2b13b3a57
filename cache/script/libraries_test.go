package script

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// libraryWith returns a library with one function. It cannot run.
func libraryWith(name, function string) *Library {
	return &Library{Name: name, Text: name + function, Functions: []*Function{{Digest: function}}}
}

func TestAChangeDoesNotCopyAllLibraries(t *testing.T) {
	all := new(Libraries)
	add := func(from, to int) (bytesEach uint64) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for i := from; i < to; i++ {
			name := fmt.Sprintf("%05d", i)
			var err error
			all, err = all.With([]*Library{libraryWith(name, name)}, false)
			require.NoError(t, err)
		}
		runtime.ReadMemStats(&after)
		return (after.TotalAlloc - before.TotalAlloc) / uint64(to-from)
	}
	first := add(0, 200)
	assert.Less(t, add(200, 3000), 3*first)
}

func TestLibrariesAgreeWithAMapAndNeverChange(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	all, model := new(Libraries), map[string]*Library{}
	for range 1000 {
		library := libraryWith(fmt.Sprint(r.IntN(40)), fmt.Sprint("F", r.IntN(80)))
		old, owner := model[library.Name], all.Function([]byte(library.Functions[0].Digest))
		replace, deletes := r.IntN(2) == 0, r.IntN(3) == 0
		next, err := all.With([]*Library{library}, replace)
		if deletes {
			next, err = all.Without(library.Name)
			require.Equal(t, old != nil, err == nil)
		} else {
			free := owner == nil || old != nil && owner == old.Functions[0]
			require.Equal(t, (old == nil || replace) && free, err == nil)
		}

		bytes := 0
		require.Len(t, all.All(), len(model))
		for i, name := range slices.Sorted(maps.Keys(model)) {
			f := model[name].Functions[0]
			require.True(t, all.All()[i] == model[name] && all.Get(name) == model[name], name)
			require.Same(t, f, all.Function([]byte(f.Digest)))
			require.Same(t, f, all.Function([]byte(strings.ToLower(f.Digest))))
			bytes += len(model[name].Text)
		}
		require.Equal(t, []int{len(model), bytes}, []int{all.Count(), all.Bytes()})

		if err == nil {
			all, model[library.Name] = next, library
			if deletes {
				delete(model, library.Name)
			}
		}
	}
}

func TestLibrariesThatChangeTogetherMayExchangeFunctions(t *testing.T) {
	all, err := new(Libraries).With([]*Library{libraryWith("a", "f"), libraryWith("b", "g")}, false)
	require.NoError(t, err)
	a, b := libraryWith("a", "g"), libraryWith("b", "f")
	all, err = all.With([]*Library{libraryWith("a", "h"), b, a}, true)
	require.NoError(t, err)
	assert.Equal(t, []*Library{a, b}, all.All())
	assert.Equal(t, 2, all.Count())
	assert.Same(t, a.Functions[0], all.Function([]byte("g")))
	assert.Zero(t, testing.AllocsPerRun(10, func() { all.Function([]byte("g")) }))
}

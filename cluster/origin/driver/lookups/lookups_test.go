package lookups

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEachPartOfALookupChangesItsID(t *testing.T) {
	s, row := NewScope("a", "b"), [][]byte{nil}
	id := s.ID(1, row)
	assert.Equal(t, id, NewScope("a", "b").ID(1, row))
	assert.NotContains(t, []ID{s.ID(2, row), s.ID(1, [][]byte{{}}), NewScope("ab", "").ID(1, row)}, id)
}

func TestAResultServesEachOfItsRowsOnce(t *testing.T) {
	var s Buffer
	r := &Result{IDs: []ID{{1}, {2}, {3}}}
	s.Add(r)
	for _, ids := range [][]ID{{{4}, {1}, {2}}, {{1}, {3}}} {
		found, missing := s.Take(ids)
		assert.Equal(t, []*Result{r}, found)
		assert.Equal(t, ids[:1], missing)
	}
}

func TestAFullShelfDropsItsOldestResults(t *testing.T) {
	var s Buffer
	ids, stars := []ID{{1}, {2}, {3}}, [][][]byte{{make([]byte, MaxBytes/2)}}
	for _, id := range ids {
		s.Add(&Result{IDs: []ID{id}, Wildcards: stars})
	}
	_, missing := s.Take(ids)
	assert.Equal(t, ids[:1], missing)
}

var example = &Result{Origin: 3, All: true, IDs: []ID{{1}, {2}}, Wildcards: [][][]byte{{nil, {}}, {{'a'}, {'b', 'c'}}}}

func TestAFrameHasTheWholeResult(t *testing.T) {
	frame := example.Frame()
	got, err := Parse(frame)
	require.NoError(t, err)
	assert.Equal(t, example, got)
	for n := range frame {
		_, err := Parse(frame[:n])
		assert.Error(t, err, "%d bytes", n)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(example.Frame())
	f.Fuzz(func(t *testing.T, frame []byte) {
		if r, err := Parse(frame); err == nil {
			again, err := Parse(r.Frame())
			require.NoError(t, err)
			assert.Equal(t, r, again)
		}
	})
}

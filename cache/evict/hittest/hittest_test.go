package hittest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheExactLRUEvictsTheLeastRecentKey(t *testing.T) {
	w := Workload{Keys: []int{0, 1, 0, 2, 0, 1}, Sizes: []int{40, 40, 40}}
	assert.Equal(t, 4, w.LRUMisses(200))
	assert.Equal(t, 3, w.LRUMisses(300))
}

func TestTheWorthOfAnExactLRUIsItsMemory(t *testing.T) {
	w := Seeded(1, 5000, 100, 1000)[0]
	assert.InEpsilon(t, 2, w.Worth(w.LRUMisses(200_000), 100_000), 0.05)
}

func TestATraceHasKeysAndPerhapsSizes(t *testing.T) {
	for _, tt := range []struct {
		name, text string
		sizes      []int
	}{
		{"t.txt", "\ufeffa 5\r\n\r\nb\r\n7 a 9\r\nc\r\n", []int{5, 1}},
		{"t.trace", "aaaa\n\n\n\naaaacccc", []int{1, 1}},
	} {
		w, err := ReadTrace(tt.name, strings.NewReader(tt.text), 3)
		require.NoError(t, err)
		assert.Equal(t, Workload{Name: tt.name, Keys: []int{0, 1, 0}, Sizes: tt.sizes}, w)
	}
	for _, text := range []string{"", "a b\n", "1 2 a 5\n", "a -1\n", strings.Repeat("a", 1<<20)} {
		_, err := ReadTrace("t.txt", strings.NewReader(text), 3)
		assert.Error(t, err, "%.20q", text)
	}
	_, err := ReadTrace("t.long", strings.NewReader("123456789"), 3)
	assert.ErrorContains(t, err, "within a key")
}

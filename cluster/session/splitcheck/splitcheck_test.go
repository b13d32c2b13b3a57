package splitcheck

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestAUseCountsForADayAndInDescendants(t *testing.T) {
	var n Notes
	l := &cache.Layout{Shards: 1}
	n.Note(SwapDB, 0, 5000)
	n.Note(Script, 0, 9000)
	n.Note(Script, 0, 1000) // as from the replay of a log
	n.Note(Watch, 2, 9000)
	assert.Equal(t, []string{Script.String(), "SWAPDB"}, n.Recent(l, 0, retention))
	assert.Equal(t, []string{Script.String()}, n.Recent(l, 0, retention+5000))
	assert.Equal(t, []string{Script.String()}, n.Recent(l, 1, retention))
	assert.Equal(t, []string{Script.String(), Watch.String()}, n.Recent(l, l.Children(2)[1], retention))
	assert.Empty(t, n.Recent(l, 2, retention+9000))
}

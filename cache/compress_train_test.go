package cache

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
)

func TestWritesCountTowardsASurveyByTheirCompressedSize(t *testing.T) {
	c := withRows(t)
	before := c.all.Compressed().Stored
	for i := range 100 {
		c.do("SET", rowKey(testRows+i), rows.JSON(i, 32))
	}
	written := 0
	for _, st := range c.keys.stores {
		written += st.compression.learning.written
	}
	assert.InEpsilon(t, c.all.Compressed().Stored-before, written, 0.2)
}

func TestValuesThatDisplaceCompressedOnesBeginASurveyAtOnce(t *testing.T) {
	c := newCompressing(t)
	for i := range 8 * testRows {
		c.do("SET", rowKey(i), rows.JSON(i, 32))
	}
	c.rest()
	wanted := func() (some bool) {
		for o := range c.keys.stores {
			some = some || c.keys.Owned(o).WantsTraining()
		}
		return some
	}
	others, limit := hittest.NewRecords(2), c.all.Live()
	for added, deleted := 0, 0; !wanted(); added++ {
		require.Less(t, deleted, 4*testRows)
		c.do("SET", rowKey(-1-added), others.JSON(added, 32))
		for ; c.all.Live() > limit; deleted++ {
			c.do("DEL", rowKey(deleted))
		}
	}
}

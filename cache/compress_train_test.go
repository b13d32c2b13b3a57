package cache

import (
	"testing"

	"github.com/stretchr/testify/assert"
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

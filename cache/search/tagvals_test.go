package search

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTagValuesAreNotPaged(t *testing.T) {
	var documents []map[string]string
	for i := range 2 * defaultRows {
		documents = append(documents, map[string]string{"t": strconv.Itoa(i)})
	}
	reply := indexOf(t, "SCHEMA t TAG", documents).answer(t, "FT.TAGVALS;i;t", (*Search).Partial)
	assert.Len(t, reply.List, len(documents))
}

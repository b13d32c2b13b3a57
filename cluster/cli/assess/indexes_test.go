package assess

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIndexesCountOnBothSides(t *testing.T) {
	address, c := startDuva(t)
	do(t, c, "FT.CREATE docs PREFIX 1 doc: SCHEMA text TEXT v VECTOR FLAT 6 TYPE INT8 DIM 512 DISTANCE_METRIC L2")
	repeat(t, c, 2000, "HSET doc:# text "+strings.Repeat("a#,b#,c#,d#,", 20)+" v "+strings.Repeat("v", 512))
	do(t, c, "FT.SEARCH docs * LIMIT 0 0") // it waits until the index is built
	indexes := fact(t, c, "search_used_memory_indexes")

	text := report(t, address, patient)
	assert.Contains(t, strings.Split(text, "\n")[1], "This includes search indexes")
	assert.NotContains(t, text, "unaccounted for")

	do(t, c, "ACL SETUSER default -ft.info")
	without := report(t, address, patient)
	assert.Contains(t, strings.Split(without, "\n")[1], "excludes search indexes")
	assert.InEpsilon(t, indexes, rawBytes(t, text)-rawBytes(t, without), 0.3)
}

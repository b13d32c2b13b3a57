package cache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestOnlyValuesOfAnOriginArePickedForAComparison(t *testing.T) {
	tc := newTestClient(t)
	tc.run(tc.call(&Load, bytes.Fields([]byte("load loaded 0 string v")), new(resp.Reply)))
	tc.do("SET", "written", "w")
	assert.Equal(t, [][]byte{[]byte("loaded")}, tc.all.SampleLoaded(1000, 1, tc.now))
}

package mytable

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/mysql/mywire"
)

// A query may use its star as a number and as a text, but del must not take the key 42x for the row 42.
func TestAStarThatMayBeAnyTextIsNotCutInAWrite(t *testing.T) {
	warning := [][]byte{[]byte("Warning"), []byte(strconv.Itoa(truncated)), []byte("Truncated incorrect value: '42x'")}
	result := mywire.Result{Warnings: 1}
	warnings := mywire.Result{Columns: make([]mywire.Column, 3), Rows: [][][]byte{warning}}
	l, stars := &Mapping{wildcards: []mywire.Column{{Kind: mywire.Binary}}}, [][]byte{[]byte("42x")}
	assert.Error(t, l.checkWarnings(result, warnings, stars, true))
	assert.NoError(t, l.checkWarnings(result, warnings, stars, false))
}

func TestOnlyAReadMayCutARepeatedStar(t *testing.T) {
	warning := [][]byte{[]byte("Warning"), []byte(strconv.Itoa(truncated)), []byte("Truncated incorrect value: '42x'")}
	result := mywire.Result{Warnings: 1}
	warnings := mywire.Result{Columns: make([]mywire.Column, 3), Rows: [][][]byte{warning}}
	l, cut, whole := &Mapping{Repeated: []int{0}}, []byte("42x"), []byte("1")
	assert.NoError(t, l.checkWarnings(result, warnings, [][]byte{cut, whole}, false))
	assert.Error(t, l.checkWarnings(result, warnings, [][]byte{cut, whole}, true))
	assert.Error(t, l.checkWarnings(result, warnings, [][]byte{whole, cut}, false))
}

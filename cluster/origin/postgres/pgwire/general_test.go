package pgwire

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheRowsOfAQueryOutliveTheInput(t *testing.T) {
	q, body := new(Query), []byte("\x00\x01\x00\x00\x00\x01a")
	_, _, err := q.Receive(kindDataRow, body, nil)
	require.NoError(t, err)
	clear(body)
	assert.Equal(t, [][][]byte{{{'a'}}}, q.Rows)
}

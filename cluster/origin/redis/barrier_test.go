package redis

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestABarrierFailsAfterItsConnectionHasEnded(t *testing.T) {
	var got error
	(&trackingConn{ended: io.EOF}).barrier(func(err error) { got = err })
	assert.Equal(t, io.EOF, got)
}

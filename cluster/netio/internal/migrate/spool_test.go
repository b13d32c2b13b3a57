package migrate

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSpoolIsAQueue(t *testing.T) {
	s, err := newSpool(t.TempDir())
	require.NoError(t, err)
	for _, text := range []string{"first", "second"} {
		_, err := s.Write([]byte(text))
		require.NoError(t, err)
	}
	b := make([]byte, 8)
	for _, want := range []string{"firstsec", "ond"} {
		n, err := s.Read(b)
		require.NoError(t, err)
		assert.Equal(t, want, string(b[:n]))
	}
	assert.Zero(t, s.written, "an empty spool begins again")
	_, err = s.Write([]byte("lost"))
	require.NoError(t, err)
	s.close()
	_, err = s.Read(b)
	assert.Equal(t, io.EOF, err)
	_, err = s.Write(b)
	assert.Equal(t, net.ErrClosed, err)
}

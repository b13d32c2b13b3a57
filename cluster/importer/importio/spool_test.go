package importio

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSpoolIsAQueue(t *testing.T) {
	s := NewSpool(t.TempDir(), func(int64) bool { return true })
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
	assert.Zero(t, s.files[0].written, "an empty spool begins again")
	_, err := s.Write([]byte("lost"))
	require.NoError(t, err)
	s.Close()
	_, err = s.Read(b)
	assert.Equal(t, io.EOF, err)
	_, err = s.Write(b)
	assert.Equal(t, net.ErrClosed, err)
}

func TestASpoolThatIsNeverEmptyDeletesItsOldFiles(t *testing.T) {
	s := NewSpool(t.TempDir(), func(int64) bool { return true })
	defer s.Close()
	s.fileBytes = 4
	for i := range byte(40) {
		_, err := s.Write([]byte{i})
		require.NoError(t, err)
		if i >= 6 {
			var b [1]byte
			_, err = s.Read(b[:])
			require.NoError(t, err)
			require.Equal(t, i-6, b[0])
		}
	}
	assert.EqualValues(t, 6, s.Len())
	assert.Len(t, s.files, 2)
}

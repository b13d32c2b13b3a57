package netio

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// socketPair returns a socket that does not block, which the caller must close, and its other end.
func socketPair(t *testing.T) (fd int, other *os.File) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	other = os.NewFile(uintptr(fds[1]), "client")
	t.Cleanup(func() { other.Close() })
	require.NoError(t, other.SetDeadline(time.Now().Add(patience)))
	return fds[0], other
}

func TestALongReplyContinuesWhereAFullSocketHasStoppedIt(t *testing.T) {
	fd, client := socketPair(t)
	defer closeFD(fd)
	require.NoError(t, syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_SNDBUF, 16<<10))
	o := output{client: startNode(t, "tcp").node.Connect("", "")}
	value := strings.Repeat("1234567", 50_000)
	o.get().Blob([]byte(value))
	require.False(t, o.tryParts(uintptr(fd)))
	var got strings.Builder
	for !o.tryParts(uintptr(fd)) {
		_, err := io.CopyN(&got, client, int64(o.sent-got.Len()))
		require.NoError(t, err)
	}
	require.NoError(t, syscall.Shutdown(fd, syscall.SHUT_WR))
	_, err := io.Copy(&got, client)
	require.NoError(t, err)
	assert.True(t, got.String() == bulk(value))
}

package netio

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/datadir"
)

func TestAServerDoesNotStartWithoutTheUsersOfItsBackup(t *testing.T) {
	dir, users := t.TempDir(), "dump.rdb"+datadir.UsersSuffix
	require.NoError(t, os.WriteFile(filepath.Join(dir, users), []byte("damage"), 0o600))
	n := startNode(t, "tcp", "--dir", dir).node
	s := NewServer(n, Listeners{}, slog.New(slog.DiscardHandler))
	defer s.Shutdown(0)
	assert.ErrorContains(t, s.Recover(Recovery{Config: n.Config(), Users: n.Users()}), users)
}

package vfs

import (
	"io/fs"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAPrivateFileIsPrivateBeforeItsFirstByte(t *testing.T) {
	top := t.TempDir()
	defer syscall.Umask(syscall.Umask(0))
	for _, umask := range []int{0, 0o022, 0o277} {
		syscall.Umask(umask)
		r, err := Replace(Private(OS(top)), "users")
		require.NoError(t, err)
		info, err := os.Stat(top + "/users.1.tmp")
		require.NoError(t, err)
		assert.EqualValues(t, 0o600, info.Mode(), "umask %o", umask)
		require.NoError(t, r.Abort())
	}
}

func TestAPrivateFileKeepsTheAccessThatAPersonHasChosen(t *testing.T) {
	top, me, us := t.TempDir(), os.Geteuid(), os.Getegid()
	for _, tt := range []struct {
		owner, group int
		mode, want   fs.FileMode
	}{
		{me, us, 0o644, 0o600},
		{me, us, 0o666, 0o600},
		{me, us, 0o640, 0o640},
		{me, 4321, 0o664, 0o660},
		{4321, us, 0o644, 0o600},
	} {
		if me != 0 && (tt.owner != me || tt.group != us) {
			continue // only root can give files away
		}
		require.NoError(t, os.WriteFile(top+"/conf", nil, 0o600))
		require.NoError(t, os.Chown(top+"/conf", tt.owner, tt.group))
		require.NoError(t, os.Chmod(top+"/conf", tt.mode))
		require.NoError(t, WriteFile(Private(OS(top)), "conf", []byte("secret")))
		info, err := os.Stat(top + "/conf")
		require.NoError(t, err)
		stat := info.Sys().(*syscall.Stat_t)
		assert.Equal(t, tt.want, info.Mode(), "%+v", tt)
		assert.Equal(t, []int{tt.owner, tt.group}, []int{int(stat.Uid), int(stat.Gid)})
	}
}

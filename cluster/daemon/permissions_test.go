//go:build linux

package daemon

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

// modesIn returns the modes of all files and directories below top.
func modesIn(t *testing.T, top string) map[string]fs.FileMode {
	modes := map[string]fs.FileMode{}
	require.NoError(t, filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		if name, below := strings.CutPrefix(path, top+"/"); err == nil && below {
			modes[name] = info.Mode()
		}
		return err
	}))
	return modes
}

func TestOtherUsersLoseAccessToTheServersFiles(t *testing.T) {
	for _, mode := range []string{"--appendonly no", "--appendonly yes", "--replicated --shutdown-delay 0"} {
		d := newDirectory(t)
		flags := append(strings.Fields(mode), "--dir", d.path, "--port", strconv.Itoa(porttest.Free(t, 1)[0]))
		startFolder(t, flags...)()
		created := modesIn(t, d.path)
		require.Contains(t, created, "dump.rdb")
		for name, was := range created {
			assert.Zero(t, was&0o007, "%s: new file %s", mode, name)
			wide := fs.FileMode(0o664)
			if was.IsDir() {
				wide = fs.ModeSetgid | 0o775 // as with the fsGroup of Kubernetes
			}
			require.NoError(t, os.Chmod(filepath.Join(d.path, name), wide))
		}
		d.write("notes.txt", "the operator's")
		before := modesIn(t, d.path)

		_, out := runOnce(t, append(flags, "--check")...)
		assert.Contains(t, out, "other users lose access", mode)
		require.Equal(t, before, modesIn(t, d.path), mode)

		startFolder(t, flags...)()
		after := modesIn(t, d.path)
		assert.Equal(t, before["notes.txt"], after["notes.txt"], mode)
		delete(after, "notes.txt")
		for name, now := range after {
			assert.Zero(t, now&0o007, "%s: %s", mode, name)
			if now.IsDir() && before[name] != 0 {
				assert.Equal(t, fs.ModeDir|fs.ModeSetgid|0o770, now, "%s: %s", mode, name)
			}
		}
		_, out = runOnce(t, append(flags, "--check")...)
		assert.NotContains(t, out, "other users lose access", mode)
	}
}

func TestARefusedStartupChangesNoPermissions(t *testing.T) {
	d := newDirectory(t)
	d.write("dump.rdb", "REDIS0010 damaged")
	d.write("from-backup", "")
	before := modesIn(t, d.path)
	status, out := runOnce(t, "--dir", d.path, "--port", "0")
	require.Equal(t, exitFailed, status, out)
	assert.Subset(t, modesIn(t, d.path), before)
}

func TestTheOperatorsFilesKeepTheirPermissions(t *testing.T) {
	d := newDirectory(t)
	require.NoError(t, os.Mkdir(filepath.Join(d.path, "snap"), 0o755))
	for _, name := range []string{"snap/1", "users", "lock", "dump.rdb.md"} {
		d.write(name, "")
	}
	before := modesIn(t, d.path)
	startFolder(t, "--dir", d.path, "--port", strconv.Itoa(porttest.Free(t, 1)[0]))()
	assert.Subset(t, modesIn(t, d.path), before)
}

func TestAPasswordForRedisPreventsAnOpenStartup(t *testing.T) {
	d := newDirectory(t)
	d.write("users.acl", "user app on >p +@all\n")
	d.write("closed.acl", "user default off\n")
	start := func(flags ...string) (status int, output string) {
		var out bytes.Buffer
		flags = append(flags, "--dir", d.path, "--port", "0", "--protected-mode", "no")
		return run(flags, []string{"REDIS_PASSWORD=s3cret"}, &out, &out), out.String()
	}
	for _, flags := range [][]string{{"--check"}, {"--check", "--aclfile", "users.acl"}} {
		status, out := start(flags...)
		require.Equal(t, exitUsage, status, out)
		assert.Contains(t, out, "Duva does not read REDIS_PASSWORD")
	}
	status, out := start()
	assert.Equal(t, exitFailed, status, out)
	status, out = start("--check", "--aclfile", "closed.acl")
	assert.Zero(t, status, out)
}

//go:build processes

package processes

import (
	"fmt"
	"hash/crc32"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/level"
	"duva/resp/proctest"
)

// The superblock does not state the level at first, so the first start finds it in the entry.
func TestALogOfANewerReleaseIsRefused(t *testing.T) {
	t.Parallel()
	s := startStandalone(t, "--appendonly", "yes")
	s.kill(0)
	dir := s.home(0)
	appendEntry(t, dir, []string{"level", strconv.Itoa(level.Newest + 1)}, []string{"nosuchcommand"})
	refuses := func(args ...string) {
		t.Helper()
		p := proctest.Start(t, exec.Command(s.bin, args...))
		assert.Error(t, p.Wait(), "%q", args)
		assert.Contains(t, p.Output(), dir+" cannot be")
		assert.Contains(t, p.Output(), fmt.Sprint("a newer release of Duva has written data of level ", level.Newest+1))
		assert.NotRegexp(t, "damaged|Ready to accept", p.Output())
	}
	host, port, _ := net.SplitHostPort(s.addresses[0])
	start := []string{"--bind", host, "--port", port, "--dir", dir, "--appendonly", "yes"}
	refuses("--recover", s.recovered(), "--from", dir)
	refuses(start...)

	before := checksumsIn(t, dir)
	refuses(start...)
	for _, flag := range []string{"--check", "--replicated", "--cluster"} {
		refuses(append(start, flag)...)
	}
	refuses("--recover", s.recovered(), "--from", dir)
	assert.NoFileExists(t, s.recovered())
	assert.Equal(t, before, checksumsIn(t, dir))
}

// checksumsIn returns the checksum of each file below a directory.
func checksumsIn(t *testing.T, dir string) map[string]uint32 {
	sums := map[string]uint32{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, file fs.DirEntry, err error) error {
		if err != nil || file.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		sums[path] = crc32.ChecksumIEEE(content)
		return err
	}))
	return sums
}

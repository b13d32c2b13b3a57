package releasetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Last is the commit of the last release.
const Last = "09ee1c69"

// Program returns the path of the server binary for a commit. The first call on a machine builds it from the
// repository's history.
func Program(t testing.TB, commit string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	dir := filepath.Join(cache, "duva-releases", commit+"-"+runtime.GOOS+"-"+runtime.GOARCH)
	program := filepath.Join(dir, "duva")
	if _, err := os.Stat(program); err == nil {
		return program
	}
	require.NoError(t, os.MkdirAll(dir, 0o755))
	sources, err := os.MkdirTemp(dir, "sources")
	require.NoError(t, err)
	defer os.RemoveAll(sources)
	run := func(args ...string) string {
		out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
		require.NoError(t, err,
			"%v: %s\nThe test needs the commit %s: after a shallow clone, run git fetch --unshallow.",
			args, out, commit)
		return strings.TrimSpace(string(out))
	}
	archive := filepath.Join(sources, "sources.tar")
	run("git", "-C", run("git", "rev-parse", "--show-toplevel"), "archive", "-o", archive, commit)
	run("tar", "-C", sources, "-xf", archive)
	// The binary is cached for later runs, so it must not get the race detector from this run's GOFLAGS.
	run("go", "build", "-C", sources, "-trimpath", "-race=false", "-buildvcs=false", "-o", "duva")
	// Several packages' tests may build it concurrently, and none of them may see a partial file.
	require.NoError(t, os.Rename(filepath.Join(sources, "duva"), program))
	return program
}

package release

import (
	"archive/zip"
	"bytes"
	"hash/crc32"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
)

func TestFilesOfTheReleaseAreRecoveredWhole(t *testing.T) {
	simtest.Long(t)
	for _, r := range releases {
		t.Run(r.version, func(t *testing.T) {
			t.Parallel()
			r.inModes(t, storedModes, func(t *testing.T, m mode) {
				stored{r, m}.recoverWhole(t)
			})
		})
	}
}

func (f stored) recoverWhole(t *testing.T) {
	dir, out := unpack(t, f.path()), filepath.Join(t.TempDir(), "all.rdb")
	args := []string{out, "--from", "1", "--from", "2"}
	if f.servers == 1 {
		args = []string{out, "--from", "1", "--aclfile", "users.acl"}
	}
	before := checksums(t, dir)
	report := recoverIn(t, dir, 0, args...)
	assert.Equal(t, before, checksums(t, dir))
	assert.Equal(t, f.hasUnsent(), strings.Contains(report, "to their origins: 2."), report)

	s := newServers(t, t.TempDir(), 1)[0]
	s.restart("--restore-from", out)
	want, err := os.ReadFile(filepath.Join(dir, contentsFile))
	require.NoError(t, err)
	assert.Equal(t, strings.Split(string(want), "\n"), f.contents(s, f.release, rounds))
	if f.hasSettings() {
		assert.Contains(t, s.says("CONFIG GET maxmemory-policy"), "volatile-lfu")
	}
}

func TestRecoverSavesTheRestOfDamagedFiles(t *testing.T) {
	simtest.Slow(t)
	halve := func(content []byte) []byte { return content[:len(content)/2] }
	for _, tt := range []struct {
		archive, file, from, want string
		change                    func([]byte) []byte // nil: the file is deleted
		whole                     bool
	}{
		{"split", "1/snap/2/234-2.rdb", "1 2", "234-2.rdb", halve, true},
		{"split", "1/snap/2/234-2.rdb", "1", "slots 0-5460 are missing", nil, false},
		{"split", "1/super", "1", "superblock", nil, true},
		{"split", "1/users", "1", "the file users", halve, true},
		{"split", "1/log", "1", "segments", nil, false},
		{"log", "1/snap/257/225-1.rdb", "1", "damaged snapshot", func(b []byte) []byte { return b[:999] }, false},
		{"log", "1/log/1.seg", "1", "damaged file", bytes.ToUpper, false},
		{"dump", "1/dump.rdb", "1", "dump.rdb", halve, false},
	} {
		t.Run(tt.archive+"/"+tt.file, func(t *testing.T) {
			dir := unpack(t, filepath.Join(top, "testdata/release/0.3.0", tt.archive+".zip"))
			args, file := strings.Fields("all.rdb --from "+tt.from), filepath.Join(dir, tt.file)
			_, intact, _ := strings.Cut(recoverIn(t, dir, 0, args...), "Saved")
			content, _ := os.ReadFile(file)
			require.NoError(t, os.RemoveAll(file))
			if tt.change != nil {
				require.NoError(t, os.WriteFile(file, tt.change(content), 0o600))
			}
			report := recoverIn(t, dir, 4, args...)
			assert.Contains(t, report, tt.want)
			assert.Equal(t, tt.whole, strings.Contains(report, intact), report)
			s := newServers(t, t.TempDir(), 1)[0]
			s.restart("--restore-from", filepath.Join(dir, "all.rdb"))
			assert.NotEqual(t, ":0", s.says("DBSIZE"))
		})
	}
}

func TestRecoverNamesTheDumpBesideADamagedSnapshot(t *testing.T) {
	simtest.Slow(t)
	dir := unpack(t, filepath.Join(top, "testdata/release/0.3.0/log.zip"))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "1/dump.rdb"), []byte("REDIS"), 0o600))
	assert.NotContains(t, recoverIn(t, dir, 0, "all.rdb", "--from", "1"), "dump.rdb")

	require.NoError(t, os.Truncate(filepath.Join(dir, "1/snap/257/225-1.rdb"), 999))
	report := recoverIn(t, dir, 4, "all.rdb", "--from", "1")
	assert.Regexp(t, `only the first \d+ keys of .*225-1.rdb .*can be read: .*offset [1-9]`, report)
	assert.Contains(t, report, "also contains dump.rdb")
}

func TestRecoverRefusesMistakesAndWritesNothing(t *testing.T) {
	simtest.Slow(t)
	dir := unpack(t, filepath.Join(top, "testdata/release/0.3.0/split.zip"))
	other := unpack(t, filepath.Join(top, "testdata/release/0.3.0/replicated.zip"))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mine.rdb"), []byte("REDIS"), 0o600))
	running := newServers(t, t.TempDir(), 1)[0]
	running.restart("--appendonly", "yes")
	before := checksums(t, dir)
	for args, want := range map[string]string{
		"all.rdb --from 1 " + other + "/2":              "different clusters",
		"all.rdb --from " + running.dir:                 "stop it first",
		"all.rdb --from 1 4":                            "no such file",
		"all.rdb --from 1/snap":                         "point --from at",
		"1/snap/all.rdb --from 1":                       "must not be modified",
		"mine.rdb --from 1":                             "mine.rdb already exists",
		"all.rdb --from 1 --until 2001-01-01T00:00:00Z": "earliest later time that can be recovered is 202",
	} {
		assert.Contains(t, recoverIn(t, dir, 1, strings.Fields(args)...), want)
	}
	assert.Equal(t, before, checksums(t, dir))
}

// recoverIn runs --recover in a directory, checks its exit status, and returns its output.
func recoverIn(t *testing.T, dir string, status int, args ...string) string {
	t.Helper()
	cmd := exec.Command(porttest.Program(t), append([]string{"--recover"}, args...)...)
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput()
	require.Equal(t, status, cmd.ProcessState.ExitCode(), "%v: %s", args, out)
	return string(out)
}

// unpack returns a new directory with the files of an archive.
func unpack(t *testing.T, path string) string {
	archive, err := zip.OpenReader(path)
	require.NoError(t, err)
	defer archive.Close()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	return dir
}

func checksums(t *testing.T, dir string) map[string]uint32 {
	sums := map[string]uint32{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		content, _ := os.ReadFile(path) // a directory has none
		sums[path] = crc32.ChecksumIEEE(content)
		return err
	}))
	return sums
}

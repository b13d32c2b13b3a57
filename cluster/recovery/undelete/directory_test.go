//go:build unix

package undelete

import (
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist"
	"duva/persist/vfs"
)

const lastSegment = "log/last.seg"

// server has a real log in its working directory, and one more segment that a test writes to.
type server struct {
	*Disk
	t       *testing.T
	dir     string
	segment vfs.File
	unlock  func() error
}

// live opens and closes the log in a directory. A new one gets the given node id.
func live(t *testing.T, dir string, node byte) {
	require.NoError(t, os.MkdirAll(dir, 0o700))
	options := persist.Options{SegmentBytes: 1}
	options.New = persist.Identity{Node: [20]byte{node}, Shards: 1}
	log, _, err := persist.Open(vfs.OS(dir), options)
	require.NoError(t, err)
	require.NoError(t, log.Close("stopped"))
}

func serve(t *testing.T) *server {
	s := &server{t: t, dir: filepath.Join(t.TempDir(), "dir")}
	live(t, s.dir, 1)
	t.Chdir(s.dir)
	s.Disk = New(vfs.OS, s.dir, slog.New(slog.DiscardHandler))
	var err error
	s.unlock, err = s.Lock(lockName)
	require.NoError(t, err)
	s.segment, err = s.Open(lastSegment, vfs.Create)
	require.NoError(t, err)
	t.Cleanup(func() {
		assert.NoError(t, s.segment.Close())
		assert.NoError(t, s.unlock())
	})
	return s
}

func (s *server) write(text string) {
	_, err := s.segment.WriteAt([]byte(text), 0)
	require.NoError(s.t, err)
}

// copied returns a new copy of the directory.
func (s *server) copied() string {
	dir := filepath.Join(s.t.TempDir(), "copy")
	require.NoError(s.t, os.CopyFS(dir, os.DirFS(s.dir)))
	return dir
}

// swap replaces a name with that of another directory, between two looks of the Disk.
func (s *server) swap(name, from string) {
	s.restoring.Lock()
	defer s.restoring.Unlock()
	require.NoError(s.t, os.RemoveAll(filepath.Join(s.dir, name)))
	require.NoError(s.t, os.Rename(filepath.Join(from, name), filepath.Join(s.dir, name)))
}

func filesIn(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		files[name] = contentOf(vfs.OS(dir), name)
		return err
	}))
	return files
}

func TestAMovedDirectoryGetsAllWrites(t *testing.T) {
	s := serve(t)
	for _, moved := range []string{s.dir + "2", s.dir + "3"} {
		require.NoError(t, os.Rename(s.dir, moved))
		s.restore()
		require.NoDirExists(t, s.dir)
		live(t, s.dir, 2)
		others := filesIn(t, s.dir)
		s.write(moved)
		require.NoError(t, vfs.WriteFile(s, "functions", []byte(moved)))
		assert.Equal(t, moved, filesIn(t, moved)[lastSegment])
		assert.Equal(t, moved, filesIn(t, moved)["functions"])
		assert.Equal(t, others, filesIn(t, s.dir))

		s.dir = moved
		s.swap(".", s.copied()) // the next round moves a repaired directory
		s.restore()
	}
}

func TestAMovedAndDeletedDirectoryReturnsToItsFirstPath(t *testing.T) {
	s := serve(t)
	require.NoError(t, os.Rename(s.dir, s.dir+".old"))
	s.restore()
	s.restoring.Lock()
	assert.NoError(t, os.RemoveAll(s.dir+".old"))
	s.restoring.Unlock()
	s.write("late")
	require.NoError(t, s.unlock())
	assert.Equal(t, "late", filesIn(t, s.dir)[lastSegment])
}

func TestACopyInThePlaceOfTheFilesGetsAllWrites(t *testing.T) {
	for _, name := range []string{".", "log", lastSegment} {
		t.Run(name, func(t *testing.T) {
			s := serve(t)
			s.swap(name, s.copied())
			s.write("early")
			assert.Equal(t, "early", contentOf(s, lastSegment))
			s.write("later")
			assert.Equal(t, "later", filesIn(t, s.dir)[lastSegment])
			deleted, err := s.Loss()
			assert.True(t, deleted)
			assert.NoError(t, err)
		})
	}
}

func TestACopyBringsNoOutdatedFileBack(t *testing.T) {
	s := serve(t)
	require.NoError(t, vfs.WriteFile(s, "indexes", []byte("dropped")))
	unfinished, err := vfs.Replace(s, "functions")
	require.NoError(t, err)
	defer unfinished.Abort()
	old := s.copied()
	require.NoError(t, s.Remove("indexes"))
	_, err = unfinished.Write([]byte("the copy lacks this"))
	require.NoError(t, err)
	s.swap(".", old)
	s.restore()
	assert.Error(t, unfinished.Commit())
	assert.NoFileExists(t, filepath.Join(s.dir, "indexes"))
}

func TestTheFilesOfAnotherServerStayUntouched(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, dir string){
		"has run on a copy": func(t *testing.T, dir string) { live(t, dir, 1) },
		"has its own log": func(t *testing.T, dir string) {
			require.NoError(t, os.RemoveAll(dir))
			live(t, dir, 2)
		},
		"has no superblock": func(t *testing.T, dir string) { require.NoError(t, vfs.OS(dir).Remove("super")) },
		"is running": func(t *testing.T, dir string) {
			unlock, err := vfs.OS(dir).Lock(".")
			require.NoError(t, err)
			t.Cleanup(func() { assert.NoError(t, unlock()) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := serve(t)
			require.NoError(t, vfs.WriteFile(s, "indexes", nil))
			other := s.copied()
			change(t, other)
			before := filesIn(t, other)
			s.swap(".", other)
			s.write("late")
			assert.NoError(t, s.Remove("indexes"))
			require.Error(t, vfs.WriteFile(s, "dump.rdb", nil))
			_, err := s.Open("log/next.seg", vfs.Create)
			assert.ErrorIs(t, err, vfs.ErrNoSpace)
			_, err = s.Loss()
			assert.Error(t, err)
			assert.Equal(t, before, filesIn(t, s.dir))

			require.NoError(t, os.Rename(s.dir, other))
			s.restore()
			assert.Equal(t, "late", filesIn(t, s.dir)[lastSegment])
		})
	}
}

func TestARestoredDirectoryIsLocked(t *testing.T) {
	s := serve(t)
	for range 2 {
		wipe(t, s.Disk)
		s.restore()
		_, err := vfs.OS(s.dir).Lock(".")
		assert.ErrorIs(t, err, vfs.ErrLocked)
	}
}

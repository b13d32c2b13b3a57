package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The log writes and syncs for every acknowledged command.
func TestWriteAndSyncAllocateNothing(t *testing.T) {
	f := create(t, OS(t.TempDir()), "a")
	defer f.Close()
	require.NoError(t, f.Allocate(1<<20))
	require.NoError(t, f.Sync())
	p := make([]byte, pageBytes)
	assert.Zero(t, testing.AllocsPerRun(20, func() { // the runtime may allocate something for a thread meanwhile
		_, err := f.WriteAt(p, 0)
		if err == nil {
			err = f.Sync()
		}
		require.NoError(t, err)
	}))
}

// No later read can show whether a sync happened. So the test compares the system calls with the syncs of the simulated
// disk, in all tests of conform.
func TestBothDisksMakeTheSameSyncs(t *testing.T) {
	var asked [2][]string // the syncs of the system's disk, and those of the simulated one
	conform(t, func(t *testing.T) Disk {
		asked[0] = append(asked[0], t.Name())
		return recorded(t.TempDir(), &asked[0])
	})
	conform(t, func(t *testing.T) Disk {
		asked[1] = append(asked[1], strings.TrimSuffix(t.Name(), "#01"))
		s := NewSim(nil, Faults{}, Mildest)
		s.Watch = func(_ int, op, name string) {
			switch op {
			case "sync":
				asked[1] = append(asked[1], "fdatasync "+name)
			case "syncdir":
				asked[1] = append(asked[1], "fsync "+name)
			case "mkdir": // the directory above has the name of the new one
				var above []string
				for at := name; at != "."; at = path.Dir(at) {
					above = append(above, "fsync "+path.Dir(at))
				}
				slices.Reverse(above)
				asked[1] = append(asked[1], above...)
			}
		}
		return s
	})
	assert.Equal(t, asked[1], asked[0])
	assert.Contains(t, asked[0], "fdatasync dump.rdb.1.tmp")
	assert.Contains(t, asked[0], "fsync a/b")
}

// recorded returns the system's disk, and records its syncs.
func recorded(top string, asked *[]string) Disk {
	d := OS(top).(osDisk)
	note := func(call string, do func(*os.File) error) func(*os.File) error {
		return func(f *os.File) error {
			name, err := filepath.Rel(top, f.Name())
			if err = errors.Join(err, do(f)); err == nil {
				*asked = append(*asked, call+" "+filepath.ToSlash(name))
			}
			return err
		}
	}
	d.syncs = syncs{file: note("fdatasync", d.syncs.file), dir: note("fsync", d.syncs.dir)}
	return d
}

func TestALockEndsWithItsHandle(t *testing.T) {
	top := t.TempDir()
	unlock, err := OS(top).Lock("lock")
	require.NoError(t, err)
	_, err = OS(top).Lock("lock")
	assert.EqualError(t, err, "lock "+top+"/lock: in use by another process")
	require.NoError(t, unlock())
}

// A program that keeps its lock until it ends may drop unlock.
func TestALockHoldsWithoutAReferenceToUnlock(t *testing.T) {
	if top := os.Getenv("VFS_TEST_LOCK"); top != "" { // this is the other process
		_, err := OS(top).Lock("lock")
		_, dirErr := OS(top).Lock(".")
		fmt.Println(errors.Is(err, ErrLocked), errors.Is(dirErr, ErrLocked))
		os.Exit(0)
	}
	top := t.TempDir()
	other := func() string {
		cmd := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), "VFS_TEST_LOCK="+top)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	assert.Equal(t, "false false\n", other())
	for _, name := range []string{"lock", "."} {
		_, err := OS(top).Lock(name)
		require.NoError(t, err)
	}
	collectFiles(t, top)
	assert.Equal(t, "true true\n", other())
}

// collectFiles returns after the garbage collector has closed all files to which nothing refers.
func collectFiles(t *testing.T, top string) {
	t.Helper()
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	fd := w.Fd()
	w = nil
	link := fmt.Sprintf("/proc/self/fd/%d", fd)
	for range 1000 {
		runtime.GC()
		if _, err := os.Readlink(link); err != nil {
			return
		}
	}
	t.Fatal("the garbage collector has closed no file in 1000 runs")
}

func TestANewFileHasThePermissionsOfTheOldOne(t *testing.T) {
	top := t.TempDir()
	for _, perm := range []fs.FileMode{0o600, 0o640, 0o666, 0o444} {
		require.NoError(t, os.WriteFile(top+"/old", nil, 0o600))
		require.NoError(t, os.Chmod(top+"/old", perm))
		f, err := Operators(top).OpenNew("new", "old")
		require.NoError(t, err)
		_, err = f.WriteAt([]byte("x"), 0)
		require.NoError(t, err)
		info, err := os.Stat(top + "/new")
		require.NoError(t, err)
		assert.Equal(t, perm, info.Mode())
		require.NoError(t, f.Close())
		require.NoError(t, os.Remove(top+"/new"))
		require.NoError(t, os.Remove(top+"/old"))
	}
}

// Other users may write to the directory. If they create a link with the name of a temporary file, the server must not
// write to its target.
func TestLinksAreNeitherFollowedNorDeleted(t *testing.T) {
	top := t.TempDir()
	require.NoError(t, os.WriteFile(top+"/victim", []byte("precious"), 0o644))
	require.NoError(t, os.Symlink(top+"/victim", top+"/link"))
	require.NoError(t, os.Symlink(top+"/nothing", top+"/dangling"))
	for _, name := range []string{"link", "dangling"} {
		_, err := OS(top).OpenNew(name, "victim")
		assert.ErrorIs(t, err, fs.ErrExist)
		assert.ErrorIs(t, OS(top).RemoveAbandoned(name), fs.ErrInvalid)
	}
	assert.Equal(t, "precious", read(t, OS(top), "victim"))
	assert.NoFileExists(t, top+"/nothing")
}

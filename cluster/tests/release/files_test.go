package release

import (
	"archive/zip"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/level"
	"duva/cluster/tests/porttest"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

var record = flag.Bool("release.record", false, "add the names and files of the unpublished release to testdata")

var storedModes = []mode{withDump, withLog, sharded, replicated, afterSplit, compressed, withHome, compressedDump}

var rounds = []string{"first", "second"}

const contentsFile = "contents.txt" // the contents as the release has shown them

func TestFilesOfTheReleaseOpenWhole(t *testing.T) {
	simtest.Slow(t)
	for _, r := range releases {
		t.Run(r.version, func(t *testing.T) {
			t.Parallel()
			r.inModes(t, storedModes, func(t *testing.T, m mode) {
				files := stored{r, m}
				if r.isRecorded() {
					files.write(t)
				}
				files.open(t)
			})
		})
	}
}

// isRecorded reports whether this run writes the files of the release. Those of a published release never change.
func (r release) isRecorded() bool { return *record && r.commit == "" }

// stored is an archive with the directories that the servers of a release have left.
type stored struct {
	release release
	mode
}

func (f stored) path() string {
	return filepath.Join(top, "testdata/release", f.release.version, f.name+".zip")
}

// hasUnsent reports whether the files have writes that wait for an origin.
func (f stored) hasUnsent() bool { return f.release.level >= 4 && f.hasLog() }

// hasSettings reports whether the files have a setting that the nodes share.
func (f stored) hasSettings() bool { return f.release.level >= 5 && f.name == replicated.name }

// newOrigin prepares the origin of the unsent writes, and returns the settings that name it.
func (f stored) newOrigin(t *testing.T) (origin *server, settings []string) {
	if !f.hasUnsent() {
		return nil, nil
	}
	origin = newServers(t, t.TempDir(), 1)[0]
	return origin, []string{"--origin", "unsent:*", "redis://" + origin.address(), "write", "behind"}
}

// unpack returns a directory with the files, and the lines of their contents.
func (f stored) unpack(t *testing.T) (dir string, contents []string) {
	dir = t.TempDir()
	archive, err := zip.OpenReader(f.path())
	require.NoError(t, err)
	defer archive.Close()
	require.NoError(t, os.CopyFS(dir, archive))
	want, err := os.ReadFile(filepath.Join(dir, contentsFile))
	require.NoError(t, err)
	return dir, strings.Split(string(want), "\n")
}

// open starts this version twice: the second start reads what the first has made of the files.
func (f stored) open(t *testing.T) {
	dir, want := f.unpack(t)
	all := newServers(t, dir, f.servers)
	origin, settings := f.newOrigin(t)
	if f.servers > 1 {
		warns := strings.Contains(all[0].check(f.flags(all)...), "warning: the cluster is at feature level")
		require.Equal(t, f.release.level < level.Floor, warns)
	}
	check := func() {
		f.start(all, porttest.Program(t), settings...)
		for _, s := range all {
			require.Equal(t, want, f.contents(s, f.release, rounds))
			if f.servers > 1 {
				require.Contains(t, s.says("INFO cluster"), "cluster_level:"+strconv.Itoa(max(f.release.level, level.Floor)))
			}
			if f.hasSettings() {
				require.Contains(t, s.says("CONFIG GET maxmemory-policy"), "volatile-lfu")
			}
		}
	}
	check()
	f.stop(all)
	if f.hasLog() {
		stated, err := persist.Level(vfs.OS(all[len(all)-1].dir))
		require.NoError(t, err)
		require.GreaterOrEqual(t, stated, level.Floor, "an older release must refuse the log now")
	}
	if f.hasUnsent() {
		origin.restart()
	}
	check()
	if f.hasUnsent() {
		for _, round := range rounds {
			origin.awaitText([]string{"GET", "unsent:" + round}, round)
		}
	}
	f.stop(all)
}

// check returns the output of --check for the server's directory.
func (s *server) check(settings ...string) string {
	own := []string{"--check", "--bind", "127.0.0.1", "--port", strconv.Itoa(s.port), "--dir", s.dir}
	out, _ := exec.Command(porttest.Program(s.t), append(own, settings...)...).CombinedOutput()
	return string(out)
}

// stop ends the servers. The first one crashes if it has a log.
func (f stored) stop(all []*server) {
	if f.hasLog() {
		all[0].stop(syscall.SIGKILL)
	}
	for _, s := range all {
		s.stop(syscall.SIGTERM)
	}
}

// write lets the release write its files, and packs them. The logs have snapshots, and entries after them.
func (f stored) write(t *testing.T) {
	dir := t.TempDir()
	all := newServers(t, dir, f.servers)
	s := all[0]
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, "users.acl"), nil, 0o600))
	_, settings := f.newOrigin(t)
	if f.servers > 1 {
		settings = append(settings, "--maxdisk", "32mb") // for early snapshots and small files
	}
	if f.name == compressedDump.name {
		settings = append(settings, "--maxmemory", "64mb", "--maxmemory-policy", "allkeys-lhd") // for blocks with hints
	}
	f.start(all, porttest.Program(t), settings...)
	f.fillFirst(f.release, all)
	if f.splits {
		split(all, 3) // unsent writes would hold it up
	}
	f.leaveUnsent(s, rounds[0])
	f.snapshot(s)
	s.fill(f.release, rounds[1], f.databases...)
	f.leaveUnsent(s, rounds[1])
	if f.hasSettings() {
		s.says("CONFIG SET maxmemory-policy volatile-lfu")
	}
	if f.servers == 1 {
		s.says("ACL SAVE")
	}
	contents := strings.Join(f.contents(s, f.release, rounds), "\n")
	f.stop(all)
	f.pack(t, dir, contents)
}

func (f stored) pack(t *testing.T, dir, contents string) {
	require.NoError(t, os.WriteFile(filepath.Join(dir, contentsFile), []byte(contents), 0o600))
	require.NoError(t, os.MkdirAll(filepath.Dir(f.path()), 0o755))
	file, err := os.Create(f.path())
	require.NoError(t, err)
	archive := zip.NewWriter(file)
	require.NoError(t, archive.AddFS(os.DirFS(dir)))
	require.NoError(t, archive.Close())
	require.NoError(t, file.Close())
}

func (f stored) leaveUnsent(s *server, round string) {
	if f.hasUnsent() {
		s.says("SET unsent:" + round + " " + round)
	}
}

// snapshot makes a server with a log take a snapshot. In a cluster, it fills the shard with the first unsent write.
func (f stored) snapshot(s *server) {
	switch {
	case f.servers == 1 && f.hasLog():
		s.rewriteLog()
	case f.servers > 1:
		list := func() string {
			names, err := filepath.Glob(filepath.Join(s.dir, datadir.Snap, "*", "*.rdb"))
			require.NoError(s.t, err)
			return strings.Join(names, " ")
		}
		filler, before := "{unsent:"+rounds[0]+"}", list()
		for mebibytes := 0; list() == before; mebibytes++ {
			require.Less(s.t, mebibytes, 512, "a long log causes no snapshot")
			s.says("SET " + filler + " " + strings.Repeat("\x00", 1<<20))
		}
		s.says("DEL " + filler)
	}
}

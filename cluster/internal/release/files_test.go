package release

import (
	"archive/zip"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/netio/porttest"
)

var filesProgram = flag.String("release.files", "", "write testdata/release with this program")

// stored is a way in which servers keep their data.
type stored struct {
	name      string
	servers   int
	settings  []string
	databases []string
	end       syscall.Signal // of the first server; the others get SIGTERM
}

var rounds = []string{"first", "second"}

const contentsFile = "contents.txt" // the contents as the release has shown them

// TestFilesOfTheReleaseOpenWhole starts the program twice: the second start reads what the first has made of the files.
func TestFilesOfTheReleaseOpenWhole(t *testing.T) {
	simtest.Slow(t)
	for _, way := range []stored{
		{"dump", 1, []string{"--aclfile", "users.acl"}, []string{"0", "15"}, syscall.SIGTERM},
		{"log", 1, []string{"--aclfile", "users.acl", "--appendonly", "yes", "--save", ""}, []string{"0", "15"}, syscall.SIGKILL},
		{"cluster", 3, nil, []string{"0"}, syscall.SIGKILL},
	} {
		t.Run(way.name, func(t *testing.T) {
			t.Parallel()
			name, dir := top+"/testdata/release/"+way.name+".zip", t.TempDir()
			if *filesProgram != "" {
				way.write(t, name)
			}
			archive, err := zip.OpenReader(name)
			require.NoError(t, err)
			defer archive.Close()
			require.NoError(t, os.CopyFS(dir, archive))
			want, err := os.ReadFile(filepath.Join(dir, contentsFile))
			require.NoError(t, err)
			all := newServers(t, dir, way.servers)
			for range 2 {
				way.start(all, porttest.Program(t))
				for _, s := range all {
					require.Equal(t, strings.Split(string(want), "\n"), s.contents(rounds, way.databases...))
				}
				way.stop(all)
			}
		})
	}
}

func (way *stored) start(all []*server, program string) {
	for _, s := range all {
		if way.servers > 1 {
			s.start(program, joined(all)...)
		} else {
			s.start(program, way.settings...)
		}
	}
	awaitReady(all...)
}

func (way *stored) stop(all []*server) {
	all[0].stop(way.end)
	for _, s := range all[1:] {
		s.stop(syscall.SIGTERM)
	}
}

// write lets the program of -release.files write its files, and packs them. The logs have snapshots, and entries after them.
func (way *stored) write(t *testing.T, name string) {
	dir := t.TempDir()
	all := newServers(t, dir, way.servers)
	s := all[0]
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, "users.acl"), nil, 0o600))
	way.start(all, *filesProgram)
	c := s.client()
	defer c.close()
	s.fill(rounds[0], way.databases...)
	switch way.name {
	case "log":
		s.must(c, "BGREWRITEAOF")
		s.awaitText([]string{"INFO", "persistence"}, "aof_rewrites:2")
	case "cluster":
		for range 17 { // a shard takes a snapshot after 16 MiB
			s.must(c, "SET", "filler", strings.Repeat("\x00", 1<<20))
		}
		s.must(c, "DEL", "filler")
	}
	s.fill(rounds[1], way.databases...)
	if way.servers == 1 {
		s.must(c, "ACL", "SAVE")
	}
	contents := strings.Join(s.contents(rounds, way.databases...), "\n")
	require.NoError(t, os.WriteFile(filepath.Join(dir, contentsFile), []byte(contents), 0o600))
	way.stop(all)

	file, err := os.Create(name)
	require.NoError(t, err)
	archive := zip.NewWriter(file)
	require.NoError(t, archive.AddFS(os.DirFS(dir)))
	require.NoError(t, archive.Close())
	require.NoError(t, file.Close())
}

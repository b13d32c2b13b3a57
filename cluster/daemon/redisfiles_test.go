package daemon

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"

	"duva/cluster/tests/porttest"
)

// contents returns all files of the directory by name.
func (d directory) contents() map[string]string {
	all := map[string]string{}
	require.NoError(d.t, fs.WalkDir(os.DirFS(d.path), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			all[name] = d.read(name)
		}
		return err
	}))
	return all
}

// refuses asserts that both --check and a startup fail with an error that contains want, and change no file.
func (d directory) refuses(want string, args ...string) {
	d.t.Helper()
	before, report := d.contents(), d.check(args...)
	require.Contains(d.t, report, "the check failed")
	assert.Contains(d.t, report, want)
	var out bytes.Buffer
	assert.Equal(d.t, exitFailed, run(append([]string{"--port", "0", "--dir", d.path}, args...), nil, &out, &out))
	assert.Contains(d.t, out.String(), want)
	assert.Equal(d.t, before, d.contents())
}

func (d directory) remove(names ...string) {
	for _, name := range names {
		require.NoError(d.t, os.RemoveAll(filepath.Join(d.path, name)))
	}
}

func setInAOF(value string) string { return "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\n" + value + "\r\n" }

// The files of directory.write look older than the server's own, like a copy that keeps its timestamp.
func TestLaterAppendOnlyFilesStopTheStartupUntilTheOperatorChooses(t *testing.T) {
	simtest.Slow(t)
	for _, appendOnly := range []string{"yes", "no"} {
		d := newDirectory(t)
		d.write("appendonly.aof", setInAOF("1"))
		d.serve("PING", "--appendonly", appendOnly)
		assert.NotContains(t, d.check(), "appendonly.aof")
		for _, later := range []string{setInAOF("1") + setInAOF("2"), setInAOF("3")} {
			d.write("appendonly.aof", later)
			d.refuses("To keep this server's keys, move appendonly.aof away")
		}
		d.remove("super", "log", "snap", "dump.rdb")
		value, _ := d.serve("GET k", "--appendonly", appendOnly)
		assert.Equal(t, "$1\r\n3\r\n", value)
	}
}

func TestALaterRedisDumpBesideALogStopsTheStartup(t *testing.T) {
	d := newDirectory(t)
	d.write("dump.rdb", redisDump(t, 0, "first"))
	p := startProgram(t, "--dir", d.path, "--appendonly", "yes")
	p.ask("SHUTDOWN NOSAVE")
	<-p.ended
	assert.Contains(t, d.check(), "the settings are valid", "the log has the keys of this dump")
	d.write("dump.rdb", "")
	assert.Contains(t, d.check(), "the settings are valid", "an empty file has no keys")

	d.write("dump.rdb", redisDump(t, 0, "later"))
	d.refuses("Redis has written dump.rdb")
	d.remove("dump.rdb")
	keys, _ := d.serve("KEYS *")
	assert.Equal(t, "*1\r\n$5\r\nfirst\r\n", keys)
	d.write("appendonly.aof", setInAOF("1"))
	d.refuses("Redis has written appendonly.aof")
}

func TestFamiliarRedisFilesNeverStopTheStartup(t *testing.T) {
	simtest.Slow(t)
	d := newDirectory(t)
	d.write("appendonly.aof", setInAOF("1"))
	d.write("dump.rdb", redisDump(t, 0, "newer"))
	d.serve("PING")
	assert.Contains(t, d.check(), "the settings are valid", "the first startup preferred the dump")

	_, dump, _ := strings.Cut(d.read("from-redis"), "\n")
	record := filepath.Join(d.path, "from-redis")
	require.NoError(t, os.WriteFile(record, []byte("\n"+dump), 0o600))
	assert.Contains(t, d.check(), "the settings are valid", "so did release 1.1.0")

	sizes := sha256.Sum256(fmt.Appendf(nil, ` "appendonly.aof" %d`, len(setInAOF("1"))))
	require.NoError(t, os.WriteFile(record, fmt.Appendf(nil, "%x\n\n", sizes), 0o600))
	assert.Contains(t, d.check(), "the settings are valid", "release 1.1.0 took the file over")
}

func TestRestoreFromWithoutABackupStopsOnlyAnEmptyServer(t *testing.T) {
	d, location := newDirectory(t), t.TempDir()
	d.refuses("has no backup", "--appendonly", "yes", "--restore-from", location)
	d.serve("SET k v", "--appendonly", "yes")
	assert.Contains(t, d.check("--restore-from", location), "changed in 2.0.0: this server has its own data")
	value, _ := d.serve("GET k", "--restore-from", location)
	assert.Equal(t, "$1\r\nv\r\n", value)
}

func TestCheckOnlyWarnsOfAMissingBackupIfTheNodeCanJoinACluster(t *testing.T) {
	running, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer running.Close()
	d, port := newDirectory(t), strconv.Itoa(porttest.Free(t, 1)[0])
	flags := []string{"--port", port, "--replicated", "--restore-from", t.TempDir(), "--join", running.Addr().String() + "@1"}
	assert.Regexp(t, "(?s)warning: restore-from: .*has no backup.*the settings are valid", d.check(flags...))
	require.NoError(t, running.Close())
	status, out := runOnce(t, append(flags, "--dir", d.path, "--check")...)
	assert.Equal(t, exitUsage, status, out)
}

func searchDump(t *testing.T, name string) string {
	file, err := os.ReadFile("../../testdata/dumps/search/" + name + ".rdb")
	require.NoError(t, err)
	return string(file)
}

func TestTheIndexesInRedisFilesAreLoaded(t *testing.T) {
	file := searchDump(t, "indexes")
	for name, appendOnly := range map[string]string{"dump.rdb": "no", "appendonly.aof": "yes"} {
		d := newDirectory(t)
		d.write(name, file)
		for range 2 {
			found, _ := d.serve("FT.SEARCH library @kind:{Poem} NOCONTENT", "--appendonly", appendOnly)
			assert.Equal(t, "*2\r\n:1\r\n$6\r\nbook:1\r\n", found, name)
		}
	}
}

func TestIndexesThatCannotBeKeptNeedSkipUnknownTypes(t *testing.T) {
	file := searchDump(t, "unsupported")
	for _, name := range []string{"dump.rdb", "appendonly.aof"} {
		d := newDirectory(t)
		d.write(name, file)
		const refusal = "cannot keep the synonyms of the search index"
		d.refuses(refusal)
		d.refuses(refusal, "--appendonly", "yes")
		d.refuses(refusal, "--replicated", "--cluster-port", strconv.Itoa(porttest.Free(t, 1)[0]))
		indexes, log := d.serve("FT._LIST", "--skip-unknown-types", "yes")
		assert.Regexp(t, `^\*2\r\n(?s:.*)books(?s:.*)orders`, indexes)
		for _, lost := range []string{"synonyms", "GEOSHAPE", "FILTER", "scdtype00"} {
			assert.Contains(t, log, lost, name)
		}
	}
}

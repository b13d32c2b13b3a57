package daemon

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/persist/rdb"
)

func TestTheProgramLoadsItsDumpAndEndsAtADamagedOne(t *testing.T) { // seed:D1, seed:D3, seed:S4
	dir := t.TempDir()
	p := startProgram(t, "--dir", dir)
	assert.Equal(t, "+OK\r\n+OK\r\n", p.ask("SET k v", "SAVE", "SHUTDOWN NOSAVE"))
	<-p.ended
	p = startProgram(t, "--dir", dir)
	assert.Equal(t, "$1\r\nv\r\n+OK\r\n", p.ask("GET k", "SET k w", "SHUTDOWN SAVE"))
	<-p.ended

	dump := filepath.Join(dir, "dump.rdb")
	b, err := os.ReadFile(dump)
	require.NoError(t, err)
	b[len(b)-12] ^= 1
	require.NoError(t, os.WriteFile(dump, b, 0o644))
	var out bytes.Buffer
	status := run([]string{"--port", "0", "--dir", dir}, nil, &out, &out)
	assert.Equal(t, exitFailed, status)
	assert.Regexp(t, `msg="cannot load the RDB file; exiting without changing it" error="dump.rdb: rdb: offset \d+: checksum mismatch`, out.String())
	after, err := os.ReadFile(dump)
	require.NoError(t, err)
	assert.Equal(t, b, after)
}

// TestDumpsOfRedisAreLoadedOrRefused starts the program with dumps made by Redis. If a dump has a type of value that Duva
// does not support yet, the program names the key and does not change the file.
// supported reports whether the server can load all values in a dump.
func supported(dump []byte) bool {
	r := rdb.NewReader(bytes.NewReader(dump), rdb.Options{Containers: true})
	for {
		e, err := r.Next()
		if err != nil || e.Kind == rdb.KindItem && !cache.Loads(e.Type) {
			return false
		}
		if e.Kind == rdb.KindEnd {
			return true
		}
	}
}

func TestDumpsOfRedisAreLoadedOrRefused(t *testing.T) { // seed:D3, seed:D4
	t.Chdir(".") // the program changes the working directory, and the test restores it
	dumps, err := filepath.Abs("../../testdata/dumps/redis7")
	require.NoError(t, err)
	files, err := filepath.Glob(filepath.Join(dumps, "*.rdb"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, name := range files {
		dump, err := os.ReadFile(name)
		require.NoError(t, err)
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), dump, 0o644))
		if supported(dump) {
			p := startProgram(t, "--dir", dir)
			assert.Regexp(t, `^:[1-9]\d*\r\n`, p.ask("DBSIZE", "SHUTDOWN NOSAVE"), name)
			<-p.ended
			continue
		}
		var out bytes.Buffer
		assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", dir}, nil, &out, &out), name)
		assert.Contains(t, out.String(), "cannot load the RDB file", name)
		after, err := os.ReadFile(filepath.Join(dir, "dump.rdb"))
		require.NoError(t, err)
		assert.Equal(t, dump, after, name)
	}
}

func TestAStartSkipsAnUnknownTypeOnlyOnRequest(t *testing.T) {
	t.Chdir(".")
	dir := t.TempDir()
	const unknownModule = "\x81\x01\x02\x03\x04\x05\x06\x07\x00\x00" // its ID, and no fields
	dump := "REDIS0014\x07\x07odd-one" + unknownModule + "\x00\x01k\x01v\xff" + strings.Repeat("\x00", 8)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(dump), 0o644))
	var out bytes.Buffer
	assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", dir}, nil, &out, &out))
	assert.Regexp(t, "odd-one.*skip-unknown-types yes", out.String())
	p := startProgram(t, "--dir", dir, "--skip-unknown-types", "yes")
	assert.Regexp(t, `^:1\r\n`, p.ask("DBSIZE", "SHUTDOWN NOSAVE"))
	<-p.ended
}

// TestASecondServerInADirectoryLogsAWarning checks the warning for a shared directory. Like Redis, Duva allows
// several servers in one.
func TestASecondServerInADirectoryLogsAWarning(t *testing.T) {
	dir := t.TempDir()
	const warning = "another server uses this directory"
	first := startProgram(t, "--dir", dir)
	second := startProgram(t, "--dir", dir)
	assert.Equal(t, "+OK\r\n+OK\r\n", second.ask("SET k second", "SAVE", "SHUTDOWN NOSAVE"))
	assert.Equal(t, "+OK\r\n+OK\r\n", first.ask("SET k first", "SAVE", "SHUTDOWN NOSAVE"))
	<-first.ended
	<-second.ended
	assert.NotContains(t, first.said.String(), warning)
	assert.Regexp(t, `level=WARN msg="`+warning+`; .*--dir.* dir=`+regexp.QuoteMeta(dir), second.said.String())
	third := startProgram(t, "--dir", dir)
	assert.Equal(t, "$5\r\nfirst\r\n", third.ask("GET k", "SHUTDOWN NOSAVE"))
	<-third.ended
	assert.NotContains(t, third.said.String(), warning, "the other servers have ended")
}

// A log would hide the dump of the first server at its next start.
func TestASecondServerInADirectoryCreatesNoLog(t *testing.T) {
	dir := t.TempDir()
	first := startProgram(t, "--dir", dir)
	for _, setting := range []string{"--appendonly", "--cluster"} {
		var out bytes.Buffer
		args := []string{"--dir", dir, setting, "yes", "--bind", "192.0.2.1"} // no host has this address, so the server ends in any case
		assert.Equal(t, exitFailed, run(args, nil, &out, &out))
		assert.Contains(t, out.String(), "a server with a log needs a directory of its own")
	}
	first.ask("SHUTDOWN NOSAVE")
	<-first.ended
}

func TestTheProgramTakesOverTheAppendOnlyFileOfRedisOnce(t *testing.T) {
	t.Chdir(".") // the program changes the working directory, and the test restores it
	dir := t.TempDir()
	file := filepath.Join(dir, "appendonly.aof")
	require.NoError(t, os.WriteFile(file, []byte("*2\r\n$6\r\nBF.ADD\r\n$1\r\nk\r\n"), 0o644))
	var out bytes.Buffer
	assert.Equal(t, exitUsage, run([]string{"--check", "--port", "0", "--dir", dir}, nil, &out, &out))
	assert.Contains(t, out.String(), `appendonly.aof: offset 0: this server cannot run ["BF.ADD" "k"]`)

	require.NoError(t, os.WriteFile(file, []byte("*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n"), 0o644))
	for _, want := range []string{"+OK\r\n:2\r\n", "+OK\r\n:3\r\n"} {
		p := startProgram(t, "--dir", dir)
		assert.Equal(t, want, p.ask("CONFIG SET appendonly yes", "INCR k", "SHUTDOWN NOSAVE"))
		<-p.ended
	}
}

// redisDump returns a dump as Redis writes it, in which a key of a database has the value 1.
func redisDump(t *testing.T, db int, key string) string {
	var file strings.Builder
	w := rdb.NewWriter(&file, true)
	_, err := w.Write(new(rdb.Encoder).AppendString(rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{}), db), []byte(key), []byte("1"), 0))
	require.NoError(t, errors.Join(err, w.Finish()))
	return file.String()
}

// directory is the directory of a server that a test starts several times.
type directory struct {
	t    *testing.T
	path string
}

func newDirectory(t *testing.T) directory {
	t.Chdir(".") // the program changes the working directory, and the test restores it
	return directory{t, t.TempDir()}
}

// write writes a file. Its time is long ago, as after a copy.
func (d directory) write(name, text string) {
	name = filepath.Join(d.path, name)
	require.NoError(d.t, os.WriteFile(name, []byte(text), 0o644))
	require.NoError(d.t, os.Chtimes(name, time.Unix(1000, 0), time.Unix(1000, 0)))
}

func (d directory) read(name string) string {
	text, err := os.ReadFile(filepath.Join(d.path, name))
	require.NoError(d.t, err)
	return string(text)
}

// serve runs the server for one command and a last dump. It returns the reply and the log.
func (d directory) serve(command string, args ...string) (reply, log string) {
	p := startProgram(d.t, append([]string{"--dir", d.path}, args...)...)
	reply = p.ask(command, "SHUTDOWN SAVE")
	<-p.ended
	return reply, p.said.String()
}

// check returns the output of --check.
func (d directory) check(args ...string) string {
	var out bytes.Buffer
	run(append([]string{"--check", "--port", "0", "--dir", d.path}, args...), nil, &out, &out)
	return out.String()
}

func TestADumpThatRedisWritesWhileTheServerRunsIsKept(t *testing.T) {
	d := newDirectory(t)
	p := startProgram(t, "--dir", d.path)
	d.write("dump.rdb", redisDump(t, 0, "later"))
	p.ask("SHUTDOWN SAVE")
	<-p.ended
	assert.Contains(t, p.said.String(), "dump.rdb.redis")
	assert.Equal(t, redisDump(t, 0, "later"), d.read("dump.rdb.redis"))
}

const incrementOld = "*2\r\n$4\r\nINCR\r\n$3\r\nold\r\n"

func TestAppendOnlyKeysDoNotReturnAfterARestore(t *testing.T) {
	simtest.Slow(t)
	for dump, want := range map[string]string{redisDump(t, 0, "backup"): "*1\r\n$6\r\nbackup\r\n", "": "*0\r\n"} {
		d := newDirectory(t)
		d.write("appendonly.aof", incrementOld)
		d.serve("PING", "--appendonly", "yes")
		for _, name := range []string{"super", "log", "snap", "dump.rdb"} {
			require.NoError(t, os.RemoveAll(filepath.Join(d.path, name)))
		}
		if dump != "" {
			d.write("dump.rdb", dump)
		}
		keys, log := d.serve("KEYS *", "--appendonly", "yes")
		assert.Equal(t, want, keys)
		assert.Contains(t, log, "does not load appendonly.aof again")
	}
}

func TestCheckFindsKeysThatTheStartCannotLoad(t *testing.T) {
	fields, err := os.ReadFile("../../testdata/dumps/recent/redis-8.8-fieldttl.rdb")
	require.NoError(t, err)
	third := "*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n" + incrementOld
	for _, tt := range []struct{ file, text, args, want string }{
		{"dump.rdb", string(fields), "", "the settings are valid"},
		{"dump.rdb", "REDIS0014\xfe\x00\x1c\x05array\x00", "", "dump.rdb: rdb: offset"},
		{"dump.rdb", redisDump(t, 0, "k")[:20], "", "dump.rdb: rdb: offset"},
		{"dump.rdb", redisDump(t, 3, "k"), "--cluster", "the settings are valid"},
		{"dump.rdb", redisDump(t, 3, "k"), "--databases 2", "database 3, but the setting databases is 2"},
		{"dump.rdb", redisDump(t, 3, "k"), "", "the settings are valid"},
		{"appendonly.aof", third, "--cluster --databases 2", "database 3, but"},
		{"appendonly.aof", third + "*1\r\n$7\r\nFLUSHDB\r\n", "--cluster", "the settings are valid"},
	} {
		d := newDirectory(t)
		d.write(tt.file, tt.text)
		assert.Contains(t, d.check(strings.Fields(tt.args)...), tt.want)
	}
	d := newDirectory(t)
	d.serve("PING", "--appendonly", "yes")
	assert.Contains(t, d.check("--cluster"), "the write-ahead log of a standalone server")
	assert.Contains(t, d.check("--appendonly", "no"), "the write-ahead log of a standalone server")
	assert.Contains(t, d.check(), "the settings are valid")
}

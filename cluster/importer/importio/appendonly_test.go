package importio

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/importer"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/rdb"
	"duva/resp"
)

const (
	manifestFile  = "appendonlydir/appendonly.aof.manifest"
	manifestLines = "file base seq 1 type b\nfile more seq 1 type i\n"
)

// redisDirectory returns the settings of a server in a directory with files. They are given as names and contents, the oldest first.
func redisDirectory(t *testing.T, appendOnly string, files ...string) *config.Config {
	cfg, err := config.Load([]string{"--dir", t.TempDir(), "--appendonly", appendOnly}, nil, nil)
	require.NoError(t, err)
	for i := 0; i < len(files); i += 2 {
		path, at := filepath.Join(cfg.Dir, files[i]), time.Unix(int64(1000+i), 0)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(files[i+1]), 0o644))
		require.NoError(t, os.Chtimes(path, at, at))
	}
	return cfg
}

func dumpWith(t *testing.T, header rdb.Header, value string) string {
	var file strings.Builder
	w := rdb.NewWriter(&file, true)
	w.Write(new(rdb.Encoder).AppendString(rdb.AppendHeader(nil, header), []byte("k"), []byte(value), 0))
	require.NoError(t, w.Finish())
	return file.String()
}

func TestTheFirstStartTakesOverAppendOnlyFiles(t *testing.T) {
	old, more := dumpWith(t, rdb.Header{}, "old"), request("APPEND", "k", " and new")
	cfg := redisDirectory(t, "yes", "dump.rdb", old, manifestFile, manifestLines, "appendonlydir/base", old, "appendonlydir/more", more+"*3\r\n$3\r\nSE")
	files, _, err := FindAppendOnly(cfg, false)
	require.NoError(t, err)
	warnings, err := files.Check()
	require.NoError(t, err)
	assert.Contains(t, warnings[0], "the last 10 bytes of appendonlydir/more are left out")
	require.NoError(t, files.TakeOver(t.Context(), slog.New(slog.DiscardHandler)))
	read := func(name string) string {
		b, err := os.ReadFile(filepath.Join(cfg.Dir, name))
		require.NoError(t, err)
		return string(b)
	}
	dump := read("dump.rdb")
	_, set, err := importer.NewDump(strings.NewReader(dump), int64(len(dump)), false).Next()
	require.NoError(t, err)
	assert.Equal(t, request("SET", "k", "old and new"), string(resp.AppendCommand(nil, set[:3]...)))
	assert.Equal(t, old, read("dump.rdb.redis"))
	assert.Equal(t, more+"*3\r\n$3\r\nSE", read("appendonlydir/more"))

	files, warning, err := FindAppendOnly(cfg, false)
	require.NoError(t, err)
	assert.Nil(t, files, "the next start would undo the writes since this one")
	assert.Empty(t, warning)
}

func TestAppendOnlyFilesNeverReplaceNewerKeys(t *testing.T) {
	theirs, ours, commands := dumpWith(t, rdb.Header{}, "1"), dumpWith(t, node.DumpHeader(0), "1"), request("SET", "k", "2")
	for _, tt := range []struct {
		why, appendOnly string
		files           []string
		logged          bool
		taken           bool
		warning         string
	}{
		{why: "no file", appendOnly: "yes"},
		{why: "no dump", appendOnly: "no", files: []string{"appendonly.aof", commands}, taken: true},
		{why: "an older dump", appendOnly: "no", files: []string{"dump.rdb", theirs, "appendonly.aof", commands}, taken: true},
		{why: "a newer dump", appendOnly: "no", files: []string{"appendonly.aof", commands, "dump.rdb", theirs}, warning: "which is older"},
		{why: "as in Redis", appendOnly: "yes", files: []string{"appendonly.aof", commands, "dump.rdb", theirs}, taken: true},
		{why: "an own dump", appendOnly: "yes", files: []string{"dump.rdb", ours, "appendonly.aof", commands}},
		{why: "an own log", appendOnly: "yes", files: []string{"appendonly.aof", commands}, logged: true},
		{why: "another name", appendOnly: "yes", files: []string{"aof/6379.aof.1.incr.aof", commands}, warning: "appenddirname"},
	} {
		files, warnings, err := FindAppendOnly(redisDirectory(t, tt.appendOnly, tt.files...), tt.logged)
		warning := strings.Join(warnings, "")
		require.NoError(t, err, tt.why)
		assert.Equal(t, tt.taken, files != nil, tt.why)
		assert.Equal(t, tt.warning == "", warning == "", "%s: %s", tt.why, warning)
		assert.Contains(t, warning, tt.warning, tt.why)
	}
}

func TestIncompleteAppendOnlyFilesAreRefused(t *testing.T) {
	for want, files := range map[string][]string{
		"appendonlydir/more: no such file":       {manifestFile, manifestLines, "appendonlydir/base", ""},
		"appendonlydir/base: unexpected EOF":     {manifestFile, manifestLines, "appendonlydir/base", "*3\r\n", "appendonlydir/more", ""},
		"manifest: line 1 does not name":         {manifestFile, "nonsense"},
		`appendonly.aof: offset 0: this server `: {"appendonly.aof", request("GRAPH.QUERY", "k", "1")},
	} {
		cfg := redisDirectory(t, "yes", files...)
		found, _, err := FindAppendOnly(cfg, false)
		if err == nil {
			err = found.TakeOver(t.Context(), slog.New(slog.DiscardHandler))
		}
		assert.ErrorContains(t, err, want)
		assert.NoFileExists(t, filepath.Join(cfg.Dir, "dump.rdb"))
	}
}

func request(args ...string) string { return string(resp.AppendCommandString(nil, args...)) }

func TestAppendOnlyFilesBringTheirIndexes(t *testing.T) {
	create := func(name, kind string) string { return request("_FT._CREATEIFNX", name, "SCHEMA", "f", kind) }
	takeOver := func(commands string) (dump string, err error) {
		cfg := redisDirectory(t, "yes", "appendonly.aof", commands)
		_, err = EnterDirectory(t.Context(), cfg, false, slog.New(slog.DiscardHandler))
		file, _ := os.ReadFile(filepath.Join(cfg.Dir, "dump.rdb")) // after an error there is none
		return string(file), err
	}
	dump, err := takeOver(create("flushed", "TAG") + request("FLUSHALL") + create("dropped", "TAG") + create("kept", "TAG") +
		request("_FT._DROPINDEXIFX", "dropped", "_FORCEKEEPDOCS") + request("JSON.SET", "d", "$", `{"a":1}`) + request("SELECT", "1") + request("FLUSHDB"))
	require.NoError(t, err)
	creates := dumpIndexes(io.NewSectionReader(strings.NewReader(dump), 0, int64(len(dump))), importer.Target{})
	require.Len(t, creates, 1)
	assert.Equal(t, "kept", string(creates[0][1]))
	assert.Contains(t, dump, `{"a":1}`)
	_, err = takeOver(create("places", "GEOSHAPE"))
	assert.ErrorContains(t, err, `cannot create the index "places"`)
}

// Under the built-in default, the filter would be full after 100 items, and the rest would be skipped.
func TestFiltersInAppendOnlyFilesGetTheConfiguredCapacity(t *testing.T) {
	commands := request("BF.INSERT", "f", "NONSCALING", "ITEMS", "a")
	dumpOf := func(commands string, capacity int64) string {
		cfg := redisDirectory(t, "yes", "appendonly.aof", commands)
		cfg.Types.Bloom.Capacity = capacity
		_, err := EnterDirectory(t.Context(), cfg, false, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		file, err := os.ReadFile(filepath.Join(cfg.Dir, "dump.rdb"))
		require.NoError(t, err)
		_, restore, err := importer.NewDump(strings.NewReader(string(file)), int64(len(file)), false).Next()
		require.NoError(t, err)
		return string(resp.AppendCommand(nil, restore...))
	}
	explicit := request("BF.RESERVE", "f", "0.01", "500", "NONSCALING") + commands
	assert.Equal(t, dumpOf(explicit, 100), dumpOf(commands, 500))
}

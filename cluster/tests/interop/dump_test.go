//go:build interop

package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/persist/rdb"
	"duva/resp/redistest"
)

// fillContainers writes small and large containers of each type. Some have long elements.
func fillContainers(p *testClient) {
	for _, n := range []int{1, 30, 600, 5000} {
		for name, command := range map[string]string{"list": "RPUSH", "set": "SADD", "integers": "SADD", "hash": "HSET", "sorted": "ZADD"} {
			args := []string{command, fmt.Sprint(name, ":", n)}
			for i := range n {
				element := fmt.Sprint("element ", i*7919%n)
				switch {
				case name == "integers":
					element = strconv.Itoa(i * 1_000_003)
				case i%1000 == 500:
					element = strings.Repeat(element, 5000)
				}
				if command == "ZADD" {
					args = append(args, strconv.FormatFloat(float64(i%100)/4, 'g', -1, 64))
				}
				if args = append(args, element); command == "HSET" {
					args = append(args, "value of "+element)
				}
			}
			p.do(args...)
		}
	}
	p.do("PEXPIREAT", "list:600", "4102444800000")
}

// fillDatabases writes strings of every encoding into 16 databases. Some have deadlines.
func fillDatabases(p *testClient) {
	values := []string{"", "0", "-1", "007", "+5", "200", "40000", "3000000000", "-9223372036854775808", "9223372036854775808", "text",
		"\x00\xff\r\nbinary", strings.Repeat("compressible ", 500), strings.Repeat("0123456789abcdef", 20_000), strings.Repeat("x", 16<<20)}
	for db := range 16 {
		p.do("SELECT", strconv.Itoa(db))
		for i, v := range values[:len(values)-1+(15-db)/15] { // write the largest value only once
			key := fmt.Sprintf("key:%d:%d", db, i)
			p.do("SET", key, v)
			if i%3 == 1 {
				p.do("PEXPIREAT", key, strconv.Itoa(4102444800000+i))
			}
		}
		p.do("SET", strings.Repeat("k", 3000+db), "long key")
		p.do("APPEND", "appended", "12")
		p.do("APPEND", "appended", "34")
	}
	fillContainers(p)
	for i, name := range []string{"a", "b"} {
		p.do("FUNCTION", "LOAD", "REPLACE", "#!lua name="+name+"\nredis.register_function('"+name+"', function() return '"+strings.Repeat("long ", 20_000*i)+"' end)")
	}
}

// contents returns all keys of 16 databases with value and deadline, and a checksum of everything.
func contents(p *testClient) map[string]string {
	all := map[string]string{"digest": p.do("DEBUG", "DIGEST")}
	for _, name := range []string{"a", "b"} {
		all["library "+name] = p.do("FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE")
	}
	for db := range 16 {
		p.do("SELECT", strconv.Itoa(db))
		for key := range strings.SplitSeq(p.do("KEYS", "*"), "\r\n") {
			if strings.HasPrefix(key, "*") || strings.HasPrefix(key, "$") || key == "" {
				continue
			}
			all[fmt.Sprint(db, " ", key)] = p.do("PEXPIRETIME", key) + p.do("GET", key)
		}
	}
	return all
}

func sameContents(t *testing.T, want, got map[string]string) {
	t.Helper()
	assert.Len(t, got, len(want))
	for key, value := range want {
		assert.True(t, got[key] == value, "%.60q: %.60q, want %.60q", key, got[key], value)
	}
}

func TestRedisLoadsOurDumps(t *testing.T) { // seed:D4, seed:C5, types:T14
	for name, settings := range map[string][]string{
		"as it is": nil, "uncompressed": {"--rdbcompression", "no"}, "no checksum": {"--rdbchecksum", "no"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			ours := startProcess(t, append([]string{"--dir", dir, "--enable-debug-command", "yes"}, settings...)...)
			p := ours.dial()
			fillDatabases(p)
			want := contents(p)
			require.Equal(t, "+OK\r\n", p.do("SAVE"))
			out, err := exec.Command(redistest.Tool(t, "redis-check-rdb"), filepath.Join(dir, "dump.rdb")).CombinedOutput()
			require.NoError(t, err, string(out))
			assert.Contains(t, string(out), "RDB looks OK!")
			redis := dial(t, "unix", startRedis(t, "--dir", dir, "--enable-debug-command", "yes"))
			sameContents(t, want, contents(redis))
		})
	}
}

func TestDumpsOfRedisAreLoaded(t *testing.T) { // seed:D4, types:T14
	dir := t.TempDir()
	redis := dial(t, "unix", startRedis(t, "--dir", dir, "--enable-debug-command", "yes"))
	fillDatabases(redis)
	want := contents(redis)
	require.Equal(t, "+OK\r\n", redis.do("SAVE"))
	ours := startProcess(t, "--dir", dir, "--enable-debug-command", "yes")
	p := ours.dial()
	sameContents(t, want, contents(p))
	assert.Contains(t, p.do("INFO", "persistence"), "rdb_last_load_keys_loaded:"+strconv.Itoa(len(want)-3))
}

// TestDumpsWithOtherTypesAreRefused checks that the error names the key, and that the file does not change.
func TestDumpsWithOtherTypesAreRefused(t *testing.T) { // seed:D3, seed:X19
	const module = 7 // the type of a value that belongs to a module
	dir := t.TempDir()
	file := filepath.Join(dir, "dump.rdb")
	var enc rdb.Encoder
	before := enc.AppendString(rdb.AppendHeader(nil, rdb.Header{RedisVersion: "7.0.15"}), []byte("k"), []byte("v"), 0)
	before = append(append(before, module, 7), "a value"...)
	before = append(before, 0x81, 1, 2, 3, 4, 5, 6, 7, 8, 0) // the id of a module that nobody knows, and no fields
	require.NoError(t, os.WriteFile(file, before, 0o600))
	out, err := exec.Command(porttest.Program(t), "--port", "0", "--dir", dir).CombinedOutput()
	var exit *exec.ExitError
	require.ErrorAs(t, err, &exit, string(out))
	assert.Equal(t, 1, exit.ExitCode())
	assert.Regexp(t, `dump\.rdb: .*offset \d+.*a value.*not supported`, string(out))
	after, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.True(t, string(before) == string(after))
}

func TestKillAndRestartBringTheDumpBack(t *testing.T) { // seed:D1
	dir := t.TempDir()
	ours := startProcess(t, "--dir", dir)
	p := ours.dial()
	p.do("SET", "foo", "bar")
	p.do("SET", "foo2", "bar2", "PX", "9999999999")
	replid := func(p *testClient) string {
		_, rest, _ := strings.Cut(p.do("INFO", "replication"), "master_replid:")
		return rest[:40]
	}
	id := replid(p)
	require.Equal(t, "+OK\r\n", p.do("SAVE"))
	ours.Kill()
	p = startProcess(t, "--dir", dir).dial()
	assert.Equal(t, bulk("bar"), p.do("GET", "foo"))
	assert.Equal(t, bulk("bar2"), p.do("GET", "foo2"))
	assert.Equal(t, id, replid(p))
}

func TestTermSavesAndEnds(t *testing.T) {
	dir := t.TempDir()
	ours := startProcess(t, "--dir", dir)
	p := ours.dial()
	p.do("SET", "k", "v")
	ours.Signal(syscall.SIGTERM)
	require.NoError(t, ours.Wait())
	assert.Equal(t, bulk("v"), startProcess(t, "--dir", dir).dial().do("GET", "k"))
}

// TestOthersAreServedWhileADumpIsMade checks that other clients get replies during a large dump. Benchmarks measure how fast.
func TestOthersAreServedWhileADumpIsMade(t *testing.T) { // seed:Q3, seed:C5
	ours := startProcess(t, "--enable-debug-command", "yes")
	p, other := ours.dial(), ours.dial()
	for i := range 64 {
		p.do("SET", strconv.Itoa(i), strings.Repeat(strconv.Itoa(i)+" ", 500_000))
	}
	// On a busy machine, the test may not run during a whole dump.
	ours.until("reply during one of several dumps", func() bool {
		p.send(request("SAVE"))
		saved := make(chan string, 1)
		go func() { saved <- p.read() }()
		for served := 0; ; served++ {
			select {
			case reply := <-saved:
				require.Equal(t, "+OK\r\n", reply)
				return served > 10 // a server that replies only after the dump could send one or two replies first
			default:
				require.Equal(t, "$", other.do("CONFIG", "GET", "dir")[4:5])
			}
		}
	})
}

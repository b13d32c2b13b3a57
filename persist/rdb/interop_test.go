//go:build interop

package rdb

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/redistest"
)

var golden = flag.Bool("rdb.golden", false, "write the files of testdata/dumps/redis7 again")

// redis is a running redis-server, which writes its dump to dir.
type redis struct {
	*redistest.Server
	t   *testing.T
	dir string
}

func startRedis(t *testing.T, dir string, settings ...string) *redis {
	return &redis{redistest.Start(t, append([]string{"--dir", dir}, settings...)...), t, dir}
}

// do runs a command and returns its reply.
func (r *redis) do(words ...string) resp.Value { return r.Value(words...) }

// script runs commands, one per line, which must all succeed.
func (r *redis) script(lines string) {
	for line := range strings.Lines(lines) {
		words := strings.Fields(line)
		for i, w := range words {
			if strings.HasPrefix(w, `"`) {
				text, err := strconv.Unquote(w)
				require.NoError(r.t, err, line)
				words[i] = text
			}
		}
		if len(words) > 0 {
			require.Empty(r.t, r.do(words...).Err(), line)
		}
	}
}

// dump makes the server save, and returns the file.
func (r *redis) dump() []byte {
	require.Empty(r.t, r.do("SAVE").Err())
	file, err := os.ReadFile(filepath.Join(r.dir, "dump.rdb"))
	require.NoError(r.t, err)
	return file
}

func databases() string {
	var b strings.Builder
	for db := range 16 {
		fmt.Fprintf(&b, "SELECT %d\nSET k %d\nSET due %d PXAT %d\n", db, db*1000, db, 4_000_000_000_000+db)
	}
	return b.String()
}

func compressible() string {
	return "SET lzf " + strings.Repeat("abcdefghij", 50) + "\nSET " + strings.Repeat("key", 30) + " v\nSET large " + strings.Repeat("x", 70_000) + "\n"
}

const strings7 = `
SET empty ""
SET leading 007
SET plus +5
SET int8 -128
SET int16 200
SET int16b -32768
SET int32 40000
SET int32b -2147483648
SET long 3000000000
SET int64 -9223372036854775808
SET 12345 key
SET "bin\x00\xff\r\n" "\x00\xff\r\n"
SET embstr abcdefghijklmnopqrstuvwxyz
SET due v PXAT 4000000000001
SET early v PXAT 4102444800000
`

var goldens = []struct{ name, settings, commands string }{
	{"strings", "--rdbcompression no", strings7},
	{"compressed", "", compressible()},
	{"databases", "", databases()},
	{"unchecked", "--rdbchecksum no", "SET a b\n"},
	{"lru", "--maxmemory-policy allkeys-lru --maxmemory 100mb", "SET a b\nSET c d PXAT 4000000000000\n"},
	{"lfu", "--maxmemory-policy allkeys-lfu --maxmemory 100mb", "SET a b\nSET c d PXAT 4000000000000\n"},
	{"functions", "", "FUNCTION LOAD " + strconv.Quote("#!lua\tname=mylib\nredis.register_function('f',function()return\t1\tend)") + "\nSET a b\n"},
	{"list", "", "RPUSH mylist a b c\n"},
	{"set-ints", "", "SADD myset 1 2 3\n"},
	{"zset-small", "", "ZADD myzset 1 a 2.5 b\n"},
	{"set", "--set-max-listpack-entries 0", "SADD myset a b c\n"},
	{"hash-small", "", "HSET myhash f v\n"},
	{"hash", "--hash-max-listpack-entries 1", "HSET myhash f v g w\n"},
	{"zset", "--zset-max-listpack-entries 0", "ZADD myzset 1 a 2.5 b\n"},
}

// stable removes the offsets, sizes and versions that differ between runs.
func stable(lines []string) []string {
	var out []string
	for _, l := range lines {
		if !strings.HasPrefix(l, "aux ctime=") && !strings.HasPrefix(l, "aux used-mem=") && !strings.HasPrefix(l, "aux redis-ver=") {
			out = append(out, regexp.MustCompile(`(offset|idle) \d+`).ReplaceAllString(l, "$1"))
		}
	}
	slices.Sort(out) // Redis writes the items in the order of a hash table with a random seed
	return out
}

// The golden files are from Redis 7.0.
func TestRedisStillWritesTheGoldenFiles(t *testing.T) { // seed:D4
	for _, tt := range goldens {
		t.Run(tt.name, func(t *testing.T) {
			r := startRedis(t, t.TempDir(), strings.Fields(tt.settings)...)
			r.script(tt.commands)
			file := r.dump()
			name := "../../testdata/dumps/redis7/" + tt.name
			got, err := events(bytes.NewReader(file), Options{})
			if err != nil {
				got = append(got, err.Error())
			}
			assert.Equal(t, stable(goldenLines(t, name+".rdb")), stable(got))
		})
	}
}

// entry is an item that both servers must have.
type entry struct {
	db       int
	key      string
	value    string
	deadline int64
}

// entries returns random items of all forms, in 16 databases.
func entries(r *rand.Rand, n int) []entry {
	values := []string{"", "007", "+5", "-0", "200", "-129", "40000", "-2147483648", "2147483648", "3000000000", "9223372036854775807",
		"\x00\xff\r\n", strings.Repeat("a", 20), strings.Repeat("a", 21), strings.Repeat("abcdefghij", 1000), strings.Repeat("x", 200_000)}
	var all []entry
	for i := range n {
		e := entry{db: r.IntN(16), key: fmt.Sprintf("key:%d", i)}
		switch i % 7 {
		case 0:
			e.key = strconv.Itoa(i * 12345)
		case 1:
			e.key = strings.Repeat("long key ", 20) + e.key
		}
		if r.IntN(3) == 0 {
			noise := make([]byte, r.IntN(300))
			letters := 1 + r.IntN(255)
			for k := range noise {
				noise[k] = byte(r.IntN(letters))
			}
			e.value = string(noise)
		} else {
			e.value = values[i%len(values)]
		}
		if r.IntN(2) == 0 {
			e.deadline = 4_000_000_000_000 + r.Int64N(1e12)
		}
		all = append(all, e)
	}
	return all
}

func TestRedisLoadsOurFiles(t *testing.T) { // seed:D4
	for _, compress := range []bool{false, true} {
		for _, check := range []bool{false, true} {
			all := entries(rand.New(rand.NewPCG(5, 6)), 1000)
			dir := t.TempDir()
			file, err := os.Create(filepath.Join(dir, "dump.rdb"))
			require.NoError(t, err)
			w := NewWriter(file, check)
			_, _ = w.Write(AppendHeader(nil, Header{RedisVersion: "7.0.15", Created: 1700000000, UsedMemory: 1 << 40,
				Aux: []Aux{{"repl-stream-db", "0"}, {"repl-id", strings.Repeat("a", 40)}, {"repl-offset", "12"}, {"duva-hwm", "7"}}}))
			e := Encoder{Compress: compress}
			for db := range 16 {
				b := AppendResize(AppendSelect(nil, db), 60, 30)
				for _, it := range all {
					if it.db != db {
						continue
					}
					if len(it.value) > 100_000 {
						b = append(e.AppendHead(b, []byte(it.key), len(it.value), it.deadline), it.value...)
					} else {
						b = e.AppendString(b, []byte(it.key), []byte(it.value), it.deadline)
					}
				}
				_, _ = w.Write(b)
			}
			require.NoError(t, w.Finish())
			require.NoError(t, file.Close())

			out, err := exec.Command(redistest.Tool(t, "redis-check-rdb"), file.Name()).CombinedOutput()
			require.NoError(t, err, "%s", out)
			require.Contains(t, string(out), "RDB looks OK")
			require.Contains(t, string(out), "1000 keys read")

			r := startRedis(t, dir)
			count := 0
			for db := range 16 {
				r.do("SELECT", strconv.Itoa(db))
				count += int(r.do("DBSIZE").Int)
				for _, it := range all {
					if it.db == db {
						require.Equal(t, it.value, string(r.do("GET", it.key).Text), "%q", it.key)
						deadline := it.deadline
						if deadline == 0 {
							deadline = -1
						}
						require.Equal(t, deadline, r.do("PEXPIRETIME", it.key).Int, "%q", it.key)
					}
				}
			}
			assert.Equal(t, len(all), count)
		}
	}
}

func TestWeLoadTheFilesOfRedis(t *testing.T) { // seed:D4
	for _, settings := range []string{"", "--rdbcompression no", "--rdbchecksum no", "--maxmemory 1gb --maxmemory-policy volatile-lfu"} {
		all := entries(rand.New(rand.NewPCG(7, 8)), 1000)
		r := startRedis(t, t.TempDir(), strings.Fields(settings)...)
		want := map[string]entry{}
		for _, it := range all {
			r.do("SELECT", strconv.Itoa(it.db))
			words := []string{"SET", it.key, it.value}
			if it.deadline > 0 {
				words = append(words, "PXAT", strconv.FormatInt(it.deadline, 10))
			}
			require.Empty(t, r.do(words...).Err())
			want[it.key] = it
		}
		file := NewReader(bytes.NewReader(r.dump()), Options{})
		got := map[string]entry{}
		for {
			e, err := file.Next()
			if err == io.EOF {
				break
			}
			require.NoError(t, err)
			if e.Kind == KindItem {
				got[string(e.Key)] = entry{e.DB, string(e.Key), string(e.Value), e.Deadline}
			}
		}
		assert.True(t, fmt.Sprint(want) == fmt.Sprint(got), settings)
	}
}

func TestPayloadsAreRestoredByBothServers(t *testing.T) {
	r := startRedis(t, t.TempDir())
	for _, compress := range []bool{false, true} {
		e := Encoder{Compress: compress}
		for _, it := range entries(rand.New(rand.NewPCG(9, 10)), 100) {
			require.Empty(t, r.do("RESTORE", it.key, "0", string(e.AppendPayload(nil, []byte(it.value))), "REPLACE").Err())
			require.Equal(t, it.value, string(r.do("GET", it.key).Text))
			got, err := ParsePayload(r.do("DUMP", it.key).Text, 1<<20)
			require.NoError(t, err)
			require.Equal(t, it.value, string(got))
		}
	}
}

//go:build interop

package rdb

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/redistest"
)

// integers and texts have an element of each form of a listpack, and the limits of the forms.
var integers = strings.Fields("0 1 127 128 -1 4095 4096 -4096 -4097 32767 32768 -32768 -32769 8388607 8388608 -8388608 -8388609 " +
	"2147483647 2147483648 -2147483648 -2147483649 9223372036854775807 -9223372036854775808")

var texts = []string{"", "9223372036854775808", "007", "+5", "-0", "-", "a", "\x00\xff\r\n", strings.Repeat("b", 63), strings.Repeat("c", 64),
	strings.Repeat("d", 125), strings.Repeat("e", 126)}

var longs = []string{strings.Repeat("f", 4095), strings.Repeat("g", 4096), strings.Repeat("h", 16377), strings.Repeat("i", 16378), strings.Repeat("j", 16379), "end"}

// pairs puts a value after each word.
func pairs(words []string, value func(i int) string) (all []string) {
	for i, w := range words {
		all = append(all, w, value(i))
	}
	return all
}

func scores(i int) string {
	return []string{"0", "1", "-1", "0.1", "-2.5", "1e300", "inf", "-inf", "4096", "9007199254740993", "3.0000000000000004"}[i%11]
}

// dumped are the containers whose payloads are in testdata/payloads.txt.
func dumped() []struct {
	name, settings, command string
	args                    []string
} {
	all := slices.Concat(integers, texts)
	reversed := func(i int) string { return all[len(all)-1-i] }
	long := func(i int) string { return longs[len(longs)-1-i] }
	return []struct {
		name, settings, command string
		args                    []string
	}{
		{"list", "list-max-listpack-size -2", "RPUSH", all},
		{"list of several nodes", "list-max-listpack-size 5", "RPUSH", all},
		{"list, long", "list-max-listpack-size -5", "RPUSH", longs},
		{"intset of 2 bytes", "", "SADD", strings.Fields("3 -32768 32767 0")},
		{"intset of 4 bytes", "", "SADD", strings.Fields("3 -32769 5 0")},
		{"intset of 8 bytes", "", "SADD", integers},
		{"set", "", "SADD", all},
		{"hash, small", "hash-max-listpack-value 1000", "HSET", pairs(all, reversed)},
		{"hash, small, long", "hash-max-listpack-value 100000", "HSET", pairs(longs, long)},
		{"hash", "hash-max-listpack-entries 1", "HSET", pairs(all, reversed)},
		{"sorted set, small", "zset-max-listpack-value 1000", "ZADD", nil},
		{"sorted set", "zset-max-listpack-entries 1", "ZADD", nil},
	}
}

// contents returns the elements of a key as Redis shows them, in the form of elementLines.
func (r *redis) contents(key string) string {
	var lines []string
	words := func(command ...string) (all []string) {
		for _, v := range r.do(command...).List {
			all = append(all, string(v.Text))
		}
		return all
	}
	switch shape := string(r.do("TYPE", key).Text); shape {
	case "list":
		for _, w := range words("LRANGE", key, "0", "-1") {
			lines = append(lines, elementLine(List, Element{Text: []byte(w)}))
		}
		return strings.Join(lines, " ")
	case "set":
		for _, w := range words("SMEMBERS", key) {
			lines = append(lines, elementLine(Set, Element{Text: []byte(w)}))
		}
	case "hash":
		for pair := range slices.Chunk(words("HGETALL", key), 2) {
			lines = append(lines, elementLine(Hash, Element{Text: []byte(pair[0]), Value: []byte(pair[1])}))
		}
	case "zset":
		for pair := range slices.Chunk(words("ZRANGE", key, "0", "-1", "WITHSCORES"), 2) {
			score, err := strconv.ParseFloat(pair[1], 64)
			require.NoError(r.t, err)
			lines = append(lines, elementLine(SortedSet, Element{Text: []byte(pair[0]), Score: score}))
		}
	default:
		require.Fail(r.t, "no container", "%q is a %q", key, shape)
	}
	slices.Sort(lines)
	return strings.Join(lines, " ")
}

func TestContainersOfRedisAreRead(t *testing.T) {
	r := startRedis(t, t.TempDir(), "--enable-debug-command", "yes")
	var file strings.Builder
	add := func(name string) {
		p := r.do("DUMP", "k").Text
		want := r.contents("k")
		assert.Equal(t, want, payloadContents(t, p), name)
		fmt.Fprintf(&file, "%s\t%q\t%q\n", name, p, want)
		r.do("DEL", "k")
	}
	for _, tt := range dumped() {
		args := tt.args
		if tt.command == "ZADD" {
			for i, m := range slices.Concat(integers, texts) {
				args = append(args, scores(i), m)
			}
		}
		compress := "no"
		if strings.HasSuffix(tt.name, "long") {
			compress = "yes"
		}
		require.Empty(t, r.do("CONFIG", "SET", "rdbcompression", compress).Err())
		if tt.settings != "" {
			require.Empty(t, r.do(append([]string{"CONFIG", "SET"}, strings.Fields(tt.settings)...)...).Err())
		}
		require.Empty(t, r.do(append([]string{tt.command, "k"}, args...)...).Err(), tt.name)
		add(tt.name)
	}
	require.Empty(t, r.do("DEBUG", "QUICKLIST-PACKED-THRESHOLD", "10b").Err())
	r.do("RPUSH", "k", "a", "b", "longer than the threshold", "c")
	add("list with a plain node")
	if *golden {
		require.NoError(t, os.WriteFile("testdata/payloads.txt", []byte(file.String()), 0o644))
	}
}

// written are containers of each type that an Encoder writes.
func written() map[Type][]Element {
	var list, set, hash, ints, sorted []Element
	for i := range 3000 {
		text := fmt.Appendf(nil, "element %d", i*i)
		list = append(list, Element{Text: text})
		hash = append(hash, Element{Text: text, Value: fmt.Append(nil, i)})
		sorted = append(sorted, Element{Text: text, Score: float64(i%7) / 3})
		if i < 500 {
			ints = append(ints, Element{Text: fmt.Append(nil, i*i*i*40-1000)})
		}
	}
	list = append(list, Element{Text: []byte(strings.Repeat("x", 100_000))}, Element{}, Element{})
	set = list[:len(list)-1]
	sorted = append(sorted, Element{Text: []byte("max"), Score: math.Inf(1)}, Element{Text: []byte("min"), Score: math.Inf(-1)})
	return map[Type][]Element{TypeList: list, TypeSet: set, TypeHash: hash, TypeSortedSet: sorted, TypeSetIntset: ints, TypeHashListpack: hash[:500]}
}

func TestRedisLoadsOurContainers(t *testing.T) {
	for _, compress := range []bool{false, true} {
		dir := t.TempDir()
		file, err := os.Create(filepath.Join(dir, "dump.rdb"))
		require.NoError(t, err)
		w := NewWriter(file, true)
		_, _ = w.Write(AppendSelect(AppendHeader(nil, Header{RedisVersion: "7.0.15"}), 0))
		e := Encoder{Compress: compress}
		payloads, want := map[string][]byte{}, map[string]string{}
		for typ, elements := range written() {
			key := fmt.Sprint("k", int(typ))
			b := e.AppendContainer(nil, []byte(key), typ, len(elements), 4_000_000_000_000)
			p := e
			p.open = unfinished{}
			payload := p.AppendContainerPayload(nil, typ, len(elements))
			for i := range elements {
				b = e.AppendElement(b, &elements[i])
				payload = p.AppendElement(payload, &elements[i])
			}
			_, _ = w.Write(b)
			payloads[key], want[key] = payload, elementLines(typ.Shape(), elements)
		}
		require.NoError(t, w.Finish())
		require.NoError(t, file.Close())
		out, err := exec.Command(redistest.Tool(t, "redis-check-rdb"), file.Name()).CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Contains(t, string(out), "6 keys read")

		r := startRedis(t, dir, "--sanitize-dump-payload", "yes")
		for key, p := range payloads {
			assert.True(t, want[key] == r.contents(key), "%s in the file", key)
			assert.Equal(t, int64(4_000_000_000_000), r.do("PEXPIRETIME", key).Int)
			require.Empty(t, r.do("RESTORE", "restored", "0", string(p), "REPLACE").Err(), key)
			assert.True(t, want[key] == r.contents("restored"), "%s in the payload", key)
		}
	}
}

// TestRedisReadsTheOldEncodingsAsWeDo restores the values written by hand. Redis refuses the types and faults that we only
// report, but not a score NaN in a ziplist.
func TestRedisReadsTheOldEncodingsAsWeDo(t *testing.T) {
	r := startRedis(t, t.TempDir(), "--sanitize-dump-payload", "yes")
	for _, tt := range handmades() {
		p := payload(string([]byte{byte(tt.typ)})+tt.value, Version)
		refused := r.do("RESTORE", "k", "0", string(p), "REPLACE").Err()
		if tt.want == "" || strings.Contains(tt.want, "NaN") && tt.typ != 12 || strings.Contains(tt.want, "twice") {
			assert.Equal(t, "ERR Bad data format", refused, tt.name)
		} else if assert.Empty(t, refused, tt.name) {
			assert.Equal(t, tt.want, r.contents("k"), tt.name)
		}
	}
}

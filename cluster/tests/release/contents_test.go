package release

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// words returns a command whose arguments are the words of the format for the numbers from 0 to n-1.
func words(name string, n int, format string) []string {
	all := []string{name}
	for i := range n {
		all = append(all, strings.Fields(fmt.Sprintf(format, i))...)
	}
	return all
}

// values has the commands that create a value of each type, in its small and large forms. The key follows the first word.
var values = [][][]string{
	{{"SET", "text"}}, {{"SET", ""}}, {{"SET", "12345"}}, {{"SET", "-9223372036854775808"}}, {{"SET", "007"}}, {{"SET", "\x00\xff\r\n"}},
	{{"SET", "grüße 日本語"}}, {{"SET", strings.Repeat("a", 100_000)}}, {{"SETBIT", "100001", "1"}},
	{{"RPUSH", "a", "", "1", "\x00\xff"}}, {words("RPUSH", 600, "%d"), {"LPOP", "10"}},
	{{"HSET", "f", "v", "n", "1", "", ""}}, {words("HSET", 600, "f%[1]d v%[1]d"), {"HDEL", "f7"}},
	{{"SADD", "3", "1", "-2"}}, {{"SADD", "a", "b"}}, {words("SADD", 600, "m%d"), {"SREM", "m7"}, {"SPOP", "5"}},
	{{"ZADD", "0.1", "a", "-inf", "b", "inf", "c", "1e-300", "d"}}, {words("ZADD", 600, "%[1]d.25 m%[1]d")},
	{{"GEOADD", "13.361389", "38.115556", "Palermo"}}, {{"PFADD", "a", "b"}}, {words("PFADD", 3000, "%d")},
	{{"XADD", "1-1", "f", "1"}, {"XADD", "2-1", "f", "2"}, {"XADD", "3-1", "g", "3"}, {"XADD", "*", "f", "4"}, {"XDEL", "3-1"}},
	{{"XADD", "1-1", "f", "v"}, {"XDEL", "1-1"}},
	{{"SET", "deleted"}, {"DEL"}},
}

const (
	library = "#!lua name=up\nredis.register_function('up_add', function(keys) return redis.call('INCR', keys[1]) end)"
	far     = 7_000_000_000_000 // a deadline in the year 2191
)

func keyOf(round string, value int, expires bool) string {
	return fmt.Sprintf("%s:%d:%v:\xff \r\n", round, value, expires)
}

func (s *server) must(c *proctest.ClusterClient, args ...string) {
	_, err := c.Do(args...)
	require.NoError(s.t, err, "%.40q", args)
}

// fill writes all values of a release, with and without deadlines, to keys whose names begin with round.
func (s *server) fill(of release, round string, databases ...string) {
	c := s.client()
	defer c.Close()
	writes, _ := of.commands(round)
	for _, args := range writes {
		s.must(c, args...)
	}
	for _, db := range databases {
		s.must(c, "SELECT", db)
		for i, commands := range values {
			for _, expires := range []bool{false, true} {
				key := keyOf(round, i, expires)
				for _, command := range commands {
					s.must(c, slices.Insert(slices.Clone(command), 1, key)...)
				}
				if commands[0][0] == "XADD" {
					s.must(c, "XGROUP", "CREATE", key, "group", "0")
					s.must(c, "XREADGROUP", "GROUP", "group", "reader", "COUNT", "3", "STREAMS", key, ">")
					s.must(c, "XACK", key, "group", "2-1")
				}
				if expires {
					s.must(c, "PEXPIREAT", key, strconv.Itoa(far+i))
				}
			}
		}
		s.must(c, "FUNCTION", "LOAD", "REPLACE", library)
		s.must(c, "FCALL", "up_add", "1", keyOf(round, 2, false))
		s.must(c, "EVAL", "return redis.call('APPEND', KEYS[1], math.random(1000000))", "1", keyOf(round, 0, false))
	}
	s.must(c, "ACL", "SETUSER", "app", "on", ">s3cret", "~app:*", "&news", "+@all", "-@dangerous", "(%R~logs:* +get)")
	s.must(c, "ACL", "SETUSER", "gone", "off", ">x")
}

// contents returns a line for each key that fill writes, for the functions and for the users.
func (s *server) contents(of release, rounds []string, databases ...string) (lines []string) {
	s.await(func() error { // leaders may change meanwhile
		r := reading{ClusterClient: s.client()}
		defer r.Close()
		lines = nil
		_, questions := of.commands(rounds...)
		for _, args := range questions {
			lines = append(lines, r.answer(args))
		}
		for _, db := range databases {
			r.get("SELECT", db)
			for _, round := range rounds {
				for i := range 2 * len(values) {
					key := keyOf(round, i/2, i%2 == 1)
					kind := string(r.get("TYPE", key).Text)
					lines = append(lines, fmt.Sprintf("%s %q: %s until %d, %.8x", db, key, kind, r.get("PEXPIRETIME", key).Int, sha256.Sum256([]byte(r.value(kind, key)))))
				}
			}
		}
		lines = append(lines, text(r.get("FUNCTION", "LIST", "WITHCODE")), sorted(r.get("ACL", "LIST").List, 1))
		if r.get("AUTH", "app", "s3cret"); r.err != nil {
			return r.err // the default user must not send the next command
		}
		_, err := r.Do("FLUSHALL")
		if !errors.As(err, new(proctest.ReplyError)) || !strings.HasPrefix(err.Error(), "NOPERM") {
			return errors.Join(r.err, fmt.Errorf("the user app gets %v for FLUSHALL", err))
		}
		return r.err
	})
	return lines
}

// reading is a client that keeps its first error.
type reading struct {
	*proctest.ClusterClient
	err error
}

func (r *reading) get(args ...string) (v resp.Value) {
	if r.err == nil {
		v, r.err = r.Do(args...)
	}
	return v
}

// storedFields are the fields of TS.INFO and similar commands that don't depend on a value's layout in memory.
var storedFields = []string{
	"totalSamples", "firstTimestamp", "lastTimestamp", "retentionTime", "chunkSize", "chunkType", "duplicatePolicy",
	"labels", "sourceKey", "rules", "ignoreMaxTimeDiff", "ignoreMaxValDiff",
	"Number of buckets", "Number of filters", "Number of items inserted", "Number of items deleted", "Bucket size",
	"Expansion rate", "Max iterations", "k", "width", "depth", "decay", "count", "Compression", "Observations",
	"quant-type", "hnsw-m", "vector-dim", "projection-input-dim", "size", "attributes-count",
}

// maxAnswerBytes is the length of the longest reply that an archive has in full.
const maxAnswerBytes = 1000

// answer returns a line with a question and its reply.
func (r *reading) answer(question []string) string {
	v := r.get(question...)
	reply := text(v)
	if strings.HasSuffix(question[0], "INFO") {
		reply = fields(v, storedFields...)
	}
	if len(reply) > maxAnswerBytes {
		reply = fmt.Sprintf("%d elements, %.8x", len(v.List), sha256.Sum256([]byte(reply)))
	}
	return fmt.Sprintf("%q: %s", question, reply)
}

// value returns the value of a key, without the details that depend on its layout in memory or on the present time.
func (r *reading) value(kind, key string) string {
	switch kind {
	case "string":
		return text(r.get("GET", key))
	case "list":
		return text(r.get("LRANGE", key, "0", "-1"))
	case "hash":
		return sorted(r.get("HGETALL", key).List, 2)
	case "set":
		return sorted(r.get("SMEMBERS", key).List, 1)
	case "zset":
		all := r.get("ZRANGE", key, "0", "-1", "WITHSCORES")
		for i := 1; i < len(all.List); i += 2 {
			score, _ := strconv.ParseFloat(string(all.List[i].Text), 64)
			all.List[i].Text = strconv.AppendFloat(nil, score, 'g', -1, 64)
		}
		return text(all)
	case "stream":
		all := text(r.get("XRANGE", key, "-", "+")) + text(r.get("XPENDING", key, "group"))
		all += fields(r.get("XINFO", "STREAM", key), "last-generated-id", "entries-added", "max-deleted-entry-id")
		for _, group := range r.get("XINFO", "GROUPS", key).List {
			all += fields(group, "name", "consumers", "pending", "last-delivered-id", "entries-read")
		}
		return all
	}
	return ""
}

func text(v resp.Value) string {
	if v.List == nil {
		return fmt.Sprintf("%q%d", v.Text, v.Int)
	}
	var all []string
	for _, element := range v.List {
		all = append(all, text(element))
	}
	return "[" + strings.Join(all, " ") + "]"
}

// sorted returns the text of a list whose groups of n elements have no order.
func sorted(list []resp.Value, n int) string {
	var all []string
	for group := range slices.Chunk(list, n) {
		all = append(all, text(resp.Value{List: group}))
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// fields returns the text of some fields of a map.
func fields(v resp.Value, names ...string) (all string) {
	for pair := range slices.Chunk(v.List, 2) {
		if slices.Contains(names, string(pair[0].Text)) {
			all += text(resp.Value{List: pair})
		}
	}
	return all
}

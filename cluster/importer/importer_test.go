package importer

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/persist/rdb"
	"duva/resp"
)

var (
	layout = &cache.Layout{Shards: 12, Owners: 1, Databases: 16}
	alone  = Target{Layout: layout}
	member = Target{Layout: layout, Cluster: true}
)

func words(line string) (args [][]byte) {
	for _, w := range strings.Fields(line) {
		args = append(args, []byte(w))
	}
	return args
}

func TestRequestsAreParsed(t *testing.T) {
	for _, tt := range []struct {
		line string
		want Request
		err  string
	}{
		{line: "FROM redis 6379", want: Request{Source: Source{Host: "redis", Port: "6379"}}},
		{line: "from ::1 1 auth secret tls replace", want: Request{Source: Source{Host: "::1", Port: "1", Password: "secret", TLS: true, Replace: true}}},
		{line: "FROM a 1 REPLACE AUTH ann secret", want: Request{Source: Source{Host: "a", Port: "1", User: "ann", Password: "secret", Replace: true}}},
		{line: "FROM a 65536", err: "port"},
		{line: "FROM a b", err: "port"},
		{line: "FROM u@a 1", err: "host"},
		{line: "FROM a 1 AUTH", err: "syntax"},
		{line: "FROM a 1 AUTH b c d", err: "syntax"},
		{line: "STATUS", want: Request{Action: Status}},
		{line: "STOP", want: Request{Action: Stop}},
		{line: "FINISH", want: Request{Action: Finish, Pause: time.Second}},
		{line: "FINISH 250 FORCE", want: Request{Action: Finish, Pause: 250 * time.Millisecond, Force: true}},
		{line: "FINISH force", want: Request{Action: Finish, Pause: time.Second, Force: true}},
		{line: "FINISH 0", err: "milliseconds"},
		{line: "FINISH 1 2", err: "syntax"},
		{line: "LATER", err: "syntax"},
	} {
		got, err := Parse(words("IMPORT " + tt.line))
		if tt.err != "" {
			assert.ErrorContains(t, err, tt.err, tt.line)
			continue
		}
		require.NoError(t, err, tt.line)
		assert.Equal(t, tt.want, got, tt.line)
	}
}

func TestWrongSourcesAreRefused(t *testing.T) {
	for _, tt := range []struct {
		info string
		to   Target
		want string
	}{
		{"role:master\r\ndb0:keys=1,expires=0\r\ndb15:keys=2,expires=0\r\n", alone, ""},
		{"role:master\r\ndb0:keys=1,expires=0\r\n", member, ""},
		{"role:master\r\ndb1:keys=1,expires=0\r\n", member, "a cluster has only database 0"},
		{"role:master\r\ndb16:keys=1,expires=0\r\n", alone, "--databases 17"},
		{"role:slave\r\nmaster_host:a\r\nmaster_port:1\r\n", alone, "import from its master a:1"},
		{"redis_mode:sentinel\r\n", alone, "Sentinel"},
		{"duva_version:1\r\nrole:master\r\n", alone, "Duva"},
		{"", alone, "no role"},
	} {
		err := Judge(tt.info, tt.to)
		if tt.want == "" {
			assert.NoError(t, err, tt.info)
		} else {
			assert.ErrorContains(t, err, tt.want, tt.info)
		}
	}
}

func TestDumpMustFitOnTheDisk(t *testing.T) {
	assert.NoError(t, Fits(1<<40, 0), "the free space is not known")
	assert.NoError(t, Fits(1<<30, 2<<30))
	assert.EqualError(t, Fits(2<<30, 2<<30), "the dump of the source has 2048 MB, but the disk of this server has only 2048 MB of free space: free some, or set dir to a larger disk")
}

func TestAnswersToPsyncAreParsed(t *testing.T) {
	for _, tt := range []struct {
		line string
		want Answer
		err  string
	}{
		{line: "+FULLRESYNC abc 17", want: Answer{ID: "abc", Offset: 17}},
		{line: "+CONTINUE", want: Answer{Continues: true}},
		{line: "+CONTINUE def", want: Answer{Continues: true, ID: "def"}},
		{line: "-NOPERM this user has no permissions", err: "+psync"},
		{line: "-LOADING dataset", err: "LOADING dataset"},
		{line: "+FULLRESYNC abc", err: "replied to PSYNC"},
		{line: "+FULLRESYNC abc -1", err: "replied to PSYNC"},
	} {
		got, err := ParseAnswer(tt.line)
		if tt.err != "" {
			assert.ErrorContains(t, err, tt.err, tt.line)
			continue
		}
		require.NoError(t, err, tt.line)
		assert.Equal(t, tt.want, got, tt.line)
	}
}

// commands is a table with some commands.
var commands = cache.NewTable(cache.Commands, []cache.Command{{Name: "publish", Arity: 3, Flags: cache.PubSub}, {Name: "shutdown", Arity: -1, Flags: cache.Admin},
	{Name: "function", Arity: -2, Sub: []*cache.Command{{Name: "function|load", Arity: -3, Flags: cache.Write, Group: "scripting"}}}})

func show(jobs []Job) (all []string) {
	for _, j := range jobs {
		all = append(all, fmt.Sprintf("%d %s", j.DB, bytes.Join(j.Args, []byte(" "))))
	}
	return all
}

func TestPlanOfAServerAlone(t *testing.T) {
	p := NewPlan(commands, alone)
	var jobs []Job
	for _, line := range []string{"SELECT 2", "MULTI", "SET a 1", "RENAME a b", "EXEC", "PING", "SELECT 0", "FLUSHALL", "XADD c 1-1 a b", "GRAPH.QUERY g x", "FUNCTION LOAD x", "SHUTDOWN NOW", "PUBLISH ch m"} {
		var err error
		jobs, err = p.Add(words(line), jobs)
		require.NoError(t, err, line)
	}
	assert.Equal(t, []string{"2 SET a 1", "2 RENAME a b", "0 FLUSHALL", "0 XADD c 1-1 a b", "0 FUNCTION LOAD x", "0 PUBLISH ch m"}, show(jobs))
	assert.Empty(t, p.Aside())
	assert.Equal(t, "graph.query 1, shutdown 1", p.Left())
	_, err := p.Add(words("SELECT 16"), nil)
	require.NoError(t, err)
	_, err = p.Add(words("SET a 1"), nil)
	assert.ErrorContains(t, err, "--databases 17")
}

// In a cluster a command may use keys of one slot only.
func TestPlanOfACluster(t *testing.T) {
	p := NewPlan(commands, member)
	var jobs []Job
	for _, line := range []string{"SET a 1", "MSET a 1 b 2", "DEL a b", "RENAME {a}1 {a}2", "RENAME a b", "FLUSHALL"} {
		var err error
		jobs, err = p.Add(words(line), jobs)
		require.NoError(t, err, line)
	}
	assert.Equal(t, []string{"0 SET a 1", "0 SET a 1", "0 SET b 2", "0 DEL a", "0 DEL b", "0 RENAME {a}1 {a}2"}, show(jobs))
	for _, j := range jobs {
		assert.Equal(t, member.Lane(j.Args[1]), j.Lane, "commands for a key keep their order")
	}
	assert.Equal(t, []Key{{0, "a"}, {0, "b"}}, p.Aside())
	assert.Equal(t, "flushall 1", p.Left())
	_, err := p.Add(words("SELECT 1"), nil)
	require.NoError(t, err)
	_, err = p.Add(words("SET a 1"), nil)
	assert.ErrorContains(t, err, "a cluster has only database 0")
}

func TestKeysOfFailedCommandsAreCopied(t *testing.T) {
	simtest.Slow(t)
	p := NewPlan(commands, alone)
	require.NoError(t, p.Failed(3, resp.AppendCommandString(nil, "LPUSH", "l", "1"), "OOM no memory"))
	require.NoError(t, p.Failed(0, resp.AppendCommandString(nil, "PUBLISH", "l", "1"), "ERR"))
	assert.Equal(t, []Key{{3, "l"}}, p.Aside())
	assert.Equal(t, "lpush: OOM no memory", p.LastError())
	require.NoError(t, p.Failed(0, resp.AppendCommandString(nil, "FLUSHALL"), "ERR no"))
	assert.Equal(t, "flushall 1", p.Left())
	var err error
	for i := 0; err == nil; i++ {
		require.LessOrEqual(t, i, MaxAside)
		err = p.Failed(0, resp.AppendCommandString(nil, "INCR", fmt.Sprint(i)), "ERR no")
	}
	assert.ErrorContains(t, err, "the last error is: incr: ERR no")
}

// dump returns a dump with a string, a hash with a deadline, a long list and a sorted set.
func dump(t testing.TB) []byte {
	var file bytes.Buffer
	w := rdb.NewWriter(&file, true)
	var enc rdb.Encoder
	b := rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{RedisVersion: "7.0.15"}), 1)
	b = enc.AppendString(b, []byte("s"), []byte("v"), 99)
	b = enc.AppendContainer(b, []byte("h"), rdb.TypeHash, 1, 77)
	b = enc.AppendElement(b, &rdb.Element{Text: []byte("f"), Value: []byte("v")})
	b = enc.AppendContainer(b, []byte("l"), rdb.TypeList, chunkElements+1, 0)
	for range chunkElements + 1 {
		b = enc.AppendElement(b, &rdb.Element{Text: []byte("x")})
	}
	b = enc.AppendContainer(b, []byte("z"), rdb.TypeSortedSet, 1, 0)
	b = enc.AppendElement(b, &rdb.Element{Text: []byte("m"), Score: 0.1})
	b = enc.AppendContainer(b, []byte("x"), rdb.TypeStream, 2, 55)
	b = enc.AppendElement(b, &rdb.Element{Text: []byte{rdb.StreamStart}, Value: rdb.AppendNumbers(nil, 0)})
	b = enc.AppendElement(b, &rdb.Element{Text: []byte{rdb.StreamHead}, Value: rdb.AppendNumbers(nil, 0, 7, 1, 0, 0, 7, 1, 1, 0)})
	_, err := w.Write(b)
	require.NoError(t, err)
	require.NoError(t, w.Finish())
	return file.Bytes()
}

// all returns the commands of a dump, each after its database.
func all(t *testing.T, d *Dump) (commands []string) {
	for {
		db, args, err := d.Next()
		if err == io.EOF {
			return commands
		}
		require.NoError(t, err)
		commands = append(commands, fmt.Sprintf("%d %s", db, bytes.Join(args, []byte(" "))))
	}
}

func TestDumpBecomesCommands(t *testing.T) {
	file := dump(t)
	for _, replace := range []bool{false, true} {
		got := all(t, NewDump(bytes.NewReader(file), int64(len(file)), replace))
		restored := got[len(got)-1]
		got = got[:len(got)-1]
		assert.True(t, strings.HasPrefix(restored, "1 RESTORE x 55 \x15") && strings.HasSuffix(restored, " REPLACE") == replace, "%q", restored)
		want := []string{"1 SET s v PXAT 99", "1 DEL h", "1 HSET h f v", "1 PEXPIREAT h 77", "1 DEL l", "1 RPUSH l" + strings.Repeat(" x", chunkElements), "1 RPUSH l x", "1 DEL z", "1 ZADD z 0.1 m"}
		if !replace {
			want = []string{want[0], want[2], want[3], want[5], want[6], want[8]}
		}
		assert.Equal(t, want, got, "replace: %t", replace)
	}
}

func TestPayloadsBecomeCommands(t *testing.T) {
	var enc rdb.Encoder
	set := enc.AppendElement(enc.AppendContainerPayload(nil, rdb.TypeSet, 1), &rdb.Element{Text: []byte("m")})
	for _, tt := range []struct {
		payload  []byte
		deadline int64
		want     []string
	}{
		{enc.AppendPayload(nil, []byte("v")), 5, []string{"3 SET k v PXAT 5"}},
		{enc.AppendPayload(nil, []byte("v")), 0, []string{"3 SET k v"}},
		{set, 5, []string{"3 DEL k", "3 SADD k m", "3 PEXPIREAT k 5"}},
	} {
		d, err := NewCopy(3, []byte("k"), tt.payload, tt.deadline)
		require.NoError(t, err)
		assert.Equal(t, tt.want, all(t, d))
	}
	_, err := NewCopy(0, []byte("k"), []byte("damaged payload"), 0)
	assert.Error(t, err)
}

func TestDumpIsCheckedFirst(t *testing.T) {
	file := dump(t)
	var seen []string
	visit := func(db int, key []byte) error {
		seen = append(seen, fmt.Sprint(db, string(key)))
		return nil
	}
	keys, left, err := Check(bytes.NewReader(file), int64(len(file)), alone, visit)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.EqualValues(t, 5, keys)
	assert.Equal(t, []string{"1s", "1h", "1l", "1z", "1x"}, seen)
	_, _, err = Check(bytes.NewReader(file), int64(len(file)), member, visit)
	assert.ErrorContains(t, err, "a cluster has only database 0")
	_, _, err = Check(bytes.NewReader(file[:len(file)-1]), int64(len(file)), alone, visit)
	assert.Error(t, err)
}

// FuzzStream passes any bytes through the parser of the stream and the plan. Jobs must be commands that the table allows.
func FuzzStream(f *testing.F) {
	for _, line := range []string{"SELECT 1", "MSET a 1 b", "ZUNIONSTORE d 2 a b", "SORT a STORE", "BITOP AND", "EVAL x 9999 a", "DEL a b"} {
		f.Add(resp.AppendCommand(nil, words(line)...), true)
	}
	f.Fuzz(func(t *testing.T, stream []byte, cluster bool) {
		p := NewPlan(commands, Target{Cluster: cluster, Layout: layout})
		var in resp.Parser
		in.Filled(copy(in.Buffer(), stream))
		for {
			args, err := in.Next()
			if err != nil || args == nil {
				return
			}
			jobs, err := p.Add(args, nil)
			if err != nil {
				return
			}
			for _, j := range jobs {
				cmd := commands.Find(j.Args)
				if cmd == nil || !cmd.AllowsArity(len(j.Args)) || j.Lane < 0 || j.Lane >= layout.Shards || j.DB < 0 || j.DB >= 16 {
					t.Fatalf("%q became %+v", args, j)
				}
				if err := p.Failed(j.DB, resp.AppendCommand(nil, j.Args...), "ERR"); err != nil {
					t.Fatal(err)
				}
			}
		}
	})
}

// FuzzDump reads damaged dumps. Commands from a dump that Check accepts have a key.
func FuzzDump(f *testing.F) {
	f.Add(dump(f))
	f.Fuzz(func(t *testing.T, file []byte) {
		_, _, checked := Check(bytes.NewReader(file), int64(len(file)), alone, func(int, []byte) error { return nil })
		d := NewDump(bytes.NewReader(file), int64(len(file)), true)
		for {
			db, args, err := d.Next()
			if err != nil {
				return
			}
			if len(args) < 2 || checked == nil && (db < 0 || db >= layout.Databases) {
				t.Fatalf("database %d: %q", db, args)
			}
		}
	})
}

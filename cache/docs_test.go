package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// command runs a subcommand of COMMAND and decodes the reply.
func (tc *testClient) command(args ...string) resp.Value {
	r := resp.Reply{Proto: tc.proto}
	b := [][]byte{[]byte("command")}
	for _, a := range args {
		b = append(b, []byte(a))
	}
	tc.table.RunCommand(b, &r)
	v, n, err := resp.Decode(r.AppendTo(nil))
	require.NoError(tc.t, err)
	require.Equal(tc.t, r.Len(), n)
	return v
}

func TestCommandInfoShowsTheRow(t *testing.T) {
	tc := newTestClient(t)
	assert.Equal(t, `[["getdel" :2 [+write +fast] :1 :1 :1 [+@write +@string +@fast] [] `+
		`[["flags" [+RW +access +delete] "begin_search" ["type" "index" "spec" ["index" :1]] `+
		`"find_keys" ["type" "range" "spec" ["lastkey" :0 "keystep" :1 "limit" :0]]]] []] nil]`, tc.command("INFO", "GetDel", "nope").String())
	specs := tc.command("INFO", "rename").List[0].List[8].List
	require.Len(t, specs, 2)
	assert.Equal(t, `["flags" [+OW +update] "begin_search" ["type" "index" "spec" ["index" :2]] `+
		`"find_keys" ["type" "range" "spec" ["lastkey" :0 "keystep" :1 "limit" :0]]]`, specs[1].String())
	tc.proto = 3
	assert.Equal(t, `[["dbsize" :1 ~[+readonly +fast] :0 :0 :0 ~[+@keyspace +@read +@fast] ~["request_policy:all_shards" "response_policy:agg_sum"] ~[] ~[]]]`,
		tc.command("INFO", "dbsize").String())
	assert.True(t, strings.HasPrefix(tc.command("INFO", "object").List[0].List[9].List[0].String(), `["object|encoding" :3 ~[+readonly]`))
	assert.Len(t, tc.command().List, len(Commands))
	assert.Len(t, tc.command("info").List, len(Commands))
	assert.Equal(t, int64(len(Commands)), tc.command("Count").Int)
}

func TestCommandDocsShowTheSyntax(t *testing.T) {
	tc := newTestClient(t)
	tc.proto = 3
	assert.Equal(t, `{"expire" {"summary" "Sets a key's time to live in seconds" "since" "1.0.0" "group" "generic" "complexity" "O(1)" `+
		`"arguments" [{"name" "key" "type" "key" "display_text" "key" "key_spec_index" :0} {"name" "seconds" "type" "integer" "display_text" "seconds"} `+
		`{"name" "nx_xx_gt_lt" "type" "oneof" "flags" ~[+optional] "arguments" [{"name" "nx" "type" "pure-token" "display_text" "nx" "token" "NX"} `+
		`{"name" "xx" "type" "pure-token" "display_text" "xx" "token" "XX"} {"name" "gt" "type" "pure-token" "display_text" "gt" "token" "GT"} {"name" "lt" "type" "pure-token" "display_text" "lt" "token" "LT"}]}]}}`,
		tc.command("DOCS", "nope", "EXPIRE").String())
	assert.Contains(t, tc.command("DOCS", "rename").String(), `{"name" "newkey" "type" "key" "display_text" "newkey" "key_spec_index" :1}`)
	assert.Len(t, tc.command("docs").List, 2*len(Commands))
	docs := tc.command("docs", "object|help", "object").List
	require.Len(t, docs, 4)
	assert.Equal(t, `"object|help"`, docs[0].String())
}

func TestCommandListFilters(t *testing.T) {
	tc := newTestClient(t)
	rows := 0
	for i := range Commands {
		rows += 1 + len(Commands[i].Sub)
	}
	assert.Len(t, tc.command("LIST").List, rows)
	for args, want := range map[[3]string]string{
		{"FILTERBY", "PATTERN", "GETS*"}:        `["getset"]`,
		{"filterby", "pattern", "object|[ef]*"}: `["object|encoding" "object|freq"]`,
		{"filterby", "aclcat", "nonsense"}:      `[]`,
		{"filterby", "aclcat", "DANGEROUS"}:     `["keys" "restore" "flushall" "flushdb" "swapdb" "pfdebug" "pfselftest" "sort" "sort_ro"]`,
		{"filterby", "module", "m"}:             `[]`,
		{"filterby", "module", ""}:              `[]`,
		{"filterby", "module", "vectorset"}:     `["vadd" "vcard" "vdim" "vemb" "vgetattr" "vinfo" "vismember" "vlinks" "vrandmember" "vrange" "vrem" "vsetattr" "vsim"]`,
		{"filterby", "aclcat", "bloom"}:         `["bf.add" "bf.card" "bf.debug" "bf.exists" "bf.info" "bf.insert" "bf.loadchunk" "bf.madd" "bf.mexists" "bf.reserve" "bf.scandump"]`,
		{"filterby", "foo", "m"}:                `-ERR syntax error`,
	} {
		assert.Equal(t, want, tc.command("LIST", args[0], args[1], args[2]).String(), args)
	}
	assert.Equal(t, "-ERR syntax error", tc.command("LIST", "FILTERBY").String())
}

func TestCommandGetKeys(t *testing.T) {
	tc := newTestClient(t)
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"GETKEYS", "MSET", "a", "1", "b", "2"}, `["a" "b"]`},
		{[]string{"GETKEYS", "object", "encoding", "k"}, `["k"]`},
		{[]string{"GETKEYS", "nope", "k"}, "-ERR Invalid command specified"},
		{[]string{"GETKEYS", "dbsize", "k"}, "-ERR The command has no key arguments"},
		{[]string{"GETKEYS", "get", "k", "k"}, "-ERR Invalid number of arguments specified for command"},
		{[]string{"GETKEYSANDFLAGS", "rename", "a", "b"}, `[["a" [+RW +access +delete]] ["b" [+OW +update]]]`},
		{[]string{"GETKEYSANDFLAGS", "set", "a", "b"}, `[["a" [+OW +update]]]`},
		{[]string{"GETKEYSANDFLAGS", "set", "a", "b", "get"}, `[["a" [+RW +access +update]]]`},
	} {
		assert.Equal(t, tt.want, tc.command(tt.args...).String(), tt.args)
	}
}

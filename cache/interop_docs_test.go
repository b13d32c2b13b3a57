//go:build interop

package cache

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func decode(t testing.TB, reply string) resp.Value {
	v, n, err := resp.Decode([]byte(reply))
	require.NoError(t, err, "%.200q", reply)
	require.Equal(t, len(reply), n)
	return v
}

// allRows returns all commands and subcommands, except those of modules, which neither oracle has.
func allRows() (rows []*Command) {
	for _, c := range NewTable(Commands).commands {
		if moduleOfGroup(c.Group) == "" {
			rows = append(append(rows, c), c.Sub...)
		}
	}
	return rows
}

// oracles are the servers whose rows are compared.
type oracles struct{ redis, valkey *redisServer }

func startOracles(t *testing.T) oracles { return oracles{startRedis(t), startValkey(t)} }

// of returns Valkey for a command that Redis lacks, or that has an option which Redis lacks.
func (o oracles) of(c *Command) *redisServer {
	switch c.Name {
	case "delifeq", "zscan", "bitcount", "geosearch", "geosearchstore":
		return o.valkey
	}
	return o.redis
}

func TestCommandInfoAgreesWithRedis(t *testing.T) {
	oracles, ours := startOracles(t), newTestClient(t)
	for _, proto := range []string{"2", "3"} {
		oracles.redis.do("HELLO", proto)
		oracles.valkey.do("HELLO", proto)
		ours.proto = int8(proto[0] - '0')
		for _, c := range allRows() {
			want := oracles.of(c).do("COMMAND", "INFO", c.Name)
			got := ours.commandReply("INFO", c.Name)
			if len(c.Sub) > 0 { // the order of subcommands does not matter, so compare each of them by itself
				w, g := decode(t, want), decode(t, got)
				assert.Len(t, g.List[0].List[9].List, len(w.List[0].List[9].List), c.Name)
				want, got = sliceString(w.List[0].List[:9]), sliceString(g.List[0].List[:9])
			}
			assert.Equal(t, want, got, c.Name)
		}
	}
}

func sliceString(vs []resp.Value) string {
	var b strings.Builder
	for _, v := range vs {
		b.WriteString(v.String())
	}
	return b.String()
}

// commandReply returns the reply to COMMAND with these arguments.
func (tc *testClient) commandReply(args ...string) string {
	r := resp.Reply{Proto: tc.proto}
	b := [][]byte{[]byte("COMMAND")}
	for _, a := range args {
		b = append(b, []byte(a))
	}
	tc.table.RunCommand(b, &r)
	return string(r.AppendTo(nil))
}

// The comparison leaves out the summaries, the versions of single arguments, and their names, for which clients show display_text.
func TestCommandDocsAgreeWithRedis(t *testing.T) {
	oracles, ours := startOracles(t), newTestClient(t)
	for _, c := range allRows() {
		want, got := decode(t, oracles.of(c).do("COMMAND", "DOCS", c.Name)), decode(t, ours.commandReply("DOCS", c.Name))
		require.Len(t, want.List, 2, c.Name)
		require.Len(t, got.List, 2, c.Name)
		wanted, shown := tokenBlock.ReplaceAllString(comparable(want.List[1]), "$2 $1 "), comparable(got.List[1])
		if c.Name == "argrep" { // Redis describes its options as one repeated choice, and Duva lists them
			const options = `type="oneof" flags=[+optional`
			wanted, _, _ = strings.Cut(wanted, options)
			shown, _, _ = strings.Cut(shown, options)
		}
		assert.Equal(t, wanted, shown, c.Name)
	}
}

// tokenBlock matches a word and its value, as Redis describes them for arrays. Elsewhere they are one argument.
var tokenBlock = regexp.MustCompile(
	`type="block" \(type="pure-token" (token="(?:EXACT|MATCH|GLOB|RE)") ; (type="string" display_text="\w+") ; \)`)

// comparable formats the documentation of a command or argument without the parts that may differ from Redis.
func comparable(v resp.Value) string {
	var b strings.Builder
	for i := 0; i < len(v.List); i += 2 {
		name, value := string(v.List[i].Text), v.List[i+1]
		switch {
		case name == "summary" || name == "complexity" || name == "history" || name == "subcommands":
		case v.List[0].String() == `"name"` && name == "since":
		case name == "name", name == "display_text" && v.List[3].String() == `"pure-token"`:
		case name == "arguments":
			b.WriteString("(")
			for _, a := range value.List {
				b.WriteString(comparable(a) + "; ")
			}
			b.WriteString(")")
		default:
			b.WriteString(name + "=" + value.String() + " ")
		}
	}
	return b.String()
}

func TestCommandRepliesAgreeWithRedis(t *testing.T) {
	redis, ours := startRedis(t), newTestClient(t)
	for _, args := range []string{
		"INFO nope", "DOCS nope", "LIST FILTERBY ACLCAT bogus", "LIST FILTERBY bogus x", "LIST FILTERBY PATTERN GETS*", "LIST filterby module m",
		"LIST x", "LIST FILTERBY PATTERN", "LIST FILTERBY PATTERN a b", "GETKEYS MSET a b c d", "GETKEYS MSET a b c", "GETKEYS SET k",
		"GETKEYS nope x", "GETKEYS DBSIZE x", "GETKEYS OBJECT ENCODING k", "GETKEYS OBJECT ENCODING", "GETKEYS OBJECT foo k",
		"GETKEYS SCAN 0", "GETKEYSANDFLAGS MSET a b c d", "GETKEYSANDFLAGS RENAME a b", "GETKEYSANDFLAGS SET k v", "GETKEYSANDFLAGS SET k v EX 3 GET",
		"GETKEYSANDFLAGS BITFIELD k", "GETKEYSANDFLAGS BITFIELD k OVERFLOW SAT GET u8 0", "GETKEYSANDFLAGS BITFIELD k GET u8 0 SET u8 0 1", "GETKEYSANDFLAGS BITFIELD k GET u8", "GETKEYS COPY a",
		"GETKEYS DEL a b c", "GETKEYS MSETEX 2 a b c d EX 1", "GETKEYS MSETEX 2 a b", "GETKEYSANDFLAGS SET k v IFEQ w", "GETKEYSANDFLAGS SET k v IFEQ w GET",
		"GETKEYSANDFLAGS DELEX k", "GETKEYSANDFLAGS DELEX k IFNE v",
	} {
		for _, proto := range []string{"2", "3"} {
			redis.do("HELLO", proto)
			ours.proto = int8(proto[0] - '0')
			words := strings.Fields(args)
			assert.Equal(t, redis.do(append([]string{"COMMAND"}, words...)...), ours.commandReply(words...), args)
		}
	}
}

package script

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp"
)

// newTable returns a table with the commands of this package, of the cache, and some of the session.
func newTable() *cache.Table {
	var session []cache.Command
	for _, c := range []cache.Command{{Name: "ping", Arity: -1}, {Name: "echo", Arity: 2}, {Name: "time", Arity: 1}, {Name: "select", Arity: 2},
		{Name: "publish", Arity: 3}, {Name: "spublish", Arity: 3}, {Name: "info", Arity: -1}, {Name: "multi", Arity: 1}} {
		c.Scope = cache.ScopeSession
		session = append(session, c)
	}
	session[len(session)-1].Flags = cache.NoScript
	return cache.NewTable(cache.Commands, Commands, session)
}

// usualScript is a script that many clients send. They are in a file, with the name and the arguments in the first line of each.
type usualScript struct {
	name, text string
	args       []string
}

func readUsual(tb testing.TB) (all []usualScript) {
	file, err := os.ReadFile("testdata/usual.lua")
	require.NoError(tb, err)
	for _, text := range strings.Split(string(file), "\n---\n") {
		head, _, _ := strings.Cut(text, "\n")
		name, args, _ := strings.Cut(strings.TrimPrefix(head, "-- "), ":")
		all = append(all, usualScript{name, text, strings.Fields(args)})
	}
	return all
}

// call returns a function that runs the script.
func (u *usualScript) call(tb testing.TB) func() {
	s := newServer()
	script, err := s.store.Load([]byte(u.text))
	require.NoError(tb, err)
	var r resp.Reply
	c := cache.Call{Cmd: script.Row(s.store.Table.Lookup([]byte("eval")), All), Now: 1_700_000_000_000, Seed: 1, Reply: &r,
		Args: [][]byte{[]byte("eval"), script.Text, []byte("1"), []byte("lock:42")}}
	c.Keys = []cache.Key{s.space.Layout().Key(c.Args[3])}
	for _, arg := range u.args {
		c.Args = append(c.Args, []byte(arg))
	}
	return func() {
		r.Reset()
		c.Now += 10
		s.space.Do(&c)
	}
}

func TestUsualScriptsAllocateNothing(t *testing.T) {
	for _, u := range readUsual(t) {
		assert.Zero(t, testing.AllocsPerRun(200, u.call(t)), u.name)
	}
}

func BenchmarkScripts(b *testing.B) {
	for _, u := range readUsual(b) {
		b.Run(u.name, func(b *testing.B) {
			call := u.call(b)
			b.ReportAllocs()
			for b.Loop() {
				call()
			}
		})
	}
}

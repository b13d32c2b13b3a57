package cache

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

// scrubber is a recycler that overwrites new and freed memory, so that a kept reference shows.
type scrubber struct{ freed int }

func (*scrubber) Make(n int) []byte     { return bytes.Repeat([]byte{0xa5}, n)[:0] }
func (*scrubber) Clone(b []byte) []byte { return bytes.Clone(b) }

func (s *scrubber) Free(b []byte) (dropped int) {
	s.freed++
	clear(b)
	return len(b)
}

var largeText = strings.Repeat("v", 2*resp.OwnedBytes)

// lendLarge runs a line in which * is largeText, and then overwrites the arguments that the command has borrowed.
func (tc *testClient) lendLarge(line string) (r *resp.Reply, borrowed bool) {
	args := bytes.Fields([]byte(strings.ReplaceAll(line, "*", largeText)))
	cmd, r := tc.table.Find(args), new(resp.Reply)
	tc.run(tc.call(cmd, args, r))
	for _, arg := range args {
		if cmd.Borrows(arg) {
			clear(arg)
			borrowed = true
		}
	}
	return r, borrowed
}

func TestCommandsKeepNoBorrowedArgument(t *testing.T) {
	tc := newTestClient(t)
	tested := map[string]bool{}
	for _, tt := range [][2]string{
		{"set * *", "get *"}, {"setex a 9 *", "get a"}, {"psetex b 9 *", "get b"}, {"setnx c *", "get c"},
		{"getset d *", "get d"}, {"mset e *", "get e"}, {"msetnx f *", "get f"}, {"append g *", "get g"},
		{"setrange h 0 *", "get h"}, {"lpush l x *", "lpop l"}, {"rpush l *", "rpop l"}, {"lpushx l *", "lpop l"},
		{"rpushx l *", "rpop l"}, {"lset l 0 *", "lpop l"}, {"hset m * *", "hget m *"}, {"hmset m a *", "hget m a"},
		{"hsetnx m b *", "hget m b"}, {"sadd s *", "spop s"}, {"zadd z 1 *", "zpopmin z"},
		{"xadd x 1-1 f *", "xrange x - +"},
	} {
		_, tested[strings.Fields(tt[0])[0]] = tc.lendLarge(tt[0])
		r, _ := tc.lendLarge(tt[1])
		assert.True(t, bytes.Contains(r.Bytes(), []byte(largeText)), tt[0])
	}
	arg := []byte(largeText)
	for _, cmd := range tc.table.All() {
		assert.Equal(t, tested[cmd.Name], cmd.Borrows(arg), cmd.Name)
	}
}

func TestOnlyValuesThatWereNeverSharedAreRecycled(t *testing.T) {
	for lines, want := range map[string]int{
		"set k *":                      1,
		"set k short":                  1,
		"strlen k, del k":              1,
		"rpush l *, lpop l":            1,
		"get k, set k *":               0,
		"getdel k":                     0,
		"getset k *":                   0,
		"getrange k 0 -1, del k":       0,
		"copy k c, del k, get c":       0,
		"get k, setrange k 0 x, del k": 0,
		"get k, append k x, del k":     0,
	} {
		tc, recycler := newTestClient(t), new(scrubber)
		tc.all.SetRecycler(recycler)
		var replies []*resp.Reply
		for line := range strings.SplitSeq("set k *,"+lines, ",") {
			r, _ := tc.lendLarge(line)
			replies = append(replies, r)
		}
		tc.all.Free()
		assert.Equal(t, want, recycler.freed, lines)
		for _, r := range replies {
			assert.Equal(t, -1, bytes.IndexByte(r.Bytes(), 0), lines)
		}
	}
}

func TestBitOpDoesNotWriteToRecycledMemory(t *testing.T) {
	tc := newTestClient(t)
	tc.lendLarge("set k *")
	it := tc.all.locate(0, tc.key("k"))
	old := it.bytes(nil)
	tc.line("bitop not k k")
	tc.line("bitop not k k")
	assert.NotSame(t, &old[0], &tc.all.locate(0, tc.key("k")).bytes(nil)[0])
}

func TestACutKeepsItsValuesFromTheRecycler(t *testing.T) {
	tc := newTestClient(t)
	tc.lendLarge("mset a * b *")
	cut := tc.all.Cut()
	tc.lendLarge("set a x*")
	tc.line("del b")
	tc.all.Free()
	var intact []bool
	for owner := range cut.parts {
		for done := false; !done; {
			var items Items
			done = cut.Step(owner, &items)
			for c := items.Cursor(); c.Next(); {
				intact = append(intact, string(c.Value) == largeText)
			}
		}
	}
	assert.Equal(t, []bool{true, true}, intact)
}

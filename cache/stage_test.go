package cache

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// The calls of a batch see the effects of the calls before them, although their keys are looked up in advance. The
// test has keys that do not exist yet, that are deleted, that move to a new page, and that are in an unused
// database.
func TestBatchRunsInOrder(t *testing.T) {
	p := newPair(t, Layout{Shards: 2, Owners: 1, Databases: 2})
	var log []string
	command := func(name string, run func(s *Space, c *Call)) *Command {
		return &Command{Name: name, Run: func(s *Space, c *Call) {
			run(s, c)
			c.Reply.Simple(name)
			log = append(log, fmt.Sprintf("%s %s", name, c.Keys[0].Bytes))
		}}
	}
	set := command("set", func(s *Space, c *Call) {
		for i := range c.Keys {
			s.set(c, &c.Keys[i], c.Keys[i].Bytes, 0)
		}
	})
	get := command("get", func(s *Space, c *Call) {
		for i := range c.Keys {
			it, ok := s.find(c, &c.Keys[i])
			require.True(t, ok, "%s", c.Keys[i].Bytes)
			require.Equal(t, c.Keys[i].Bytes, it.bytes(new([32]byte)))
		}
	})
	del := command("del", func(s *Space, c *Call) { require.True(t, s.remove(c, &c.Keys[0])) })
	var b Batch
	var want []string
	add := func(cmd *Command, db int, keys ...string) {
		c := &Call{Cmd: cmd, DB: db, Now: p.now}
		for _, k := range keys {
			c.Keys = append(c.Keys, p.real.layout.Key([]byte(k)))
		}
		b.Add(c)
		want = append(want, cmd.Name+" "+keys[0])
	}
	for round := range 5 {
		for i := range 300 {
			add(set, round%2, fmt.Sprint("k", i))
			add(get, round%2, fmt.Sprint("k", i), fmt.Sprint("k", i/2))
			if i%7 == 6 {
				var many []string
				for j := range 100 {
					many = append(many, fmt.Sprint("many", round, i, "-", j))
				}
				add(set, round%2, many...)
				add(get, round%2, many...)
			}
		}
		add(del, round%2, "k299")
	}
	first := b.First
	p.real.Owned(0).Run(&b)
	assert.Equal(t, want, log)
	checkKeyspace(t, p.real)
	n := 0
	for c := first; c != nil; c = c.Next {
		var got []byte
		b.Reply.Range(c.From, c.To, func(part []byte) { got = append(got, part...) })
		require.Equal(t, "+"+c.Cmd.Name+"\r\n", string(got), "reply of call %d", n)
		n++
	}
}

func TestStagingAllocatesNothing(t *testing.T) {
	p := newPair(t, Layout{Shards: 2, Owners: 1, Databases: 1})
	get := &Command{Run: func(s *Space, c *Call) {
		it, _ := s.lookupRead(c, &c.Keys[0])
		it.appendTo(c.Reply)
	}}
	calls := make([]Call, 100)
	for i := range calls {
		k := p.key(fmt.Sprint(i))
		p.space.set(p.call(0), k, []byte("v"), 0)
		calls[i] = Call{Cmd: get, Keys: []Key{*k, *k}, Now: p.now}
	}
	var b Batch
	assert.Zero(t, testing.AllocsPerRun(100, func() {
		b.Reset()
		for i := range calls {
			b.Add(&calls[i])
		}
		p.space.Run(&b)
		calls[0].Reply = &b.Reply
		p.space.Do(&calls[0])
	}))
	assert.Equal(t, uint64(101*101), p.space.Stats().Hits)
	assert.IsType(t, resp.Reply{}, b.Reply)
}

// An unused place may refer to memory that has been freed.
func TestStagingReadsOnlyPlacesInUse(t *testing.T) {
	p := newPair(t, Layout{Shards: 1, Owners: 1, Databases: 1})
	p.set("k", "v")
	absent := p.key("absent")
	for i := range p.real.stores[0].pages.at(0).places {
		s := &p.real.stores[0].pages.at(0).places[i]
		if !p.real.stores[0].pages.at(0).used(uint32(i)) {
			*s = place{hash: uint32(absent.Hash >> 32), ref: 1<<32 - 1}
		}
	}
	find := &Command{Run: func(s *Space, c *Call) {
		_, ok := s.find(c, &c.Keys[0])
		assert.False(t, ok)
	}}
	var b Batch
	for range 2 {
		b.Add(&Call{Cmd: find, Keys: []Key{*absent}, Now: p.now})
	}
	p.space.Run(&b)
}

func TestALargeStorePrefetchesWithoutChangingAnyReply(t *testing.T) {
	l := newLimited(t, LeastHitDensity, 1, 2<<20)
	l.flood(50_000, 8)
	require.GreaterOrEqual(t, l.all.stores[0].pages.live, largeStore)
	require.Positive(t, l.all.stores[0].historyBytes())
	var b Batch
	var want strings.Builder
	add := func(reply string, words ...string) {
		args := bytes.Fields([]byte(strings.Join(words, " ")))
		b.Add(&Call{Cmd: l.table.Lookup(args[0]), Args: args, Keys: []Key{l.all.layout.Key(args[1])}, Now: l.now})
		want.WriteString(reply)
	}
	for _, step := range [][]string{
		{"$-1\r\n", "get"}, {"+OK\r\n", "set", "v", "ex", "9"}, {"$1\r\nv\r\n", "get"}, {":9\r\n", "ttl"}, {":1\r\n", "del"},
	} {
		for i := range 500 {
			add(step[0], slices.Concat(step[1:2], []string{fmt.Sprint("staged", i)}, step[2:])...)
		}
	}
	l.all.Run(&b)
	assert.Equal(t, want.String(), string(b.Reply.Buf))
	checkKeyspace(t, l.keys)
}

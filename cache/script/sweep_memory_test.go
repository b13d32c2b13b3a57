package script

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp"
)

// heapProbe is a Rights that allows everything, and measures the live heap at each PING.
type heapProbe struct{ peak int }

func (p *heapProbe) Refuses(_ int, cmd *cache.Command, _ [][]byte) (Denial, bool) {
	if cmd.Name == "ping" {
		p.peak = max(p.peak, liveHeap())
	}
	return Denial{}, false
}

func (*heapProbe) Readable(int, *cache.Command, [][]byte) func([]byte) bool { return nil }

func TestASweepBeyondItsLimitsStaysWithinItsEstimate(t *testing.T) {
	const keys = 41_000 // the tables are as full as at the real limit
	for _, result := range []string{"#all", "all"} {
		s, probe := newServer(), new(heapProbe)
		s.store.Rights = func(string) Rights { return probe }
		args := [][]byte{[]byte("eval"), []byte(`local all = redis.call('KEYS', '*')
			for _, key in ipairs(all) do redis.call('DEL', key) end
			if #all > 0 then redis.call('PING') end
			return ` + result), []byte("0")}
		script, err := s.store.Load(args[1])
		require.NoError(t, err)
		sweep := s.store.NewSweep(SweepCall{
			Script: script, Plan: s.store.Plan(script, args, 1, 2), Cmd: s.store.Table.Lookup(args[0]), Args: args,
			Conditions: Conditions{Rules: "+@all"}, Level: 13, Proto: 2, Layout: s.space.Layout(), Shards: []int{0},
		})
		sweep.Advance(64<<20, 64<<20)

		before := liveHeap()
		for i := range keys {
			name := fmt.Append(nil, "cache:product:", 100_000+i)
			sweep.addPage(sweep.queries[0], name, decimal(len(name)))
		}
		sweep.exceeded = true
		sweep.Advance(64<<20, 64<<20)
		require.Equal(t, inEachShard, sweep.strategy)
		require.NotZero(t, probe.peak)
		assert.Less(t, probe.peak-before, int(sweep.Held()), "return %s", result)
	}
}

// namesOf returns an array of n names that count from first.
func namesOf(first, n int) resp.Value {
	array := resp.Value{Kind: resp.KindArray}
	for i := range n {
		array.List = append(array.List, resp.Value{Kind: resp.KindBulk, Text: []byte(strconv.Itoa(first + i))})
	}
	return array
}

func TestArraysOfAnyLengthAreJoinedInOrder(t *testing.T) {
	pair := func(array resp.Value) resp.Value {
		return resp.Value{Kind: resp.KindArray, List: []resp.Value{{Kind: resp.KindInt, Int: int64(len(array.List))}, array}}
	}
	for _, wrap := range []func(resp.Value) resp.Value{func(v resp.Value) resp.Value { return v }, pair} {
		for _, lengths := range [][]int{{1, maxUnpacked - 1}, {1, maxUnpacked}, {2, maxUnpacked + 1, 0, 3}, {20_000}} {
			s, total := Sweep{blank: wrap(namesOf(0, 0)), proto: 2}, 0
			for _, n := range lengths {
				s.results, total = append(s.results, s.pack(wrap(namesOf(total, n)))), total+n
			}
			want := wrap(namesOf(0, total))
			assert.True(t, equal(s.pack(want), s.reply()), "%v", lengths)

			s.results = []resp.Value{s.pack(want)}
			var out resp.Reply
			s.Join(&out)
			got, _, err := resp.Decode(out.AppendTo(nil))
			require.NoError(t, err)
			assert.True(t, equal(want, got), "%v", lengths)
		}
	}
}

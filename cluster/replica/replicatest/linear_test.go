package replicatest_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/replica/replicatest"
)

func set(from, to uint64, v int64) replicatest.Call {
	return replicatest.Call{Called: from, Ended: to, Kind: replicatest.CallSet, Value: v}
}

func add(from, to uint64, v, sum int64) replicatest.Call {
	return replicatest.Call{Called: from, Ended: to, Kind: replicatest.CallAdd, Value: v, Answer: sum, Known: to != 0}
}

func get(from, to uint64, v int64) replicatest.Call {
	return replicatest.Call{Called: from, Ended: to, Kind: replicatest.CallGet, Answer: v, Known: true}
}

func TestLinearizableAcceptsOnlyLinearizableHistories(t *testing.T) {
	type calls = []replicatest.Call
	for _, tt := range []struct {
		name string
		list calls
		want replicatest.Verdict
	}{
		{"nothing", nil, replicatest.IsLinearizable},
		{"a register is 0 in the beginning", calls{get(1, 2, 0)}, replicatest.IsLinearizable},
		{"a read after a write returns its value", calls{set(1, 2, 5), get(3, 4, 5)}, replicatest.IsLinearizable},
		{"a stale read", calls{set(1, 2, 5), get(3, 4, 0)}, replicatest.NotLinearizable},
		{"a read during a write may return the old value", calls{set(1, 4, 5), get(2, 3, 0)}, replicatest.IsLinearizable},
		{"a read during a write may return the new value", calls{set(1, 4, 5), get(2, 3, 5)}, replicatest.IsLinearizable},
		{"two reads during a write return the new value and then the old one", calls{set(1, 6, 5), get(2, 3, 5), get(4, 5, 0)}, replicatest.NotLinearizable},
		{"a read returns a value that was never written", calls{set(1, 2, 5), get(3, 4, 6)}, replicatest.NotLinearizable},
		{"a write without an answer may take effect", calls{set(1, 0, 5), get(2, 3, 5)}, replicatest.IsLinearizable},
		{"a write without an answer may have no effect", calls{set(1, 0, 5), get(2, 3, 0)}, replicatest.IsLinearizable},
		{"a write without an answer may take effect later", calls{set(1, 0, 5), get(2, 3, 0), get(4, 5, 5)}, replicatest.IsLinearizable},
		{"a write without an answer is undone", calls{set(1, 0, 5), get(2, 3, 5), get(4, 5, 0)}, replicatest.NotLinearizable},
		{"a write takes effect before its call", calls{get(1, 2, 5), set(3, 0, 5)}, replicatest.NotLinearizable},
		{"each addition takes effect once", calls{add(1, 4, 2, 5), add(2, 3, 3, 3), get(5, 6, 5)}, replicatest.IsLinearizable},
		{"a lost update", calls{add(1, 4, 2, 2), add(2, 3, 3, 3), get(5, 6, 3)}, replicatest.NotLinearizable},
		{"an addition takes effect twice", calls{add(1, 2, 2, 2), get(3, 4, 4)}, replicatest.NotLinearizable},
		{"two readers disagree on the order of two writes", calls{set(1, 9, 1), set(2, 10, 2), get(3, 4, 1), get(5, 6, 2), get(7, 8, 1)}, replicatest.NotLinearizable},
	} {
		assert.Equal(t, tt.want, replicatest.Linearizable(tt.list), tt.name)
	}
}

func TestTheCulpritIsTheFirstImpossibleAnswer(t *testing.T) {
	calls := []replicatest.Call{set(1, 2, 5), get(3, 8, 5), get(4, 5, 0), get(6, 7, 5), get(9, 10, 0)}
	assert.Equal(t, 2, replicatest.Culprit(calls))
}

// Several clients use a register at the same time. Each call takes effect at a random moment before its end.
func TestLinearizableAcceptsLongHistories(t *testing.T) {
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 0))
		var list []replicatest.Call
		var value int64
		now, open := uint64(0), map[int]int{} // by client: its call, from 1
		for range 2000 {
			now++
			client := r.IntN(4)
			if open[client] == 0 {
				list = append(list, replicatest.Call{Called: now, Kind: replicatest.CallKind(1 + r.IntN(3)), Value: int64(1 + r.IntN(9))})
				open[client] = len(list)
				continue
			}
			c := &list[open[client]-1]
			switch {
			case c.Known:
				c.Ended, open[client] = now, 0
				continue
			case c.Kind == replicatest.CallSet:
				value = c.Value
			case c.Kind == replicatest.CallAdd:
				value += c.Value
			}
			c.Answer, c.Known = value, true
		}
		require.Equal(t, replicatest.IsLinearizable, replicatest.Linearizable(list), "seed %d", seed)
		for i := len(list) - 1; i >= 0; i-- {
			if c := &list[i]; c.Kind == replicatest.CallGet && c.Ended != 0 {
				c.Answer += 1000
				break
			}
		}
		require.Equal(t, replicatest.NotLinearizable, replicatest.Linearizable(list), "seed %d", seed)
	}
}

func TestReadsWithoutAnAnswerMakeNoSearchLonger(t *testing.T) {
	var list []replicatest.Call
	for i := range uint64(64) {
		list = append(list, replicatest.Call{Called: 1 + i, Kind: replicatest.CallGet})
	}
	assert.Equal(t, replicatest.NotLinearizable, replicatest.Linearizable(append(list, get(100, 101, 5))))
}

func TestLinearizableAbandonsALongSearch(t *testing.T) {
	simtest.Slow(t)
	var list []replicatest.Call
	for i := range uint64(64) {
		list = append(list, add(1+i, 0, 1<<i, 0))
	}
	assert.Equal(t, replicatest.TooLong, replicatest.Linearizable(append(list, get(100, 101, -3))))
}

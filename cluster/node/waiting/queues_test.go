package waiting_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/node/waiting"
)

// popper returns the place of a client that has sent BLPOP for the given keys.
func (k *keyspace) popper(client int, keys string) *waiting.Place[int] {
	p := &waiting.Place[int]{Client: client, Kind: cache.KindList}
	for name := range strings.FieldsSeq(keys) {
		p.Keys = append(p.Keys, k.layout.Key([]byte(name)))
	}
	return p
}

// pushTo returns a call that stands for a push to a key.
func (k *keyspace) pushTo(name string) *cache.Call {
	return &cache.Call{Cmd: k.table.Lookup([]byte("rpush")), Keys: []cache.Key{k.layout.Key([]byte(name))}, Now: k.now}
}

func TestClientsKeepTheirOrderWhenOthersLeave(t *testing.T) {
	k, r := newKeyspace(), rand.New(rand.NewPCG(1, 2))
	k.do("RPUSH jobs a")
	var q waiting.Queues[int]
	var want []*waiting.Place[int]
	for client := range 1000 {
		if len(want) > 0 && r.IntN(20) < 9 {
			i := r.IntN(len(want))
			q.Leave(want[i])
			want = slices.Delete(want, i, i+1)
		} else {
			want = append(want, k.popper(client, "empty jobs jobs"))
			q.Join(want[len(want)-1])
		}

		require.Empty(t, q.Filled(k.space, k.pushTo("empty"), nil))
		filled := q.Filled(k.space, k.pushTo("jobs"), nil)
		require.Len(t, filled, min(len(want), 1))
		for i, p := range want {
			require.Equal(t, i, filled[0].Before(p))
		}
	}
}

func TestMostCountsEachWaitingReaderOnce(t *testing.T) {
	k := newKeyspace()
	k.do("RPUSH jobs a")
	var q waiting.Queues[int]
	q.Join(k.popper(1, "jobs"))
	queue := q.Filled(k.space, k.pushTo("jobs"), nil)[0]

	reader := k.popper(2, "jobs jobs")
	reader.Reader = &cache.Call{Cmd: k.table.Lookup([]byte("xread"))}
	q.Join(reader)
	require.Equal(t, 2, queue.Most(k.space, 10))
	q.Leave(reader)
	require.Equal(t, 1, queue.Most(k.space, 10))
}

// BenchmarkHandOff measures the work of the queues when a job goes to one of many idle workers, which then waits again.
// Budget: the time does not depend on the number of workers.
func BenchmarkHandOff(b *testing.B) {
	for _, workers := range []int{40, 1000, 10_000} {
		b.Run(fmt.Sprintf("workers=%d", workers), func(b *testing.B) {
			k := newKeyspace()
			empty := newKeyspace().space // the keys after the pop
			k.do("RPUSH default job")
			var q waiting.Queues[int]
			for client := range workers {
				q.Join(k.popper(client, "critical high default low"))
			}
			push := k.pushTo("default")
			var filled []*waiting.Queue[int]
			for b.Loop() {
				filled = q.Filled(k.space, push, filled[:0])
				p, _ := filled[0].Next(k.space, k.now)
				q.Filled(empty, push, nil)
				q.Leave(p)
				filled[0].Next(empty, k.now)
				q.Join(p)
			}
		})
	}
}

package tracking_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/tracking"
)

const unlimited = 1 << 30

func newTable(limit int) (*tracking.Clients, *tracking.Table) {
	clients := new(tracking.Clients)
	return clients, tracking.New(clients, limit, 1)
}

// invalidations returns the pending notices as text: "7:k 9:k", with "*" for all keys.
func invalidations(t *tracking.Table) string {
	var all []string
	t.Take(func(client int64, key []byte) {
		name := "*"
		if key != nil {
			name = string(key)
		}
		all = append(all, fmt.Sprintf("%d:%s", client, name))
	})
	return strings.Join(all, " ")
}

func keys(names string) [][]byte {
	var all [][]byte
	for _, n := range strings.Fields(names) {
		all = append(all, []byte(n))
	}
	return all
}

func read(t *tracking.Table, client int64, names string) {
	for _, k := range keys(names) {
		t.Read(client, k)
	}
}

func change(t *tracking.Table, by int64, names string) string {
	for _, k := range keys(names) {
		t.Changed(by, k)
	}
	return invalidations(t)
}

func TestAReaderGetsOneNoticeForEachRead(t *testing.T) {
	clients, table := newTable(unlimited)
	clients.Join(9, tracking.Mode{})
	clients.Join(7, tracking.Mode{})
	read(table, 9, "a b a")
	read(table, 7, "a")
	read(table, 5, "a") // does not use tracking
	assert.Equal(t, 2, table.Keys())
	assert.Equal(t, 3, table.Items())
	assert.Equal(t, "7:a 9:a 9:b", change(table, 9, "c a a b"), "also for its own change")
	assert.Zero(t, table.Keys()+table.Items())
	assert.False(t, table.Pending())

	read(table, 7, "a")
	assert.Equal(t, "7:a", change(table, 0, "a"), "want a notice after another read")
}

func TestABroadcastingClientGetsEveryChangeBelowItsPrefixes(t *testing.T) {
	clients, table := newTable(unlimited)
	clients.Join(7, tracking.Mode{Broadcast: true, Prefixes: []string{"u2", "user:"}})
	clients.Join(9, tracking.Mode{Broadcast: true})
	clients.Join(8, tracking.Mode{Broadcast: true, Prefixes: []string{"user:"}})
	assert.Equal(t, 3, clients.Prefixes())
	read(table, 7, "x")
	assert.Zero(t, table.Keys(), "reads of a broadcasting client must not be remembered")
	assert.Equal(t, "7:user:1 8:user:1 9:user:1 7:u2 9:u2 9:user", change(table, 0, "user:1 u2 user"))
	clients.Join(9, tracking.Mode{})
	clients.Leave(7)
	assert.Equal(t, 1, clients.Prefixes())
	assert.Equal(t, "8:user:1", change(table, 0, "user:1 u2 x"))
}

func TestNoLoopSkipsTheClientsOwnChanges(t *testing.T) {
	clients, table := newTable(unlimited)
	clients.Join(7, tracking.Mode{NoLoop: true})
	clients.Join(8, tracking.Mode{NoLoop: true, Broadcast: true})
	read(table, 7, "a b")
	assert.Equal(t, "8:a 7:b", change(table, 7, "a")+" "+change(table, 8, "b"))
	table.Emptied()
	assert.Equal(t, "7:* 8:*", invalidations(table), "FLUSHALL must notify everybody, as in Redis")
}

func TestEmptiedRemovesAllKeys(t *testing.T) {
	clients, table := newTable(unlimited)
	clients.Join(7, tracking.Mode{})
	read(table, 7, "a b")
	table.Emptied()
	assert.Equal(t, "7:*", invalidations(table))
	assert.Empty(t, change(table, 0, "a b"))
}

func TestAClientThatHasLeftGetsNoNotice(t *testing.T) {
	clients, table := newTable(unlimited)
	clients.Join(7, tracking.Mode{})
	clients.Join(8, tracking.Mode{})
	read(table, 7, "a")
	read(table, 8, "a b")
	clients.Leave(8)
	assert.Equal(t, 3, table.Items(), "its keys stay until they change")
	assert.Equal(t, "7:a", change(table, 0, "a b"))
	read(table, 7, "a")
	table.Forget()
	assert.Zero(t, table.Keys()+table.Items())

	clients.Join(1000, tracking.Mode{})
	for id := range int64(1000) { // one client after another reads the same key
		clients.Join(id, tracking.Mode{})
		table.Read(id, []byte("a"))
		clients.Leave(id)
	}
	assert.Less(t, table.Items(), 16, "clients that have left must be removed")
}

func TestARandomKeyIsDroppedBeyondTheLimit(t *testing.T) {
	clients, table := newTable(10)
	clients.Join(7, tracking.Mode{NoLoop: true})
	held := map[string]bool{}
	take := func() {
		for _, n := range strings.Fields(invalidations(table)) {
			key := strings.TrimPrefix(n, "7:")
			assert.True(t, held[key])
			delete(held, key)
		}
	}
	first := 0
	for i := range 1000 {
		key := fmt.Sprint("key", i)
		held[key] = true
		table.Read(7, []byte(key))
		take()
		assert.Len(t, held, table.Keys())
		assert.LessOrEqual(t, table.Keys(), 10)
		if !held[key] {
			first++
		}
	}
	assert.InDelta(t, 1000/11, first, 40, "each of eleven keys must be equally likely")

	table.SetLimit(4)
	table.Shrink(3)
	take()
	assert.Equal(t, 7, table.Keys(), "the table must shrink to a lower limit")
	read(table, 7, "key999")
	held["key999"] = true
	take()
	assert.Less(t, table.Keys(), 8)
	table.Shrink(100)
	take()
	assert.Equal(t, 4, table.Keys())
	assert.Len(t, held, 4)

	table.SetLimit(0)
	table.Shrink(100)
	invalidations(table)
	read(table, 7, "x")
	assert.Equal(t, "7:x", invalidations(table), "no key fits, so the copy is invalid at once")
}

func TestATableOnlyAllocatesForNewKeys(t *testing.T) {
	clients, table := newTable(unlimited)
	clients.Join(7, tracking.Mode{})
	clients.Join(8, tracking.Mode{Broadcast: true, Prefixes: []string{"b"}})
	a, b, c := []byte("a"), []byte("b"), []byte("c")
	table.Read(7, a)
	ignore := func(int64, []byte) {}
	assert.Zero(t, testing.AllocsPerRun(100, func() {
		table.Read(7, a)
		table.Changed(9, b)
		table.Changed(9, c)
		table.Take(ignore)
	}))
}

// TestPrefixesMatchLikeAPlainSearch compares random prefixes of random clients with a plain search of all
// prefixes.
func TestPrefixesMatchLikeAPlainSearch(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	clients, table := newTable(unlimited)
	text := func() string {
		b := make([]byte, r.IntN(6))
		for i := range b {
			b[i] = 'a' + byte(r.IntN(2))
		}
		return string(b)
	}
	modes := map[int64][]string{}
	for range 2000 {
		id := r.Int64N(6)
		if r.IntN(4) == 0 {
			clients.Leave(id)
			delete(modes, id)
		} else {
			prefixes := make([]string, 1+r.IntN(4))
			for i := range prefixes {
				prefixes[i] = text()
			}
			slices.Sort(prefixes)
			modes[id] = slices.Compact(prefixes)
			clients.Join(id, tracking.Mode{Broadcast: true, Prefixes: modes[id]})
		}
		key, want, different := text(), []string(nil), map[string]bool{}
		for id, prefixes := range modes {
			for _, p := range prefixes {
				different[p] = true
				if strings.HasPrefix(key, p) {
					want = append(want, fmt.Sprintf("%d:%s", id, key))
				}
			}
		}
		table.Changed(9, []byte(key))
		assert.ElementsMatch(t, want, strings.Fields(invalidations(table)), "%q with %v", key, modes)
		assert.Equal(t, len(different), clients.Prefixes())
	}
}

func TestBytesAreTheMemoryOfATable(t *testing.T) {
	const keys = 50_000
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	before := heap()
	clients, table := newTable(unlimited)
	clients.Join(7, tracking.Mode{})
	for i := range keys {
		table.Read(7, fmt.Appendf(nil, "some:longer:key:%d", i))
	}
	assert.InEpsilon(t, heap()-before, table.Bytes(), 0.25)
	table.Drop(keys - 10)
	table.Take(func(int64, []byte) {})
	assert.Equal(t, 10, table.Keys())
	assert.Less(t, heap()-before, 100<<10, "a table that has shrunk must free its memory")
	table.Drop(10)
	assert.Zero(t, table.Bytes())
}

func TestTheEmptyKeyDoesNotStandForAllKeys(t *testing.T) {
	clients, table := newTable(unlimited)
	clients.Join(7, tracking.Mode{})
	table.Read(7, []byte{})
	table.Changed(9, []byte{})
	assert.Equal(t, "7:", invalidations(table))
}

package waiting_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/node/waiting"
)

// keyspace runs commands, and passes their changes to a table.
type keyspace struct {
	*waiting.Table
	space  *cache.Space
	layout cache.Layout
	table  *cache.Table
	now    cache.Millis
}

func newKeyspace() *keyspace {
	layout := cache.Layout{Shards: 2, Owners: 1, Databases: 3}
	k := &keyspace{space: cache.NewKeyspace(layout).All(), layout: layout, table: cache.NewTable(cache.Commands), now: 1000}
	k.Table = waiting.New(k.space)
	k.space.Watch(observer{k.Table})
	return k
}

// observer passes on the events that concern watched keys.
type observer struct{ *waiting.Table }

func (observer) Read(int64, []byte) {}
func (o observer) Changed(_ int64, db int, key *cache.Key, now cache.Millis) {
	o.Table.Changed(db, key, now)
}

// do runs commands in database 0, or that of the prefix "1:". "WAIT" lets 10 ms pass.
func (k *keyspace) do(commands string) {
	for line := range strings.SplitSeq(commands, "; ") {
		if line == "WAIT" {
			k.now += 10
			continue
		}
		db := 0
		if rest, other := strings.CutPrefix(line, "1:"); other {
			db, line = 1, rest
		}
		var args [][]byte
		for _, word := range strings.Fields(line) {
			args = append(args, []byte(word))
		}
		c := cache.Call{Cmd: k.table.Lookup(args[0]), Args: args, DB: db, Now: k.now}
		n, _ := c.Cmd.CountKeys(args)
		for i := range n {
			c.Keys = append(c.Keys, k.layout.Key(args[c.Cmd.KeyAt(args, i)]))
		}
		var b cache.Batch
		b.Add(&c)
		k.space.Run(&b)
	}
}

func (k *keyspace) watch(client int64, name string) *waiting.Watch {
	key := k.layout.Key([]byte(name))
	return k.Watch(client, 0, &key, k.now)
}

func TestAChangeTouchesAWatchedKey(t *testing.T) { // conv:M2
	for _, tt := range []struct {
		before, after string
		touched       bool
	}{
		{"SET k 1", "GET k; SET other 1; 1:SET k 1", false},
		{"SET k 1", "SET k 1", true},
		{"SET k 1", "DEL k; SET k 1", true},
		{"SET k 1 PX 5", "WAIT", true},
		{"SET k 1 PX 5; WAIT", "DEL k", false},
		{"SET k 1 PX 5; WAIT", "SET k 1", true},
		{"SET a 1", "SET k 1", true},
		{"SET a 1", "SET k 1; DEL k", true},
		{"SET a 1", "DEL k; FLUSHALL", false},
		{"SET k 1", "1:FLUSHDB", false},
		{"SET k 1", "FLUSHDB", true},
		{"SET k 1", "SWAPDB 0 1", true},
		{"SET a 1", "SWAPDB 0 1", false},
		{"1:SET k 1", "SWAPDB 1 0", true},
		{"SET k 1", "SWAPDB 1 2", false},
	} {
		k := newKeyspace()
		k.do(tt.before)
		w := k.watch(7, "k")
		k.do(tt.after)
		assert.Equal(t, tt.touched, w.Touched(k.now), "%s; WATCH k; %s", tt.before, tt.after)
	}
}

func TestAClientWatchesAKeyOnce(t *testing.T) {
	k := newKeyspace()
	first := k.watch(7, "k")
	assert.Nil(t, k.watch(7, "k"))
	other := k.watch(8, "k")
	assert.Equal(t, 2, k.Len())
	k.Unwatch(first)
	k.do("SET k 1")
	assert.True(t, other.Touched(k.now))
	k.Unwatch(other)
	assert.Zero(t, k.Len())
	assert.Panics(t, func() { k.Unwatch(other) })
}

func TestBytesOfAWatch(t *testing.T) {
	const many = 100_000
	k := newKeyspace()
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	before := heap()
	all := make([]*waiting.Watch, many)
	for i := range all {
		all[i] = k.watch(7, fmt.Sprintf("some:key:%07d", i))
	}
	assert.InEpsilon(t, waiting.WatchBytes+2*16, (heap()-before)/many, 0.25)
	runtime.KeepAlive(k)
}

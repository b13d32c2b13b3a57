package clustertest

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// overwriter writes a key that is in the dump, once, and then reads it.
type overwriter struct {
	w       *World
	written bool
}

func (o *overwriter) next() []string {
	if o.written {
		return []string{"GET", "k7"}
	}
	return []string{"SET", "k7", "new"}
}

func (o *overwriter) replied(args []string, r nodetest.Reply) {
	if text := r.Value.String(); args[0] == "GET" && text != `"new"` {
		o.w.Failf("a key has the value %s of the dump again", text)
	}
	o.written = true
}

func (o *overwriter) unclear([]string, time.Duration, bool) {}

func (o *overwriter) refused() {}

func TestNewClusterTakesOverADump(t *testing.T) {
	simtest.Slow(t)
	const keys = 1200
	var dump bytes.Buffer
	out, e := rdb.NewWriter(&dump, true), rdb.Encoder{}
	_, _ = out.Write(rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{Aux: []rdb.Aux{{Name: "duva-loaded", Value: "0"}}}), 0))
	for i := range keys {
		deadline := int64(0)
		if i%2 == 1 {
			deadline = 4e12
		}
		_, _ = out.Write(e.AppendString(nil, fmt.Append(nil, "k", i), []byte(strings.Repeat("v", i)), deadline))
	}
	_, _ = out.Write(e.AppendString(nil, []byte("later:0"), []byte("old"), 0))
	require.NoError(t, out.Finish())
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 5}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 2, Factor: 3, SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 1 << 20, Think: 20 * time.Millisecond, Behind: 1})
		keeper := w.servers[w.Rand.IntN(3)]
		file, err := keeper.disk.Open("dump.rdb", vfs.Create)
		require.NoError(t, err)
		_, err = file.WriteAt(dump.Bytes(), 0)
		require.NoError(t, err)
		require.NoError(t, file.Sync())
		require.NoError(t, file.Close())
		require.NoError(t, keeper.disk.SyncDir("."))
		w.newClient("overwriter", &overwriter{w: w})
		for _, s := range w.servers {
			s.start()
		}
		for range w.Rand.IntN(4) {
			w.pass(w.upTo(400 * time.Millisecond))
			keeper.crash(w.OneIn(2))
			keeper.start()
		}
		w.pass(5 * time.Second)
		w.peace()
		if w.Failed() {
			return
		}
		c := w.talk(w.leaderOf(0))
		other := w.talk(w.leaderOf(1))
		for i := 0; i < keys; i += 97 {
			key := fmt.Sprint("k", i)
			length, ttl := c.do("STRLEN", key), c.do("PEXPIRETIME", key)
			if strings.HasPrefix(length, "-MOVED") {
				length, ttl = other.do("STRLEN", key), other.do("PEXPIRETIME", key)
			}
			require.Equal(t, fmt.Sprint(":", i), length)
			require.Equal(t, map[bool]string{true: ":4000000000000", false: ":-1"}[i%2 == 1], ttl)
		}
		require.Contains(t, c.do("GET", "later:0")+other.do("GET", "later:0"), "old")
		require.Empty(t, w.behind.history, "the origin may have newer values than the dump")
		_, err = keeper.disk.Stat("dump.rdb")
		require.NoError(t, err, "the dump stays")
	})
}

// A dump of a member has all keys of its replicas, also of those that other nodes lead.
func TestDumpsOfMembers(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3}, func(t *testing.T, w *World) {
		require.Equal(t, "+OK", w.talk(w.leaderOf(0)).do("SET", "bar", "1"))
		require.Equal(t, "+OK", w.talk(w.leaderOf(1)).do("SET", "foo", "1"))
		w.pass(time.Second) // all replicas have them
		for _, s := range w.servers {
			c := w.talk(s)
			require.Equal(t, "+OK", c.do("SAVE"))
			file, err := s.disk.Open("dump.rdb", vfs.Read)
			require.NoError(t, err)
			size, err := file.Size()
			require.NoError(t, err)
			in, keys := rdb.NewReader(io.NewSectionReader(file, 0, size), rdb.Options{Size: size}), 0
			for {
				e, err := in.Next()
				require.NoError(t, err)
				if e.Kind == rdb.KindItem {
					keys++
				} else if e.Kind == rdb.KindEnd {
					break
				}
			}
			require.NoError(t, file.Close())
			require.Equal(t, 2, keys)
		}
	})
}

func TestDamagedDumpIsNotTakenOver(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 2}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 1, Shards: 2, Factor: 3, SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 1 << 20})
		s := w.servers[0]
		file, err := s.disk.Open("dump.rdb", vfs.Create)
		require.NoError(t, err)
		_, err = file.WriteAt([]byte("REDIS0011 and then nothing that a server could read"), 0)
		require.NoError(t, err)
		require.NoError(t, file.Close())
		s.mayEnd = true
		s.start()
		w.until(restWithin, func() string {
			if s.dying == nil {
				return "the server runs"
			}
			return ""
		})
		require.ErrorContains(t, s.dying, "has not taken over the whole dump: dump.rdb: ")
	})
}

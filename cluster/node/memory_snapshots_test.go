package node

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/config"
	"duva/persist/rdb"
	"duva/persist/vfs"
	"duva/resp"
)

// fullCache is a node at its maxmemory, with a client, and with the reader of a dump.
type fullCache struct {
	*Node
	t      *testing.T
	client *Client
	write  string // the command for a new key, without the key and the value
	added  int
	parts  chan waitingPart
}

type waitingPart struct {
	CutPart
	next func()
}

func newFullCache(t *testing.T, disk vfs.Disk, write string) *fullCache {
	simtest.Slow(t)
	// A compressed dump of these values would be so short that no reader could stall it.
	flags := strings.Fields("--maxmemory 32mb --maxmemory-policy allkeys-lru --rdbcompression no")
	cfg, err := config.Load(flags, nil, nil)
	require.NoError(t, err)
	sys, loaded := actor.New(actor.Options{}), make(chan error, 1)
	t.Cleanup(sys.Stop)
	n := New(sys, cfg, Ports{Logger: slog.New(slog.DiscardHandler), Disk: disk, Cores: 2,
		Loaded: func(err error) { loaded <- err }})
	if disk != nil {
		require.NoError(t, <-loaded)
	}
	c := &fullCache{Node: n, t: t, write: write, parts: make(chan waitingPart, 1)}
	c.client = n.Connect("127.0.0.1:1", "127.0.0.1:2")
	c.client.Open()
	for range 2500 {
		c.add()
	}
	return c
}

func (c *fullCache) do(args ...string) string {
	var out resp.Reply
	c.client.Feed(resp.AppendCommandString(nil, args...))
	for c.client.Start() == Running {
		for more := true; more; more = c.client.Emit(&out) { // a write may need a second attempt to make room
			for c.client.Wait() && !c.client.Finished() {
			}
		}
	}
	return string(out.Bytes())
}

// add adds a key of 20 KB.
func (c *fullCache) add() {
	c.added++
	args := []string{c.write, fmt.Sprint("key", c.added), strings.Repeat("v", 20_000)}
	if c.write == "HSET" {
		args = args[:2]
		for field := range 10 {
			args = append(args, fmt.Sprint(field), strings.Repeat("v", 2000))
		}
	}
	require.NotContains(c.t, c.do(args...), "-")
}

func (c *fullCache) keys() (n int) {
	_, err := fmt.Sscanf(c.do("DBSIZE"), ":%d", &n)
	require.NoError(c.t, err)
	return n
}

// replaceKeys replaces most keys as a client of a server does, and checks the keys and the memory meanwhile.
func (c *fullCache) replaceKeys(full int) {
	for range 2500 {
		c.add()
		c.client.MakeWay()
		require.Greater(c.t, c.keys(), full*95/100)
		require.Less(c.t, c.memory.cuts.Load(), int64(16<<20))
	}
}

func (c *fullCache) receive(p CutPart, next func()) { c.parts <- waitingPart{p, next} }

// begin begins a dump, and returns its first part.
func (c *fullCache) begin() waitingPart {
	require.True(c.t, c.BackupAll(c.receive))
	return <-c.parts
}

// read reads a dump from its first part on, and returns its keys.
func (c *fullCache) read(p waitingPart) (keys map[string]bool, err error) {
	file := bytes.NewBuffer(bytes.Clone(p.Data))
	for !p.Last {
		p.next()
		p = <-c.parts
		file.Write(p.Data)
	}
	if p.Err != nil {
		return nil, p.Err
	}
	keys = map[string]bool{}
	for in := rdb.NewReader(file, rdb.Options{Containers: true}); ; {
		e, err := in.Next()
		if err != nil || e.Kind == rdb.KindEnd {
			return keys, err
		}
		if e.Kind == rdb.KindItem {
			keys[string(e.Key)] = true
		}
	}
}

func TestAStalledBackupOfAFullCacheSpillsToTheDisk(t *testing.T) {
	for _, write := range []string{"SET", "HSET"} {
		c := newFullCache(t, vfs.OS(t.TempDir()), write)
		first, full, last := c.begin(), c.keys(), c.added
		c.replaceKeys(full)
		keys, err := c.read(first)
		require.NoError(t, err)
		assert.GreaterOrEqual(t, len(keys), full)
		for i := last; i < c.added; i++ {
			require.False(t, keys[fmt.Sprint("key", i+1)], "the backup has a later key")
		}
	}
}

func TestAStalledBackupFailsWithoutADisk(t *testing.T) {
	c := newFullCache(t, nil, "HSET")
	first := c.begin()
	c.replaceKeys(c.keys())
	_, err := c.read(first)
	assert.ErrorContains(t, err, "read too slowly")
	_, err = c.read(c.begin())
	assert.NoError(t, err)
}

func TestAStalledSnapshotWithoutADiskThrottlesWritersAndCompletes(t *testing.T) {
	c := newFullCache(t, nil, "SET")
	s := &snapshot{shard: Whole, to: c.receive}
	c.prepareSnapshot(s)
	new(actor.Hold).Start(func() { // as the journal does
		s.slice.cut = c.all.Cut()
		c.shardRefs[0].Tell(&s.slice)
	}, c.tokens...)
	first, full := <-c.parts, c.keys()
	for range 2500 {
		c.add()
	}
	assert.True(t, c.client.Obstructed())
	c.client.MakeWay()
	c.do("GET", "missing")
	assert.False(t, c.client.Obstructed())
	keys, err := c.read(first)
	require.NoError(t, err)
	assert.GreaterOrEqual(t, len(keys), full)
}

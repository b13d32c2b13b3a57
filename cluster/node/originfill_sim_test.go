package node_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

func TestOriginFillLoadsAllKeysOfAPattern(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 10, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = w.UpTo(time.Second)
		for i := range 30 {
			w.Origin.Change(fmt.Sprint("row:", i))
		}
		for range 7 { // the row is deleted after the origin has listed it
			w.Origin.Change("row:1x")
		}
		c := w.Direct()
		assert.Equal(t, ":1", c.Do("SETNX", "row:new", "x").String())
		assert.Equal(t, `"v1"`, c.Do("GET", "row:7").String())
		assert.Equal(t, ":10", c.Do("ORIGIN", "FILL", "row:1?").String())
		assert.Equal(t, ":12", c.Do("DBSIZE").String())
		assert.Equal(t, ":19", c.Do("ORIGIN", "FILL", "*").String())
		assert.Equal(t, ":31", c.Do("DBSIZE").String())
		w.Origin.Fails = 1
		for i := range 6 {
			c.Do("GET", fmt.Sprint("row:none", i))
		}
		assert.Contains(t, c.Do("ORIGIN", "FILL", "*").String(), "-ORIGIN row:* is down for 0s: connection refused")
	})
}

func TestOriginFillNeedsAnOrigin(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		assert.Equal(t, "-ORIGIN the settings have no origin", w.Direct().Do("ORIGIN", "FILL", "*").String())
	})
}

func TestOriginFillLoadsTheKeysOfOtherLinesIfOneIsBroken(t *testing.T) {
	settings := append(withOrigin("ttl 1h"), "--origin", "other:*", "postgres://simulated/other", "table", "others")
	nodetest.Run(t, nodetest.Options{Seeds: 10, Settings: settings}, func(t *testing.T, w *nodetest.World) {
		for i := range 5 {
			w.Origin.Change(fmt.Sprint("row:", i))
		}
		c := w.Direct()
		fill := func(pattern string) string {
			w.Origin.Fails = 1
			for i := range 6 {
				c.Do("GET", fmt.Sprint("other:", i))
			}
			w.Origin.Fails = 0
			return c.Do("ORIGIN", "FILL", pattern).String()
		}
		assert.Equal(t, ":3", fill("row:[0-2]"))
		assert.Contains(t, fill("*"), "-ORIGIN other:* is down for 0s: connection refused; 2 keys were loaded")
		assert.Equal(t, ":0", fill("none:*"))
	})
}

func TestStaleCopiesAreUsedOnlyWhileTheOriginIsDown(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Usual: 3, Seeds: 10, Settings: withOrigin("ttl 0 stale 1h")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = time.Second
		c := w.Direct()
		get := func(key string) string { return c.Do("GET", key).String() }
		keys := []string{"row:a", "row:b", "row:c", "row:d"}
		for _, key := range keys {
			w.Origin.Change(key)
			get(key)
		}
		c.Do("SET", "row:c", "client")
		for _, key := range keys {
			w.Origin.Change(key)
		}
		assert.Equal(t, ":2", c.Do("ORIGIN", "STALE", "row:[a-c]").String(), "a client has changed row:c")
		assert.Equal(t, []string{`"v2"`, `"client"`, `"v1"`, ":0"}, []string{get("row:a"), get("row:c"), get("row:d"), c.Do("EXISTS", "row:b").String()})
		w.RunFor(30 * time.Minute)
		w.Origin.Fails = 1
		assert.Equal(t, `"v1"`, get("row:b"))
		assert.Less(t, c.Do("TTL", "row:b").Int, int64(60))
		w.Origin.Fails = 0
		for range 30 {
			w.RunFor(time.Second)
			get("row:b")
		}
		assert.Equal(t, `"v2"`, get("row:b"))

		assert.Equal(t, ":3", c.Do("ORIGIN", "STALE", "*").String())
		assert.Equal(t, ":4", c.Do("DBSIZE").String())
		w.RunFor(time.Hour + time.Second)
		assert.Equal(t, ":1", c.Do("DBSIZE").String(), "stale copies must be deleted in the end")
		w.Origin.Fails = 1
		assert.Contains(t, get("row:b"), "-ORIGIN")
	})
}

func TestLoadedValuesOfADumpAreStaleCopiesIfTheServerFollowsTheirOrigin(t *testing.T) {
	for _, tt := range []struct{ follow, blocks bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
		follow := tt.follow
		settings := withOrigin("ttl 0 stale 1h")
		if follow {
			settings = followed("ttl 0 stale 1h")
		}
		nodetest.Run(t, nodetest.Options{Seeds: 10, Settings: settings}, func(t *testing.T, w *nodetest.World) {
			c := w.Direct()
			for i := range 30 {
				w.Origin.Change(fmt.Sprint("row:", i))
			}
			w.RunFor(time.Second) // the notices are over
			for i := range 30 {
				c.Do("GET", fmt.Sprint("row:", i))
			}
			c.Do("RPUSH", "row:list", "a", "b")
			c.Do("SET", "row:8", "client")
			c.Do("SET", "other", "x")
			c.Do("SELECT", "1")
			c.Do("SET", "row:0", "x")
			if tt.blocks {
				saveInBlocks(t, w, c)
			} else {
				assert.Equal(t, "+OK", c.Do("SAVE").String())
			}
			w.Origin.Change("row:0")
			w.Restart()
			c = w.Direct()
			get := func(key string) string { return c.Do("GET", key).String() }
			version := `"v1"`
			if follow {
				version = `"v2"`
			}
			assert.Equal(t, []string{version, `"x"`, `"client"`, ":2"}, []string{get("row:0"), get("other"), get("row:8"), c.Do("LLEN", "row:list").String()})
			w.Origin.Fails = 1
			assert.Equal(t, `"v1"`, get("row:7"))
			if !follow {
				assert.Equal(t, ":29", c.Do("ORIGIN", "STALE", "*").String(), "a restart must not forget which values were loaded")
			}
			c.Do("SELECT", "1")
			assert.Equal(t, `"x"`, get("row:0"))
		})
	}
}

// A dump of an earlier version, or of Redis, does not say which values were loaded.
func TestAllValuesOfAnOldDumpMayBeOutdated(t *testing.T) {
	var dump bytes.Buffer
	out, e := rdb.NewWriter(&dump, true), rdb.Encoder{}
	_, _ = out.Write(rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{}), 0))
	_, _ = out.Write(e.AppendString(nil, []byte("row:1"), []byte("old"), 0))
	require.NoError(t, out.Finish())
	nodetest.Run(t, nodetest.Options{Seeds: 3, Settings: followed("")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Change("row:1")
		file, err := w.Disk.Open("dump.rdb", vfs.Create)
		require.NoError(t, err)
		_, err = file.WriteAt(dump.Bytes(), 0)
		require.NoError(t, err)
		require.NoError(t, file.Close())
		w.Restart()
		assert.Equal(t, `"v1"`, w.Direct().Do("GET", "row:1").String())
	})
}

package node_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func followsLog(options string) []string {
	return []string{"--origin row:* postgres://simulated/db table t follow log ttl 1h absent 1h " + options}
}

// Commits are announced before they are visible, and the notices stall or end.
func TestNoRowIsOlderThanItsLagOrASync(t *testing.T) { // origin:O20
	const lag, slack = 2 * time.Second, 200 * time.Millisecond // for the log
	o := nodetest.Options{Node: maybeLogged, Seeds: 20, Settings: followsLog("lag 2s verify 20")}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		db, rows, keys := w.Origin, nodetest.NewRows(w), []string{"row:a", "row:b"}
		db.Slow = w.UpTo(30 * time.Millisecond)
		for i := 0; i < 40 && !w.Failed(); i++ {
			key, version := keys[w.Rand.IntN(2)], 0
			reader := rows.Reader(strconv.Itoa(i), 10, keys)
			db.Commit(key, func(v int) { version = v })
			w.Await("the commit", time.Minute, func() bool { return version != 0 })
			w.After(lag+slack, func() { db.Promise(key, version) })
			switch w.Rand.IntN(12) {
			case 0:
				db.CutOff()
			case 1:
				db.Stalled = true
				w.After(w.UpTo(4*lag), db.Resume)
			}
			if w.Pipeline([]string{"ORIGIN", "SYNC", "500", key}[:3+i%2]).Wait()[0] == "+OK" {
				db.Promise(key, version)
			}
			w.Await("the reader", time.Hour, reader.Done)
		}
		assert.NotZero(t, rows.Read)
		assert.Contains(t, w.Direct().Text("INFO", "origin"), ",wrong=0")
	})
}

func TestSyncSaysWhyItFails(t *testing.T) {
	inEachMode(t, followsLog("lag 0"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		assert.Equal(t, "+OK", do("ORIGIN SYNC 0"))
		assert.Contains(t, do("ORIGIN SYNC -1"), "timeout is negative")
		assert.Contains(t, do("ORIGIN SYNC 1 row:a row:b"), "syntax error")
		assert.Contains(t, do("ORIGIN SYNC 1 other"), `"other" has no origin with the option follow`)
		assert.Contains(t, do("EVAL return(redis.call('origin','sync',1)) 0"), "not allowed from script")
		assert.Contains(t, w.Pipeline(words("MULTI"), words("ORIGIN SYNC 1")).Wait()[1], "inside a transaction")
		w.Origin.Stalled = true
		assert.Contains(t, do("ORIGIN SYNC 100"), "within the timeout")
		w.Origin.Slow = time.Hour
		w.Origin.CutOff()
		assert.Regexp(t, `row:\* may have old values: .*connection reset`, do("ORIGIN SYNC 0"))
	})
}

func TestReadersMaySyncAndShareBarriers(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1, Settings: followsLog("")}, func(t *testing.T, w *nodetest.World) {
		w.RunFor(time.Second)
		w.Direct().Do(words("ACL SETUSER app on nopass %R~row:a +@read")...)
		w.Origin.Stalled = true
		var all []*nodetest.Pipeline
		for range 50 {
			sync := words("ORIGIN SYNC 0 row:a")
			all = append(all, w.Pipeline(words("AUTH app x"), sync, words("ORIGIN SYNC 0 row:b")))
		}
		w.RunFor(time.Minute)
		w.Origin.Resume()
		for _, p := range all {
			assert.Contains(t, fmt.Sprint(p.Wait()), "+OK +OK -NOPERM")
		}
		assert.Equal(t, 2, w.Origin.Syncs)
	})
}

func TestSyncCoversAChangeJustAfterAWriteBehind(t *testing.T) {
	inEachMode(t, writesBehind("ttl 1h follow yes"), func(t *testing.T, w *nodetest.World, _ func(string) string) {
		w.Origin.Slow = 30 * time.Millisecond
		d := w.Direct()
		for range 10 {
			require.Equal(t, "OK", d.Text("SET", "row:a", "own"))
			w.Await("the store", time.Minute, func() bool { return w.Origin.Values["row:a"] == "own" })
			w.Origin.Values["row:a"] = "other"
			w.Origin.Change("row:a")
			require.Equal(t, "OKother", d.Text("ORIGIN", "SYNC", "0")+d.Text("GET", "row:a"))
		}
	})
}

func TestLagLimitsTheAgeOfValuesAndMisses(t *testing.T) { // origin:O20
	inEachMode(t, followsLog("verify 0 stale 1h"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		require.Equal(t, "nil", do("GET row:a"))
		w.RunFor(10 * time.Second)
		require.Equal(t, "nil", do("GET row:a"))
		assert.Equal(t, 1, w.Origin.Loads["row:a"])

		w.Origin.Stalled = true
		for _, want := range []string{`"v1"`, `"v2"`, `"v3"`} {
			w.Origin.Change("row:a")
			w.RunFor(5 * time.Second)
			assert.Equal(t, want, do("GET row:a"))
		}
		assert.Contains(t, do("ORIGIN LIST"), "too late for lag 5s")
		assert.Regexp(t, `following=0,lag_usec=1\d{7},`, do("INFO origin"))

		w.Origin.Fails = 1
		w.RunFor(10 * time.Second)
		assert.Equal(t, `"v3"`, do("GET row:a"), "an outage obeys the option stale")
		w.Origin.Fails = 0
		w.Origin.Resume()
		w.RunFor(2 * time.Second)
		assert.Contains(t, do("INFO origin"), "following=1")
	})
}

func TestVerifyFindsAndDeletesWrongValues(t *testing.T) {
	inEachMode(t, followsLog("verify 10"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		for _, key := range []string{"row:right", "row:changed", "row:deleted", "row:own"} {
			w.Origin.Tamper(key)
			require.Equal(t, `"v1"`, do("GET "+key))
		}
		do("SET row:own mine")
		for range 6 {
			w.Origin.Tamper("row:deleted")
		}
		w.RunFor(3 * time.Second)
		w.Origin.Tamper("row:changed")
		w.RunFor(4 * time.Second)
		assert.Regexp(t, `verified=[4-9]\d,wrong=2\b`, do("INFO origin"))
		assert.Regexp(t, "origin-differs.*row:changed", do("HEALTH FINDINGS"))
		assert.Equal(t, `"v2"nil"mine"`, do("GET row:changed")+do("GET row:deleted")+do("GET row:own"))
	})
}

func TestStaleKeysLeaveOtherMissesCached(t *testing.T) {
	inEachMode(t, followsLog(""), func(t *testing.T, w *nodetest.World, do func(string) string) {
		for range 2 {
			require.Equal(t, "nilnil:0", do("GET row:a")+do("GET row:b")+do("ORIGIN STALE row:a*"))
		}
		assert.Equal(t, map[string]int{"row:a": 2, "row:b": 1}, w.Origin.Loads)
	})
}

package node_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/cluster/origin"
)

// reconnect invalidates all keys by a new connection for the notices.
func reconnect(w *nodetest.World) {
	w.Origin.CutOff()
	w.RunFor(2 * time.Second)
}

func TestALockedTableRevivesNoInvalidatedValue(t *testing.T) {
	inEachMode(t, followsLog("verify 0 stale 1h"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Tamper("row:a")
		require.Equal(t, `"v1"`, do("GET row:a"))
		w.Origin.Tamper("row:a")
		reconnect(w)
		w.Origin.Fault = func(string) (time.Duration, error) { return time.Second, assert.AnError }
		for range 10 {
			require.Equal(t, "+OK", do("ORIGIN SYNC 0"))
			require.Contains(t, do("GET row:a"), "is down")
			w.RunFor(300 * time.Millisecond)
		}
		w.Origin.Fault = nil
		w.RunFor(3 * time.Second)
		assert.Equal(t, `"v2"`, do("GET row:a"))
	})
}

func TestOneSlowLoadIsNoOutage(t *testing.T) {
	inEachMode(t, withOrigin("ttl 1h stale 1h"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Tamper("row:a")
		require.Equal(t, `"v1":1`, do("GET row:a")+do("ORIGIN STALE *"))
		w.Origin.Fault = func(string) (time.Duration, error) { return time.Second, assert.AnError }
		assert.Contains(t, do("GET row:a"), "is down")
		w.RunFor(time.Second)
		w.Origin.Fault = func(string) (time.Duration, error) { return 0, origin.ErrTimeout }
		assert.Contains(t, do("GET row:a"), "is down: no answer")
	})
}

func TestAnExpiredValueIsServedWhileOnlyTheNoticesWork(t *testing.T) {
	line := "--origin row:* postgres://simulated/db table t follow log ttl 4s stale 1h"
	inEachMode(t, []string{line}, func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Tamper("row:a")
		w.Origin.Tamper("row:b")
		require.Equal(t, `["v1" "v1"]`, fmt.Sprint(w.Pipeline(words("GET row:a"), words("GET row:b")).Wait()))
		w.Origin.Fails = 1
		w.RunFor(10 * time.Second)
		assert.Equal(t, `"v1"`, do("GET row:a"))
		reconnect(w)
		assert.Contains(t, do("GET row:b"), "is down")
	})
}

func TestAnEditedCopyFollowsItsRow(t *testing.T) {
	inEachMode(t, followsLog("verify 10"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		do("SET row:a:lock mine EX 600")
		w.Origin.Tamper("row:a")
		for i, edit := range []string{
			"APPEND row:a x", "SET row:a x", "SET row:a x EX 60", "EVAL redis.call('setrange',KEYS[1],0,'x') 1 row:a",
		} {
			inOnePipeline(w, "GET row:a; "+edit)
			w.RunFor(2 * time.Second)
			require.Contains(t, do("GET row:a"), "x", "verify leaves it alone")
			w.Origin.Tamper("row:a")
			reconnect(w)
			require.Equal(t, fmt.Sprintf(`"v%d"`, i+2), do("GET row:a"), edit)
		}
		assert.Equal(t, `"mine"`, do("GET row:a:lock"), "it has never been a copy")
		w.Origin.Tamper("row:a")
		w.RunFor(3 * time.Second)
		assert.Contains(t, do("INFO origin"), ",wrong=1,", "the new copy is verified again")
	})
}

func TestAnInvalidationOfAllKeysCoversUnsentWrites(t *testing.T) {
	inEachMode(t, writesBehind("ttl 1h follow yes"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Unwritable = "no right"
		do("SET row:a own")
		reconnect(w)
		w.Origin.Unwritable, w.Origin.Stalled = "", true
		w.Await("the store", time.Minute, func() bool { return w.Origin.Values["row:a"] == "own" })
		w.RunFor(time.Second)
		assert.Equal(t, ":0", do("EXISTS row:a"), "other columns may have changed")
	})
}

func TestWatchSeesAnInsertedRow(t *testing.T) {
	for name, tt := range map[string]struct {
		settings []string
		insert   func(w *nodetest.World)
	}{
		"notice":   {followsLog(""), func(w *nodetest.World) { w.Origin.Change("row:a") }},
		"all keys": {followsLog(""), reconnect},
		"load": {withOrigin("absent 1s"), func(w *nodetest.World) {
			w.Origin.Tamper("row:a")
			w.RunFor(2 * time.Second)
			inOnePipeline(w, "GET row:a")
		}},
	} {
		inEachMode(t, tt.settings, func(t *testing.T, w *nodetest.World, _ func(string) string) {
			aborts := func(between func(*nodetest.World)) bool {
				c := w.Direct()
				c.Do("WATCH", "row:a")
				require.True(t, c.Do("GET", "row:a").Null)
				between(w)
				w.RunFor(time.Second)
				c.Do("MULTI")
				c.Do("SET", "{row:a}admitted", "yes")
				return c.Do("EXEC").Null
			}
			assert.False(t, aborts(func(w *nodetest.World) { w.Origin.Change("row:b") }), name)
			assert.True(t, aborts(tt.insert), name)
		})
	}
}

func TestAWrittenRowLeavesAfterTheTTL(t *testing.T) {
	for _, settings := range [][]string{withWrites("ttl 4s expires ends"), writesBehind("ttl 4s expires ends")} {
		inEachMode(t, settings, func(t *testing.T, w *nodetest.World, do func(string) string) {
			for _, writes := range []string{"SET row:a own EX 86400", "SET row:a own; EXPIRE row:a 86400"} {
				inOnePipeline(w, writes)
				w.RunFor(2 * time.Second)
				w.Origin.Values["row:a"] = "other"
				assert.Equal(t, `"own"`, do("GET row:a"), writes)
				w.RunFor(3 * time.Second)
				assert.Equal(t, `"other"`, do("GET row:a"), writes)
			}
			do("SET row:b own EX 3")
			for range 6 {
				w.RunFor(time.Second)
				do("EXPIRE row:b 3")
			}
			assert.Equal(t, 1, w.Origin.Loads["row:b"], "a sliding TTL does not keep the copy")
		})
	}
}

func TestRepeatedInvalidationsRaiseAFinding(t *testing.T) {
	inEachMode(t, followsLog("verify 0"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		inOnePipeline(w, "ORIGIN STALE row:*; ORIGIN STALE row:a*")
		for range 4 {
			require.NotContains(t, do("HEALTH FINDINGS"), "origin-invalidated")
			reconnect(w)
		}
		assert.Regexp(t, `invalidated_connect=5,.*invalidated_command=1\b`, do("INFO origin"))
		assert.Regexp(t, `origin-invalidated.*row:\*.*connection`, do("HEALTH FINDINGS"))
		assert.Contains(t, do("ORIGIN LIST"), "invalidated repeatedly, because the connection")
	})
}

func TestVerifyAcceptsAnotherOrderUnlessTheQueryHasOne(t *testing.T) {
	for order, wrong := range map[string]string{"": ",wrong=1,", " ORDER BY 1": ",wrong=2,"} {
		line := `--origin row:* postgres://simulated/db follow log verify 10 rows 9 depends t(a) ` +
			`get "SELECT b FROM t WHERE a = $1` + order + `"`
		inEachMode(t, []string{line}, func(t *testing.T, w *nodetest.World, do func(string) string) {
			w.Origin.Values = map[string]string{"row:a": "[1,2,2]", "row:b": "[1,2,2]"}
			inOnePipeline(w, "GET row:a; GET row:b")
			w.Origin.Values = map[string]string{"row:a": "[2,1,2]", "row:b": "[2,1,1]"}
			w.RunFor(4 * time.Second)
			assert.Contains(t, do("INFO origin"), wrong, order)
		})
	}
}

func TestAnIndexIsWholeAgainAfterAMigration(t *testing.T) {
	line := "--origin row:* postgres://simulated/db table t as hash follow log ttl 0 verify 0"
	for _, fault := range []error{origin.Unreadable{Reason: "no such table"}, assert.AnError} {
		inEachMode(t, []string{line}, func(t *testing.T, w *nodetest.World, do func(string) string) {
			for i := range 20 {
				w.Origin.Tamper(fmt.Sprint("row:", i))
			}
			require.Equal(t, "+OK:20", do("FT.CREATE i PREFIX 1 row: SCHEMA a TAG")+do("ORIGIN FILL *"))
			w.Origin.Fault = func(string) (time.Duration, error) { return time.Millisecond, fault }
			w.Origin.Tamper("row:new")
			reconnect(w)
			w.RunFor(time.Minute)
			w.Origin.Fault = nil
			w.RunFor(3 * time.Second)
			for i := range 20 {
				require.Equal(t, ":1", do(fmt.Sprint("EXISTS row:", i)), fault)
			}
			assert.Equal(t, ":1", do("EXISTS row:new"), fault)
		})
	}
}

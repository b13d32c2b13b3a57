package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

// withTokens runs a scene in which the origin forbids caching, and gives each load the next of t1, t2, and so on.
func withTokens(t *testing.T, settings []string, scene func(*testing.T, *nodetest.World, func(string) string)) {
	inEachMode(t, settings, func(t *testing.T, w *nodetest.World, _ func(string) string) {
		w.Origin.Once = func(key string) []byte {
			if strings.HasSuffix(key, "none") {
				return nil
			}
			return fmt.Append(nil, "t", w.Origin.Loads[key])
		}
		scene(t, w, func(commands string) string { return inOnePipeline(w, commands) })
	})
}

func TestEachReadOfAnUncacheableValueLoadsIt(t *testing.T) { // origin:O2
	withTokens(t, withOrigin("ttl 1h"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		for _, tt := range [][2]string{
			{"GET row:{a}", `"t1"`},
			{"GET row:{a}; GET row:{a}; GET row:{a}b", `"t2" "t3" "t1"`},
			{"MGET row:{a} row:{a}b {a}other row:{a}", `["t4" "t2" nil "t4"]`},
			{"MULTI; GET row:{a}; STRLEN row:{a}; EXEC", `+OK +QUEUED +QUEUED ["t5" :2]`},
			{"EVAL return(redis.call('get',KEYS[1])) 1 row:{a}", `"t6"`},
			{"GETDEL row:{a}; GETEX row:{a} EX 9; SETNX row:{a} x", `"t7" "t8" :0`},
			{"SET {a}n 1; GET row:{a}; INCR {a}n; DEL {a}n", `+OK "t10" :2 :1`},
			{"WATCH row:{a}; GET row:{a}; MULTI; DEL {a}n; EXEC", `+OK "t11" +OK +QUEUED [:0]`},
			{"GET row:{a}none; GET row:{a}none", "nil nil"},
			{"GET {a}n; GET row:{a}b; DEL {a}n", `nil "t3" :0`},
			{"KEYS *{a}*", "[]"},
		} {
			assert.Equal(t, tt[1], do(tt[0]), tt[0])
		}
		assert.Equal(t, 2, w.Origin.Loads["row:{a}none"])
		assert.Equal(t, ":1", do("INCR row:{a}none"), "a write may create a missing key")

		w.Origin.Broken = map[string]bool{"row:{a}bad": true}
		assert.Equal(t, "-ORIGIN row:* is down: internal error", do("MGET row:{a} row:{a}bad"))
		assert.Equal(t, 12, w.Origin.Loads["row:{a}"])
	})
}

func TestConcurrentReadersShareNoUncacheableValue(t *testing.T) { // origin:O2
	withTokens(t, withOrigin("ttl 1h"), func(t *testing.T, w *nodetest.World, _ func(string) string) {
		w.Origin.Slow = 400 * time.Millisecond // one after another, the loads would exceed the timeout
		var readers []*nodetest.Pipeline
		var got, want []string
		for i := range 40 {
			readers = append(readers, w.Pipeline([]string{[]string{"GET", "GETDEL"}[i%2], "row:a"}))
			want = append(want, fmt.Sprintf(`"t%d"`, i+1))
		}
		for _, r := range readers {
			got = append(got, r.Wait()...)
		}
		assert.ElementsMatch(t, want, got)
	})
}

func TestNoWriteStoresAnUncacheableValue(t *testing.T) { // origin:O2
	const refused = "-ORIGIN refused: the service forbids caching"
	withTokens(t, withOrigin("ttl 1h"), func(t *testing.T, _ *nodetest.World, do func(string) string) {
		for _, commands := range []string{
			"APPEND row:{a} x", "SET row:{a} x XX", "COPY row:{a} {a}copy", "MULTI; GET row:{a}; INCR {a}n; EXEC",
			"EVAL return(redis.call('set',KEYS[2],redis.call('get',KEYS[1]))) 2 row:{a} {a}copy",
		} {
			assert.Contains(t, do(commands), refused, commands)
		}
		assert.Equal(t, "[]", do("KEYS *{a}*"))
		assert.Equal(t, `+OK "own"`, do("SET row:{a} own; GET row:{a}"))
	})
	withTokens(t, writesBehind("ttl 1h"), func(t *testing.T, _ *nodetest.World, do func(string) string) {
		assert.Contains(t, do("GETDEL row:a"), refused)
		assert.Equal(t, `+OK :2`, do("SET row:a 1; INCR row:a"))
	})
}

func TestAnUncacheableValueCanBeWrittenThrough(t *testing.T) { // origin:O2
	withTokens(t, withOrigin("ttl 1h write through"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Values["row:b"], w.Origin.Values["row:c"] = "old", "old"
		assert.Equal(t, `:0 "t2" :0`, do("SETNX row:a x; GET row:a; EXISTS row:a"))
		assert.Equal(t, ":3", do("APPEND row:a x"))
		assert.Equal(t, `"t1"`, do("GETDEL row:b"))
		assert.Equal(t, ":1", do("DEL row:c"))
		assert.Equal(t, `+OK +QUEUED +QUEUED ["t1" :3]`, do("MULTI; GET row:d; APPEND row:d y; EXEC"))
		assert.Equal(t, map[string]string{"row:a": "t3x", "row:d": "t1y"}, w.Origin.Values)

		var writers []*nodetest.Pipeline
		for range 5 {
			writers = append(writers, w.Pipeline(words("APPEND row:e z")))
		}
		for _, p := range writers {
			p.Wait()
		}
		assert.Regexp(t, `^t\d+zzzzz$`, w.Origin.Values["row:e"], "no write may build on an outdated value")

		// The second writer's own load reads the value before the first writer deletes it, and ends afterward.
		w.Origin.Values["row:f"] = "old"
		w.Origin.Once = func(key string) []byte {
			if value, ok := w.Origin.Values[key]; ok {
				return []byte(value)
			}
			return nil
		}
		w.Origin.Fault = func(key string) (time.Duration, error) {
			return time.Duration(w.Origin.Loads[key]) * 100 * time.Millisecond, nil
		}
		first := w.Pipeline(words("GETDEL row:f"))
		w.RunFor(50 * time.Millisecond)
		assert.Equal(t, ":1", do("APPEND row:f z"))
		assert.Equal(t, []string{`"old"`}, first.Wait())
	})
}

func TestAnUncacheableValueReplacesACachedOne(t *testing.T) { // origin:O2
	inEachMode(t, withOrigin("ttl 1h stale 1h"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Change("row:a")
		assert.Equal(t, `"v1":1`, do("GET row:a")+do("ORIGIN STALE row:*"))
		w.Origin.Once = func(string) []byte { return []byte("secret") }
		assert.Equal(t, `"secret":0`, do("GET row:a")+do("EXISTS row:a"))
		w.Origin.Fails = 1
		assert.Contains(t, do("GET row:a"), "is down")
	})
}

func TestAClientKeepsNoCopyOfAnUncacheableValue(t *testing.T) { // origin:O2
	withTokens(t, withOrigin("ttl 1h"), func(t *testing.T, w *nodetest.World, _ func(string) string) {
		got := ""
		delay := func() time.Duration { return time.Millisecond }
		line := w.Line(w.Host(), w.Node, delay, func(r nodetest.Reply) { got += r.Value.String() }, func() {})
		line.Send([]byte("HELLO 3\r\nCLIENT TRACKING ON\r\nGET row:a\r\n"))
		w.RunFor(500 * time.Millisecond)
		line.Close()
		assert.Contains(t, got, `"t1">["invalidate" ["row:a"]]`)
	})
}

func TestSortEndsIfItsKeysAreUncacheable(t *testing.T) { // origin:O2
	o := nodetest.Options{Node: maybeLogged, Seeds: 4, Settings: withOrigin("ttl 1h")}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Origin.Once = func(key string) []byte { return map[string][]byte{"row:a": []byte("1")}[key] }
		assert.Equal(t, ":1 [nil]", inOnePipeline(w, "RPUSH l none; SORT l ALPHA GET row:*"))
		assert.Contains(t, inOnePipeline(w, "RPUSH l a; SORT l ALPHA GET row:*"), "a key cannot be loaded")
	})
}

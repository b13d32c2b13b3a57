package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestACommandThatKeepsAValueLeavesItACopy(t *testing.T) {
	inEachMode(t, withOrigin("ttl 1h"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Change("row:a")
		for _, tt := range [][2]string{
			{"GETEX row:a EX 1800", ":1"},
			{"GETEX row:a", ":1"},
			{"SETNX row:a x", ":1"},
			{"INCR row:a", ":1"}, // it fails
			{"COPY row:a {row:a}copy", ":1"},
			{"EVAL return(redis.call('getex',KEYS[1],'persist')) 1 row:a", ":1"},
			{"APPEND row:a x", ":0"},
			{"SET row:a v2", ":0"},
			{"SETBIT row:a 0 1", ":0"},
		} {
			inOnePipeline(w, "DEL row:a; GET row:a; "+tt[0])
			assert.Equal(t, tt[1], do("ORIGIN STALE row:*"), tt[0])
		}
	})
}

func TestARowThatExpiresLaterLeavesAfterTheTTL(t *testing.T) {
	settings := withWrites("ttl 10s stale 1h expires ends")
	inEachMode(t, settings, func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Values["row:a"], w.Origin.Lifetimes = "1", map[string]time.Duration{"row:a": time.Hour}
		assert.Equal(t, `"1" :3600 :0`, inOnePipeline(w, "GET row:a; TTL row:a; EXPIRE row:a 60 GT"))
		w.Origin.Values["row:a"] = "2"
		for range 12 {
			w.RunFor(time.Second)
			assert.Equal(t, ":1 :1", inOnePipeline(w, "EXISTS row:a; STRLEN row:a"), "a hot key is refreshed")
		}
		assert.Equal(t, `"2"`, do("GET row:a"))

		w.Origin.Fails = 1
		w.RunFor(20 * time.Second)
		assert.Equal(t, `"2"`, do("GET row:a"), "in an outage")
		w.Origin.Fails = 0
		delete(w.Origin.Values, "row:a")
		w.RunFor(time.Second)
		assert.Equal(t, "nil", do("GET row:a"))
	})
}

func TestAStaleCopyEndsWithTheOutage(t *testing.T) {
	inEachMode(t, withWrites("ttl 1h stale 1h"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		const read = "GET row:changed; GET row:deleted"
		for _, outage := range []time.Duration{0, 3 * time.Second, 12 * time.Second} {
			inOnePipeline(w, "SET row:changed old; SET row:deleted old; ORIGIN STALE row:*")
			w.Origin.Values, w.Origin.Fails = map[string]string{"row:changed": "new"}, 1
			assert.Equal(t, `"old" "old"`, inOnePipeline(w, read))
			w.RunFor(outage)
			w.Origin.Fails = 0
			w.RunFor(time.Second)
			assert.Equal(t, `"new" nil`, inOnePipeline(w, read), "after %v", outage)
		}
	})
}

func TestACachedNilIsInvalidated(t *testing.T) {
	for _, tt := range []struct {
		settings []string
		lost     bool // the notice
	}{{followed("absent 1h"), false}, {followed("absent 1h"), true}, {withOrigin("absent 1s"), false}} {
		inEachMode(t, tt.settings, func(t *testing.T, w *nodetest.World, do func(string) string) {
			c := w.Direct()
			for _, command := range []string{"HELLO 3", "CLIENT TRACKING on", "GET row:a", "GET other"} {
				c.Do(words(command)...)
			}
			assert.Contains(t, do("INFO stats"), "tracking_total_keys:2")
			if tt.lost {
				w.Origin.CutOff()
			}
			w.Origin.Change("row:a")
			w.RunFor(2 * time.Second)
			assert.Contains(t, do("INFO stats"), "tracking_total_keys:1")
		})
	}
}

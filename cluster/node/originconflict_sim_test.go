package node_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestAWriteThroughBeginsWithThePresentRow(t *testing.T) { // origin:O5
	inEachMode(t, withWrites("ttl 1h timeout 2s"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		for _, tt := range [][3]string{
			{"INCR row:a; INCR row:a; GET row:a", `:11 :12 "12"`, "12"},
			{"MULTI; INCR row:a; INCR row:a; EXEC", "+OK +QUEUED +QUEUED [:11 :12]", "12"},
			{"WATCH row:a; GET row:a; MULTI; SET row:a 2; EXEC", `+OK "1" +OK +QUEUED nil`, "10"},
			{"SET row:a 2 IFEQ 1", "nil", "10"},
			{"GETDEL row:a", `"10"`, ""},
			{"SET row:a 2", "+OK", "2"},
		} {
			do("SET row:a 1")
			w.Origin.Values["row:a"] = "10"
			assert.Equal(t, tt[1], inOnePipeline(w, tt[0]))
			assert.Equal(t, tt[2], w.Origin.Values["row:a"], tt[0])
		}
		stores, n := w.Origin.Stores, 100
		w.Origin.Slow, w.Origin.Rival = 50*time.Millisecond, func() {
			n++
			w.Origin.Values["row:a"] = strconv.Itoa(n)
		}
		assert.Regexp(t, "^-ORIGIN (refused: other writers|a key cannot be loaded)", do("INCR row:a"))
		assert.Equal(t, stores, w.Origin.Stores)
	})
}

func TestExpireReachesAKeyThatIsNotCached(t *testing.T) {
	for _, line := range []string{"postgres://simulated/db table rows expires ends", "redis://simulated"} {
		settings := []string{"--origin row:* " + line + " write through"}
		inEachMode(t, settings, func(t *testing.T, w *nodetest.World, do func(string) string) {
			w.Origin.Values["row:a"] = "1"
			assert.Equal(t, "+OK +QUEUED [:0] :0", inOnePipeline(w, "MULTI; PERSIST row:a; EXEC; EXPIRE row:a 9 XX"))
			do("FLUSHALL")
			assert.Equal(t, ":1 :0 :1", inOnePipeline(w, "EXPIRE row:a 99 NX; EXPIRE row:a 9 NX; PERSIST row:a"))
			assert.Equal(t, []string{"row:a 1", "row:a 1"}, w.Origin.History)
		})
	}
}

func TestAConflictDoesNotAbortTheNextTransaction(t *testing.T) {
	inEachMode(t, withWrites("ttl 1h timeout 2s"), func(t *testing.T, w *nodetest.World, do func(string) string) {
		const attempt = "WATCH row:a; GET row:a; MULTI; SET row:a 2; EXEC"
		for range 50 {
			do("SET row:a 1")
			w.Origin.Values["row:a"] = "10"
			got := inOnePipeline(w, attempt+"; "+attempt)
			require.Equal(t, `+OK "1" +OK +QUEUED nil +OK "10" +OK +QUEUED [+OK]`, got)
		}
	})
}

package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

// inOnePipeline sends commands that are separated by semicolons, and joins their replies.
func inOnePipeline(w *nodetest.World, commands string) string {
	var all [][]string
	for command := range strings.SplitSeq(commands, "; ") {
		all = append(all, words(command))
	}
	return strings.Join(w.Pipeline(all...).Wait(), " ")
}

func TestAllReadsGetRowsThatChangeDuringEachLoad(t *testing.T) { // origin:O4
	followed := []string{"--origin row:* redis://simulated follow yes timeout 10s"}
	inEachMode(t, followed, func(t *testing.T, w *nodetest.World, do func(string) string) {
		w.Origin.Busy = 1000
		const v = `("v\d+"|nil)`
		for _, tt := range [][2]string{
			{"GET row:{a}1", v},
			{"MGET row:{a}1 row:{a}2 {a}other", `\[` + v + " " + v + ` nil\]`},
			{"MULTI; GET row:{a}1; STRLEN row:{a}2; EXEC", `\+OK \+QUEUED \+QUEUED \[` + v + ` :\d\]`},
			{"SET {a}n 1; MGET row:{a}1 {a}n; INCR {a}n", `\+OK \[` + v + ` "1"\] :2`},
			{"EVAL_RO return(redis.call('get',KEYS[1])) 1 row:{a}1", v},
			{"EXISTS row:{a}1 row:{a}2", ":0"},
		} {
			assert.Regexp(t, "^"+tt[1]+"$", inOnePipeline(w, tt[0]))
		}
		assert.Contains(t, do("APPEND row:b x"), "at the moment", "a write must not use an outdated value")
		w.RunFor(time.Second)
		w.Origin.Busy = 15
		assert.Regexp(t, `^:\d$`, do("APPEND row:b x"), "a write waits for as long as the timeout allows")
	})
}

func TestALoanShowsNoHalfOfAWrite(t *testing.T) { // origin:O15
	for _, settings := range [][]string{withWrites("ttl 1h"), writesBehind("ttl 1h")} {
		inEachMode(t, settings, func(t *testing.T, w *nodetest.World, do func(string) string) {
			write := func(n int) {
				do(fmt.Sprintf("MSET {a}row:1 %d {a}row:2 %[1]d", n))
				do("ORIGIN WAIT 9000")
				do("PEXPIRE {a}row:1 0")
			}
			write(0)
			w.Origin.Slow, w.Origin.Busy = 10*time.Millisecond, 3 // these loads take 5 s
			reader := w.Pipeline(words("MGET {a}row:1 {a}row:2"))
			for range 2 {
				w.RunFor(200 * time.Millisecond)
				do("ORIGIN STALE {a}row:1") // it outdates the load
			}
			w.RunFor(200 * time.Millisecond)
			assert.Equal(t, 3, w.Origin.Loads["{a}row:1"], "the reader would borrow the value of this load")
			write(1)
			assert.Equal(t, []string{`["1" "1"]`}, reader.Wait())
		})
	}
}

func TestAClientKeepsNoCopyOfALoan(t *testing.T) { // origin:O4
	followed := []string{"--origin row:* redis://simulated follow yes"}
	inEachMode(t, followed, func(t *testing.T, w *nodetest.World, _ func(string) string) {
		w.Origin.Busy = 3
		got := ""
		delay := func() time.Duration { return time.Millisecond }
		line := w.Line(w.Host(), w.Node, delay, func(r nodetest.Reply) { got += r.Value.String() }, func() {})
		line.Send([]byte("HELLO 3\r\nCLIENT TRACKING ON\r\nGET row:a\r\n"))
		w.RunFor(2 * time.Second)
		line.Close()
		assert.Regexp(t, `"v[12]">\["invalidate" \["row:a"\]\]`, got)
	})
}

package node_test

import (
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

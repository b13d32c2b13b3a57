package clustertest

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestScenarioZScanIsCompleteAcrossAFailover(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		const members = 1000
		add := []string{"ZADD", "z"}
		for i := range members {
			add = append(add, strconv.Itoa(i), "m"+strconv.Itoa(i))
		}
		first := w.leaderOf(0)
		require.Equal(t, ":1000", w.talk(first).do(add...))
		begun := w.talk(first).do("ZSCAN", "z", "0", "COUNT", "500")
		first.crash(false)
		w.pass(calmTime)
		rest := w.talk(w.leaderOf(0)).do("ZSCAN", "z", strings.Split(begun, `"`)[1], "COUNT", "1000")
		seen := map[string]bool{}
		for _, member := range regexp.MustCompile(`m\d+`).FindAllString(begun+rest, -1) {
			seen[member] = true
		}
		assert.Equal(t, members, len(seen))
	})
}

package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/level"
)

// logLines returns the number of lines with some words that the servers have logged.
func (w *World) logLines(words string) (n int) {
	for label, count := range w.labels {
		if strings.HasPrefix(label, "log: ") && strings.Contains(label, words) {
			n += count
		}
	}
	return n
}

// Without a record, an edit looks the same as an old file after ACL SETUSER, so the cluster cannot apply it.
func TestScenarioEveryStartupReportsAnEditThatHasNotTakenEffect(t *testing.T) {
	simtest.Slow(t)
	const differs, unlisted = "differ from this node's configuration", "that this node's configuration lacks"
	p := inMemory
	p.Upgrades = true
	runConfigured(t, p, 1, withFile("app >old"), func(t *testing.T, w *World) {
		restart := func(rules string, warnings int) {
			t.Helper()
			before, others := w.logLines(differs), w.logLines(unlisted)
			w.rebootAll(withFile("app " + rules))
			require.Equal(t, warnings, w.logLines(differs)-before)
			require.Equal(t, len(w.servers), w.logLines(unlisted)-others, "viewer may be a deleted line")
		}
		restart(">new", 3)
		require.Equal(t, "+OK", w.administer(w.servers[0], "CLUSTER LEVEL "+strconv.Itoa(level.ConfiguredUsers)))
		w.pass(time.Second)
		restart(">new", 3)
		restart(">new +get", 3)
		w.requireLogins(t, []string{"app old"}, "app new")

		require.Equal(t, "+OK", w.administer(w.servers[0], "ACL SETUSER app resetpass >new"))
		restart(">new +get", 0)
		restart(">newer +get", 0)
		w.requireLogins(t, []string{"app newer"}, "app old", "app new")
	})
}

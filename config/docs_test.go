package config

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUsageBeginsWithEachModeAndTenSettings(t *testing.T) {
	head := strings.Join(strings.Split(Usage(), "\n")[:24], "\n") // as much as a small terminal shows
	var modes []string
	for _, m := range regexp.MustCompile(`(?m)^  duva (.*)`).FindAllStringSubmatch(head, -1) {
		c := load(t, strings.Fields(m[1])...)
		modes = append(modes, "cluster "+value(c, "cluster")+", replicated "+value(c, "replicated"))
	}
	require.Len(t, modes, 4, "the last example has --init")
	assert.Equal(t, []string{"cluster no, replicated no", "cluster no, replicated yes", "cluster yes, replicated no"},
		modes[:3])

	settings := regexp.MustCompile(`(?m)^  (--\S+) (\S+)  `).FindAllStringSubmatch(head, -1)
	assert.Len(t, settings, 10)
	for _, m := range settings {
		load(t, m[1], m[2])
	}
}

func TestHelpFitsATerminal(t *testing.T) {
	short := wantSummary{}.Usage()
	assert.LessOrEqual(t, strings.Count(short, "\n"), 30)
	for line := range strings.SplitSeq(short+Usage(), "\n") {
		assert.LessOrEqual(t, len(line), usageColumns, line)
	}
}

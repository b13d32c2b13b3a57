package manual

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	alertRow      = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|")
	concatenation = regexp.MustCompile(`"\s*\+\s*"`)
	logCall       = regexp.MustCompile(`\.(?:Info\(|Warn\(|Error\(|Log\(context\.Background\(\), \w+, )"([^"]*)"`)
)

// logMessages returns the constant parts of the server's log messages, one on each line.
func logMessages(t *testing.T) string {
	var all strings.Builder
	for name, source := range read(t, `^cluster/.*\.go$`) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		for _, call := range logCall.FindAllStringSubmatch(concatenation.ReplaceAllString(source, ""), -1) {
			all.WriteString(call[1] + "\n")
		}
	}
	return all.String()
}

// Operators alert on these phrases, so rewording one would silence their alerts.
func TestTheServerLogsTheMessagesThatAreWorthAnAlert(t *testing.T) {
	const page = ".docs/monitoring.md"
	_, table, found := strings.Cut(pages(t)[page], "\n| message |")
	require.True(t, found, "%s has no table of messages", page)
	table, _, _ = strings.Cut(table, "\n\n")
	rows, messages := alertRow.FindAllStringSubmatch(table, -1), logMessages(t)
	require.Len(t, rows, 10)
	for _, row := range rows {
		assert.True(t, strings.Contains(messages, row[1]), "no log message contains %q", row[1])
	}
}

// The manual of 1.0.0 quotes these phrases, and programs may match them.
func TestTheServerLogKeepsItsReleasedPhrases(t *testing.T) {
	messages := logMessages(t)
	for _, phrase := range []string{
		"Ready to accept connections",
		"continues as a member of its cluster",
		"dropped the damaged end of the log",
		"no UDP packets of a node arrive",
		"no other node of the cluster answers",
		"the disk of the log does not write",
		"the disk of the log is full",
		"waiting for the cluster",
	} {
		assert.True(t, strings.Contains(messages, phrase), "no log message contains %q", phrase)
	}
}

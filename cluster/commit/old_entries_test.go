package commit

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// oldLog is a case in testdata/old_entries.txt: entries that only earlier releases write, and their effect.
type oldLog struct {
	entries [][]byte
	replies map[string]string // by command
}

// oldLogs returns the cases by name.
func oldLogs(t *testing.T) map[string]oldLog {
	text, err := os.ReadFile("testdata/old_entries.txt")
	require.NoError(t, err)
	unquote := func(quoted string) string {
		s, err := strconv.Unquote(strings.TrimSpace(quoted))
		require.NoError(t, err, quoted)
		return s
	}
	all := map[string]oldLog{}
	for _, block := range strings.Split(string(text), "\n\n== ")[1:] {
		name, lines, _ := strings.Cut(block, "\n")
		log := oldLog{replies: map[string]string{}}
		for line := range strings.Lines(lines) {
			if data, ok := strings.CutPrefix(line, "entry "); ok {
				log.entries = append(log.entries, []byte(unquote(data)))
				continue
			}
			command, reply, _ := strings.Cut(line, " -> ")
			log.replies[command] = unquote(reply)
		}
		all[name] = log
	}
	require.NotEmpty(t, all)
	return all
}

func TestOldEntriesKeepTheirEffect(t *testing.T) {
	for name, log := range oldLogs(t) {
		r := newScripted(1)
		for _, data := range log.entries {
			r.apply(data)
		}
		require.NotEmpty(t, log.replies, name)
		for command, want := range log.replies {
			c := r.replica.request(command)
			r.executor.space.Run(c.Batch)
			assert.Equal(t, []string{want}, c.replies(), "%s: %s", name, command)
		}
	}
}

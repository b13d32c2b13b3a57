package admincli

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// outputFile is a standard output of some kind.
type outputFile struct {
	strings.Builder
	mode fs.FileMode
}

func (o *outputFile) Stat() (fs.FileInfo, error) {
	return fstest.MapFS{"out": {Mode: o.mode}}.Stat("out")
}

func TestOnlyATerminalGetsTheTableOfPrefixes(t *testing.T) {
	const wire = "*2 *6 +prefix +page: +keys :120000 +sampled :1 *6 +prefix +\x1b\t +keys :7 +sampled :1 "
	reply, _, err := resp.Decode([]byte(strings.ReplaceAll(wire, " ", "\r\n")))
	require.NoError(t, err)
	printed := func(mode fs.FileMode, command ...string) string {
		out := &outputFile{mode: mode}
		require.NoError(t, printReply(out, command, reply, time.Time{}))
		return out.String()
	}
	assert.Equal(t, `    keys  prefix
  120000  "page:"
       7  "\x1b\t"
`, printed(fs.ModeCharDevice, "MEMORY", "prefixes"))

	const lines = "prefix\npage:\nkeys\n120000\nsampled\n1\nprefix\n\x1b\t\nkeys\n7\nsampled\n1\n"
	assert.Equal(t, lines, printed(fs.ModeNamedPipe, "MEMORY", "PREFIXES"))
	assert.Equal(t, lines, printed(0, "MEMORY", "PREFIXES"), "a file")
	assert.Equal(t, lines, printed(fs.ModeCharDevice, "MEMORY", "STATS"))
}

func TestOnlyATerminalGetsReadableFindings(t *testing.T) {
	const wire = "*1 *12 +id +node-dead +severity +warning +since :60000 +subject +a\x1b " +
		"+meaning +Down. +advice +Start. "
	findings, _, err := resp.Decode([]byte(strings.ReplaceAll(wire, " ", "\r\n")))
	require.NoError(t, err)
	printed := func(mode fs.FileMode, reply resp.Value) string {
		out := &outputFile{mode: mode}
		require.NoError(t, printReply(out, []string{"health", "FINDINGS"}, reply, time.Unix(400, 0)))
		return out.String()
	}
	assert.Equal(t, "WARNING: node-dead (a ), began 5 minutes ago\n  Problem: Down.\n  Advice:  Start.\n",
		printed(fs.ModeCharDevice, findings))
	assert.Equal(t, "id\nnode-dead\nseverity\nwarning\nsince\n60000\nsubject\na\x1b\nmeaning\nDown.\nadvice\nStart.\n",
		printed(fs.ModeNamedPipe, findings))

	none := resp.Value{Kind: resp.KindArray}
	assert.Equal(t, "All is well: this node has no findings.\n", printed(fs.ModeCharDevice, none))
	assert.Empty(t, printed(fs.ModeNamedPipe, none))
}

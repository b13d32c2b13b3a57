package control

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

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
		require.NoError(t, printReply(out, command, reply))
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

package netio

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// addVectors creates the vector set v. Its graph takes about a second for 20,000 elements.
func (n *testNode) addVectors(t *testing.T, count int) {
	add := "for i = 1, ARGV[1] do redis.call('VADD', KEYS[1], 'VALUES', 3, i % 97, i % 89, i % 83 - 40, i) end return 1"
	require.Equal(t, ":1\r\n", n.ask("EVAL", add, "1", "v", fmt.Sprint(count)))
}

func TestASlowDumpEndsWhenItsClientIsGone(t *testing.T) {
	takeHalfCloseForGone(t)
	n := startNode(t, "tcp")
	n.addVectors(t, 20_001)
	c := n.dial()
	c.send("DUMP v\r\nPING\r\n")
	c.closeWrite()
	assert.Regexp(t, `^-ERR DUMP was canceled.*\r\n\+PONG\r\n$`, fmt.Sprintf("%.200s", c.rest()))
}

func TestShutdownDoesNotWaitForLongReads(t *testing.T) {
	n := startNode(t, "tcp")
	n.addVectors(t, 5000)
	const dumps = 2000 // several minutes
	c := n.dial()
	c.send("MULTI\r\n" + strings.Repeat("DUMP v\r\n", dumps) + "EXEC\r\n")
	for must(c.in.ReadString('\n'))[0] != '*' { // until EXEC has run
	}
	before := n.node.System().Elapsed()
	n.server.Shutdown(0)
	assert.Less(t, n.node.System().Elapsed()-before, patience)
}

func TestABackupShowsSignsOfLifeWhileItComputesAGraph(t *testing.T) {
	n := startNode(t, "tcp")
	n.addVectors(t, 20_001)
	empty := 0
	_, err := n.server.writeWhole(t.Context(), writerFunc(func(b []byte) (int, error) {
		if len(b) == 0 {
			empty++
		}
		return len(b), nil
	}))
	require.NoError(t, err)
	assert.Positive(t, empty)
}

func TestAnEmptyWriteTricklesAByte(t *testing.T) {
	var out bytes.Buffer
	w, part := trickleWriter{to: &out}, strings.Repeat("0123456789", trickleBytes)
	for _, b := range []string{part, "", "", "end", ""} {
		before := out.Len()
		assert.Equal(t, len(b), must(w.Write([]byte(b))))
		assert.Greater(t, out.Len(), before)
	}
	require.NoError(t, w.flush())
	assert.True(t, out.String() == part+"end")
}

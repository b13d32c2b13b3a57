package cache

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestXInfoStreamLooksAtAllNodesOnlyInOldLogEntries(t *testing.T) {
	tc, filling := newTestClient(t), strings.Repeat("x", 5000) // each entry has a node
	for i := range 256 {
		tc.do("XADD", "events", "1-"+strconv.Itoa(i), "a", filling)
	}
	// The tree has a node for the common bytes, one that branches, and one for each id.
	for level, nodes := range map[uint8]int{10: 2 + 256, 11: 2 * (2 + 128), 0: 2 * (2 + 128)} {
		var r resp.Reply
		args := bytes.Fields([]byte("XINFO STREAM events"))
		c := tc.call(tc.table.Resolve(args, &r), args, &r)
		c.Level = level
		tc.run(c)
		assert.Contains(t, string(r.AppendTo(nil)[:200]), "radix-tree-nodes\r\n:"+strconv.Itoa(nodes)+"\r\n", level)
	}
}

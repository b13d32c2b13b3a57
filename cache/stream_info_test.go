package cache

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestXInfoStreamEstimatesOnlyInOldLogEntries(t *testing.T) {
	tc, filling := newTestClient(t), strings.Repeat("x", 2200) // each entry has a node
	for i := range 10_000 {
		tc.do("XADD", "events", "1-"+strconv.Itoa(i), "a", filling)
	}
	tc.do("XADD", "events", "2-0", "a", filling)
	// The first ids have a node for their common bytes, 41 that branch, and one each. The last id adds four.
	for level, nodes := range map[uint8]int{10: 10_043, 11: 10_046, 0: 10_046} {
		var r resp.Reply
		args := bytes.Fields([]byte("XINFO STREAM events"))
		c := tc.call(tc.table.Resolve(args, &r), args, &r)
		c.Level = level
		tc.run(c)
		assert.Contains(t, string(r.AppendTo(nil)[:200]), "radix-tree-nodes\r\n:"+strconv.Itoa(nodes)+"\r\n", level)
	}
}

package session

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/session/pieces"
	"duva/resp"
)

func TestADividedReplyIsRefusedOnlyIfItsCopiesExceedTheMachine(t *testing.T) {
	var r Round
	r.sizes = Sizes{Bounds: &resp.Bounds{Shared: &resp.Shared{Room: func() int64 { return 100 << 20 }}}}
	for bytes, refused := range map[int64]bool{24 << 20: false, 30 << 20: true} {
		d := division{bytes: bytes}
		d.collect(&r)
		assert.Equal(t, refused, d.errText != "", bytes)
	}
}

// withoutRoom returns a client of a machine that has no memory for long replies.
func withoutRoom() *client {
	w := newWorld()
	w.round = NewRound(w.layout, Sizes{Bounds: &resp.Bounds{Shared: &resp.Shared{Room: func() int64 { return 0 }}}})
	return w.connect()
}

const longReplies = 20 // of 1 MiB each

func longBulk() []byte { return resp.AppendBulkString(nil, strings.Repeat("v", 1<<20)) }

func TestADividedTransactionThatWritesKeepsAllItsReplies(t *testing.T) {
	c := withoutRoom()
	r := c.world.round
	c.multi = &transaction{}
	for range longReplies {
		args := bytes.Fields([]byte("GETDEL k"))
		c.multi.queue = append(c.multi.queue, queued{cmd: c.world.shared.Table.Find(args), args: args})
	}
	c.divideTxn(r, nil)
	d := c.division
	d.bytes = longReplies << 20
	d.collect(r)
	require.Empty(t, d.errText)
	for i := range d.txn.commands {
		d.txn.commands[i].reply = longBulk()
	}
	c.concludeDivision(r)
	assert.Greater(t, r.mine.Len(), longReplies<<20)
}

func TestAForwardedTransactionThatWritesKeepsAllItsReplies(t *testing.T) {
	c := withoutRoom()
	r := c.world.round
	c.Filled(copy(c.Buffer(), "MULTI\r\n"+strings.Repeat("GETDEL k\r\n", longReplies)+"EXEC\r\n"))
	for c.Next(r, micros, 1) != Exec {
		r.Reset()
	}
	answer := fmt.Appendf(nil, "*%d\r\n%s", longReplies, bytes.Repeat(longBulk(), longReplies))
	var whole pieces.Replies
	whole.Add(answer)
	require.True(t, r.AnswerExec(&whole))
	assert.Greater(t, r.batches[0].Reply.Len(), longReplies<<20)
}

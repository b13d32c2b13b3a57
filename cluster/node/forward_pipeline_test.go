package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/ledger"
	"duva/cluster/session/pieces"
)

// manualLine lets a test pass on the pieces of an answer.
type manualLine struct {
	Line
	received func(piece []byte, sent bool, err error)
}

func (l *manualLine) Send(_ int8, _ []byte, _ int, f func([]byte, bool, error)) { l.received = f }
func (l *manualLine) Receive(_ []byte, f func([]byte, bool, error))             { l.received = f }

func TestUnreadMessagesGiveWayToALongForwardedReply(t *testing.T) {
	n := startOn(t, Ports{Memory: 48 << 20}, "--maxmemory", "16mb")
	subscriber := fallBehind(t, obedientClient(t, n), 14)
	tickNow(n)
	require.Empty(t, subscriber.DisconnectReason())

	line, reply := new(manualLine), []byte("+"+strings.Repeat("r", 60_000)+"\r\n")
	n.forwardInPieces(line, 2, nil, 1000, func(*pieces.Replies, bool, error) {})
	for range 200 {
		line.received(reply, true, nil)
	}
	tickNow(n)
	assert.Equal(t, furthestBehind, subscriber.DisconnectReason())

	line.received(nil, true, errNobody)
	assert.Zero(t, n.memory.sheet().Bytes[ledger.Forwarded])
}

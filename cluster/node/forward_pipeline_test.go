package node

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/command/pieces"
	"duva/cluster/internal/ledger"
	"duva/resp"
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

	noise := make([]byte, 60_000) // it does not compress
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	line, reply := new(manualLine), resp.AppendBulk(nil, noise)
	n.forwardInPieces(line, 2, nil, 1000, func(*pieces.Replies, bool, error) {})
	for range 200 {
		line.received(reply, true, nil)
	}
	tickNow(n)
	assert.Equal(t, furthestBehind, subscriber.DisconnectReason())

	line.received(nil, true, errNobody)
	assert.Zero(t, n.memory.sheet().Bytes[ledger.Forwarded])
}

func TestOnlyASmallMachineCompressesAForwardedReply(t *testing.T) {
	const replies = 300
	reply := "+" + strings.Repeat("r", 70_000) + "\r\n"
	for ram, packs := range map[int64]bool{48 << 20: true, 1 << 30: false} {
		n, line := startOn(t, Ports{Memory: ram}, "--maxmemory", "16mb"), new(manualLine)
		var held int64
		n.forwardInPieces(line, 2, nil, replies, func(answer *pieces.Replies, _ bool, _ error) {
			held = n.memory.sheet().Bytes[ledger.Forwarded]
			for range replies {
				require.Equal(t, reply, string(answer.Next()))
			}
		})
		for range replies {
			line.received(append(make([]byte, 0, answerPieceBytes), reply...), true, nil)
		}
		assert.Equal(t, packs, held < 16<<20, "%d of %d bytes", held, ram)
		assert.Zero(t, n.memory.sheet().Bytes[ledger.Forwarded])
	}
}

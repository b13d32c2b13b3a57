package netio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheRepliesToAForwardedPipelineArriveInPieces(t *testing.T) {
	a, b, n := newTestPeer(t, 1), newTestPeer(t, 2), startNode(t, "tcp")
	b.SetServer(n.server)
	long, pieces := strings.Repeat("x", 20*pieceBytes), make(chan string, 1)
	n.ask("SET", "k", long)
	received := func(piece []byte, _ bool, err error) {
		assert.NoError(t, err)
		assert.Less(t, len(piece), 3*pieceBytes)
		pieces <- string(piece)
	}
	send := func() *line {
		l := a.Line(b.address).(*line)
		l.Send(2, []byte(request("GET", "k")+request("PING")), 2, received)
		return l
	}
	abandoned := send()
	<-pieces
	abandoned.Close()
	n.alone() // no other client must get the unread replies

	l, want := send(), bulk(long)+"+PONG\r\n"
	defer l.Close()
	got := <-pieces
	for len(got) < len(want) && !t.Failed() {
		l.Receive(nil, received)
		got += <-pieces
	}
	require.True(t, want == got)
}

package node

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestQueuedMessagesAreNotMoved(t *testing.T) {
	var p pieces
	var want []byte
	first := map[*byte]bool{}
	for i := range 300 {
		b := []byte(strings.Repeat("m", 1+i%100*1000))
		p.add(b)
		want = append(want, b...)
		first[&p.list[len(p.list)-1][0]] = true
	}
	assert.True(t, bytes.Equal(want, bytes.Join(p.list, nil)))
	assert.Equal(t, len(want), p.bytes)
	for _, piece := range p.list {
		assert.True(t, first[&piece[0]], "the piece has moved")
		delete(first, &piece[0])
	}
	assert.Empty(t, first, "a piece has moved")
}

func TestSubscribersShareAMessage(t *testing.T) {
	message := []byte(">3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n")
	var a, b pieces
	a.share(message)
	b.share(message)
	assert.Same(t, &message[0], &a.list[0][0])
	b.share(message)
	assert.Equal(t, string(message)+string(message), string(bytes.Join(b.list, nil)))
	assert.Same(t, &message[0], &b.list[1][0])
	assert.Equal(t, 2*len(message), b.bytes)

	c := Client{switched: true} // from RESP3 to RESP2
	assert.Equal(t, "*"+string(message[1:]), string(c.adapt(a.list[0])))
	assert.Equal(t, byte('>'), message[0], "the message of the others has changed")
}

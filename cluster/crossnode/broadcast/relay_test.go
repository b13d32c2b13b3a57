package broadcast

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTheRecentWritesOfASilentPeerAreRelayed(t *testing.T) {
	for name, tt := range map[string]struct {
		peer Peer
		now  time.Duration
		want []string
	}{
		"it is heard":       {Peer{Link: 1, Heard: true}, WaitTimeout, nil},
		"it has died":       {Peer{}, keptTime, []string{"relayed:last"}},
		"it was idle first": {Peer{}, 2 * keptTime, nil},
	} {
		a, b, c := newEnd(), newEnd(), newEnd()
		a.Publish(Message{Text: make([]byte, recentBytes), Place: entryAt(1)}, 0, nil)
		a.Publish(Message{Text: []byte("last"), Place: entryAt(2)}, 0, nil)
		a.publish("plain", 0)
		a.pass(b, 0)
		b.SetPeers([]Peer{tt.peer})
		b.Tick(tt.now)
		b.Tick(tt.now)
		b.pass(c, tt.now)
		assert.Equal(t, tt.want, c.got, name)
	}
}

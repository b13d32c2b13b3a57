package replica

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

// throttledRate returns the bytes per second that a followerThrottle admits in the long run. Clients offer 100 MB/s,
// and after two seconds a peer begins to receive a message in each millisecond.
func throttledRate(l raft.Laggard, b backlog, m raft.Message) (rate int) {
	var p followerThrottle
	write := &submitted{Data: make([]byte, 100_000)}
	for now := second; now < 20*second; now += raft.Millisecond {
		if now < 3*second {
			p.follow(now, raft.Laggard{}, b)
		} else {
			p.sent(&m)
			p.follow(now, l, b)
		}
		if !p.admit(now, write) {
			continue
		}
		write.since = now
		if now >= 10*second {
			rate += len(write.Data) / 10
		}
	}
	return rate
}

func TestWritesFollowTheProgressOfALaggard(t *testing.T) {
	entries := func(bytes int) raft.Message { return raft.Message{Entries: []raft.Entry{{Data: make([]byte, bytes)}}} }
	chunk := raft.Message{Data: make([]byte, 80_000)}
	peer, loader := raft.Laggard{Replica: 2}, raft.Laggard{Replica: 2, Installing: true}
	memory := backlog{bytes: loadRate / 8, free: 6e6, data: loadRate}

	assert.InEpsilon(t, 100e6, throttledRate(raft.Laggard{}, memory, raft.Message{}), 0.01, "no laggard")
	assert.InEpsilon(t, 20e6, throttledRate(peer, backlog{}, entries(40_000)), 0.01, "entries")
	assert.InEpsilon(t, 20e6, throttledRate(peer, backlog{}, chunk), 0.01, "a file")
	assert.InEpsilon(t, 100e6, throttledRate(peer, backlog{}, entries(2000)), 0.01, "a far slower peer with a disk")
	assert.InEpsilon(t, 5e6, throttledRate(peer, memory, chunk), 0.01, "a stream")
	assert.InEpsilon(t, 3e6, throttledRate(loader, memory, raft.Message{}), 0.01, "its installation")
	assert.Equal(t, 100_000, throttledRate(peer, memory, raft.Message{}), "no write waits for more than a second")
}

package peer

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/bufpool/bulk"
	"duva/raft"
)

// keepingLinks keep the end of each body without a copy, as a slow connection does.
type keepingLinks struct {
	links
	ends [][]byte
}

func (l *keepingLinks) QueueCopy(to raft.NodeID, kind Kind, begin, end []byte) {
	l.QueueJoined(to, kind, slices.Clone(begin), end)
}

func (l *keepingLinks) QueueJoined(to raft.NodeID, kind Kind, begin, end []byte) {
	l.Queue(to, kind, begin)
	l.ends = append(l.ends, end)
}

func (l *keepingLinks) Queue(_ raft.NodeID, kind Kind, body []byte) {
	l.kinds, l.bodies = append(l.kinds, kind), append(l.bodies, body)
}

func (l *keepingLinks) messages(t *testing.T) (all []*raft.Message) {
	var r Messages
	for i, body := range l.bodies {
		if i < len(l.ends) {
			body = slices.Concat(body, l.ends[i])
		}
		r.Frames = append(r.Frames, Frame{Kind: Pulse}, Frame{Kind: l.kinds[i], Body: body})
	}
	for body, ok := r.Next(); ok; body, ok = r.Next() {
		m, err := ParseMessage(body, nodeA, repl)
		require.NoError(t, err)
		all = append(all, &m)
	}
	return all
}

func TestBundlesKeepTheOrderOfMessages(t *testing.T) {
	half := appendOf(1, maxBundleBytes/2)
	sent := []*raft.Message{appendOf(2, 9), heartbeat(), half, half, appendOf(1, maxBundleBytes), heartbeat()}
	for understood, want := range map[bool][]Kind{
		true:  {Bundle, Bundle, RaftData, Bundle},
		false: slices.Repeat([]Kind{RaftData}, len(sent)),
	} {
		var l keepingLinks
		s := Sender{Links: &l, Bundles: func() bool { return understood }}
		for _, m := range sent {
			s.SendRoutine(nodeB, m)
		}
		s.Flush()
		s.Flush()
		assert.Equal(t, want, l.kinds)
		assert.Equal(t, sent, l.messages(t))
		assert.Equal(t, 1, l.flushes)
	}
}

func TestAQueuedFrameDoesNotReferToARecycledEntry(t *testing.T) {
	for _, size := range []int{1, 4 << 10, Shared, bulk.RecycledBytes} {
		var l keepingLinks
		s, m := Sender{Links: &l}, appendOf(2, size)
		s.Send(nodeB, m)
		m.Entries[1].Data[0]++
		assert.Equal(t, []*raft.Message{appendOf(2, size)}, l.messages(t))
	}
}

func FuzzBundle(f *testing.F) {
	for _, seed := range []string{"\x01", "\x01\x00\x00\x00a\x00", "\xff\xff\xff\xffa", "\x02\x00\x00\x00a"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		r, at := Messages{Frames: []Frame{{Kind: Bundle, Body: body}}}, 0
		for m, ok := r.Next(); ok; m, ok = r.Next() {
			require.Less(t, at, len(body))
			if at += lengthBytes + len(m); len(m) > 0 {
				require.Equal(t, body[at-len(m):at], m)
			}
		}
	})
}

package peer

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/raft"
)

func atDoor(node raft.NodeID, level int, door Door) Options {
	opt := Options{Self: identity(node), Door: door, Purpose: Data}
	opt.Self.Level = level
	return opt
}

// converse runs a handshake to its end. It returns the first error, and the frames that the dialled node has sent.
func converse(t *testing.T, dial, accept Options) (answers [][]byte, err error) {
	d, send := Dial(dial)
	a := Accept(accept)
	for err == nil && send != nil {
		if send, err = a.Next(frame(t, send)); send != nil {
			answers = append(answers, send)
		}
		if err == nil && send != nil {
			send, err = d.Next(frame(t, send))
		}
	}
	assert.Equal(t, err == nil, a.Done && d.Done)
	return answers, err
}

func TestALockedNodeTalksOnlyToNodesWithACommonKey(t *testing.T) {
	locked, old := Door{Keys: []Key{{1}, {2}}, Locked: true}, DoorLevel-1
	for name, tt := range map[string]struct {
		dial, accept Options
		want         string
	}{
		"no demands":           {atDoor(nodeA, DoorLevel, Door{}), atDoor(nodeB, DoorLevel, Door{Keys: locked.Keys}), ""},
		"an old release":       {atDoor(nodeA, old, Door{}), atDoor(nodeB, DoorLevel, Door{Keys: locked.Keys}), ""},
		"a common key":         {atDoor(nodeA, DoorLevel, Door{Keys: []Key{{3}, {2}}, Locked: true}), atDoor(nodeB, DoorLevel, locked), ""},
		"no key":               {atDoor(nodeA, DoorLevel, Door{}), atDoor(nodeB, DoorLevel, locked), "the dialled node has a password"},
		"another key":          {atDoor(nodeA, DoorLevel, Door{Keys: []Key{{3}}}), atDoor(nodeB, DoorLevel, locked), "the dialled node has a password"},
		"nobody has a key":     {atDoor(nodeA, DoorLevel, Door{}), atDoor(nodeB, DoorLevel, Door{Locked: true}), "the dialled node has a password"},
		"the dialled lacks it": {atDoor(nodeA, DoorLevel, locked), atDoor(nodeB, DoorLevel, Door{}), "the dialling node has a password"},
		"an old dialler":       {atDoor(nodeA, old, Door{}), atDoor(nodeB, DoorLevel, locked), "upgrade that node"},
		"an old acceptor":      {atDoor(nodeA, DoorLevel, locked), atDoor(nodeB, old, Door{}), "upgrade that node"},
		"no TLS":               {atDoor(nodeA, DoorLevel, Door{}), atDoor(nodeB, DoorLevel, Door{Encrypted: true}), "accepts only TLS"},
	} {
		for _, tt.dial.Purpose = range []Purpose{Beat, Data, Ask, Client, Copy} {
			_, err := converse(t, tt.dial, tt.accept)
			if mayAsk := tt.dial.Purpose == Ask && !tt.accept.Door.Locked && !tt.accept.Door.Encrypted; tt.want == "" || mayAsk {
				assert.NoError(t, err, "%s, purpose %d", name, tt.dial.Purpose)
			} else {
				assert.ErrorContains(t, err, tt.want, "%s, purpose %d", name, tt.dial.Purpose)
			}
		}
	}
}

func TestAStrangerGetsNothingThatDependsOnAPassword(t *testing.T) {
	stranger := atDoor(nodeA, DoorLevel, Door{Keys: []Key{{9}}})
	one, _ := converse(t, stranger, atDoor(nodeB, DoorLevel, Door{Keys: []Key{{1}}, Locked: true}))
	other, _ := converse(t, stranger, atDoor(nodeB, DoorLevel, Door{Keys: []Key{{2}}, Locked: true}))
	require.Len(t, one, 2)
	assert.Equal(t, one, other)
}

func TestAnOldReleaseGetsTheSecretAsItReadsTheFile(t *testing.T) {
	const file, clean = "\ufeffs3cret", "s3cret"
	upgraded, old, other := atDoor(nodeA, DoorLevel, Door{}), atDoor(nodeB, DoorLevel-1, Door{}), atDoor(nodeB, DoorLevel, Door{})
	upgraded.Secret, upgraded.OldSecret, old.Secret, other.Secret = []byte(clean), []byte(file), []byte(file), []byte(clean)
	for _, pair := range [][2]Options{{upgraded, old}, {old, upgraded}, {upgraded, other}} {
		_, err := converse(t, pair[0], pair[1])
		assert.NoError(t, err)
	}
}

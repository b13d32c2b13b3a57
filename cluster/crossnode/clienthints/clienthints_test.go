package clienthints

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// wire keeps the frames for a single peer.
type wire struct{ frames [][]byte }

var peer NodeID

func (w *wire) Peers() []NodeID             { return []NodeID{peer} }
func (w *wire) Holders(int) []NodeID        { return w.Peers() }
func (w *wire) Send(_ NodeID, frame []byte) { w.frames = append(w.frames, frame) }

func (w *wire) take() (frames [][]byte) {
	frames, w.frames = w.frames, nil
	return frames
}

// boards are two connected boards. Clients wait at the far one.
type boards struct {
	near, far *Board
	out, back wire
}

func newBoards(tickets ...Ticket) *boards {
	b := new(boards)
	b.near, b.far = NewBoard(&b.out, 7), NewBoard(&b.back, 99)
	for _, t := range tickets {
		b.far.Join(1, t)
	}
	return b
}

// tick delivers all frames, and returns the number of clients in queue 1 that the near board knows.
func (b *boards) tick(now time.Duration) int {
	b.far.Tick(now)
	for len(b.back.frames) > 0 {
		for _, frame := range b.back.take() {
			b.near.HandleFrame(peer, frame, now)
		}
		for _, frame := range b.out.take() {
			b.far.HandleFrame(peer, frame, now)
		}
	}
	clients, _ := b.near.Ahead(1, math.MaxInt64)
	return clients
}

func TestOnlyOlderTicketsAreAhead(t *testing.T) {
	b := newBoards(30, 10, 20)
	b.far.Join(2, 5)
	b.tick(0)
	clients, oldest := b.near.Ahead(1, 30)
	assert.Equal(t, 2, clients)
	assert.Equal(t, Ticket(10), oldest)
	assert.Equal(t, Ticket(31), b.near.Draw(3), "a slow clock")
}

func TestABoardRecoversFromALostFrame(t *testing.T) {
	b := newBoards(10, 20, 30, 40)
	assert.Equal(t, 4, b.tick(0))
	b.far.Leave(1, 10)
	assert.Equal(t, 3, b.tick(Period))
	b.far.Leave(1, 20)
	b.far.Flush()
	b.back.take()
	assert.Equal(t, 2, b.tick(2*Period))
}

func TestDistrustEndsAndSilentNodesAreForgotten(t *testing.T) {
	b := newBoards(10, 20)
	b.tick(0)
	b.near.Distrust(1, 10, 0)
	assert.Zero(t, b.tick(distrustTime-1))
	assert.Equal(t, 2, b.tick(distrustTime))
	b.near.Tick(distrustTime + silentTime + 1)
	assert.True(t, b.near.Idle())
}

func TestANodeAnnouncesALimitedNumberOfTickets(t *testing.T) {
	b := newBoards()
	for range maxPlaces + 1 {
		b.far.Join(1, b.far.Draw(0))
	}
	assert.Equal(t, maxPlaces, b.tick(0))
}

func TestListsOfReadsFollowTheSpeedOfTheLink(t *testing.T) {
	var out, back wire
	sender, receiver, now := NewReads(&out), NewReads(&back), time.Duration(0)
	lastOf := func(lists int, trip time.Duration) (bytes int) {
		for range lists {
			now += Period
			sender.Send(map[NodeID][]byte{peer: make([]byte, MaxReadBytes)}, now)
			bytes = len(receiver.HandleFrame(peer, out.take()[0], 0))
			sender.HandleFrame(peer, back.take()[0], now+trip)
		}
		return bytes
	}
	assert.Equal(t, MaxReadBytes, lastOf(10, 60*time.Millisecond), "distance alone cuts nothing")
	assert.Equal(t, minReadBytes, lastOf(5, 90*time.Millisecond))
	assert.Equal(t, MaxReadBytes, lastOf(10, 60*time.Millisecond))
	now += receiptTimeout
	assert.Equal(t, minReadBytes, lastOf(1, 0))
}

func FuzzFrames(f *testing.F) {
	f.Add(newFrame(allFrame, 1, place{1, 5}.appendTo(nil)), newFrame(changesFrame, 2, place{1, -5}.appendTo(nil)))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		board, reads := NewBoard(new(wire), 0), NewReads(new(wire))
		for _, frame := range [][]byte{first, second} {
			board.HandleFrame(peer, frame, 0)
			reads.HandleFrame(peer, frame, 0)
		}
		clients, _ := board.Ahead(1, math.MaxInt64)
		assert.LessOrEqual(t, clients*placeBytes, len(first)+len(second))
	})
}

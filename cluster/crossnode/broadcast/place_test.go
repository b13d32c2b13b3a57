package broadcast

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// aroundRewind returns the messages of entries 2 and 3, between which the clock of the log was set back by an hour.
func aroundRewind() (early, next Message) {
	early, next = named("2"), named("3")
	early.Place.Time += time.Hour.Milliseconds()
	next.After = early.Place
	return early, next
}

func TestALateRelayFromBeforeARewindCostsNoSubscriber(t *testing.T) {
	l := newListeners()
	early, next := aroundRewind()
	l.Add(early)
	l.Add(next)
	l.Expect(early, "")
	assert.Equal(t, "2 3 4", l.play("wait A:4"))
}

func TestALateStreamRepeatsNoMessageFromBeforeARewind(t *testing.T) {
	l := newListeners()
	early, next := aroundRewind()
	l.Expect(early, "")
	l.Expect(next, "")
	l.play("grace")
	l.Add(early)
	l.Add(next)
	assert.Equal(t, "2 3 4", l.play("A:4 wait"))
}

func TestARewindHidesNoMessageOfANewLog(t *testing.T) {
	l := newListeners()
	early, next := aroundRewind()
	l.Add(early)
	l.Add(next)
	l.Add(Message{Channel: []byte("new"), Place: Place{Index: 1, Time: l.Now() + 500}})
	assert.Equal(t, "2 3 new", l.play("wait"))
}

func TestAReplayShowsARewindFromBeforeTheStart(t *testing.T) {
	l := newListeners()
	early, next := aroundRewind()
	l.Reset(next.Place)
	l.Expect(early, "")
	l.Applied(early.Place)
	assert.Equal(t, "4", l.play("+3 A:4 wait"))
}

func TestAStartPublishesNoOldMessageFromBeforeARewind(t *testing.T) {
	l := &listeners{began: 1500}
	l.Merger = NewMerger(l)
	early, _ := aroundRewind()
	l.Expect(early, "")
	l.Applied(early.Place)
	assert.Equal(t, "4", l.play("+3 wait A:4 wait"))
}

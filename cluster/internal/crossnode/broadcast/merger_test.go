package broadcast

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// listeners records the calls of a Merger. Each message has one subscriber.
type listeners struct {
	*Merger
	got   []string
	local bool
}

// newListeners returns a Merger that has passed the message of entry 1.
func newListeners() *listeners {
	l := new(listeners)
	l.Merger = NewMerger(l, 0)
	l.Add(Message{Place: entryAt(1)})
	l.got = nil
	return l
}

func (l *listeners) Count(Message) int       { return 1 }
func (l *listeners) Drop(m Message)          { l.got = append(l.got, "drop:"+string(m.Channel)) }
func (l *listeners) DropAll()                { l.got = append(l.got, "drop") }
func (l *listeners) ReadLocally(uint32) bool { return l.local }

func (l *listeners) Push(m Message) int {
	l.got = append(l.got, string(m.Channel))
	return 1
}

func entryAt(index int) Place { return Place{Index: uint64(index), Time: 1000} }

// named returns the message of the entry with a number, which follows the entry before it, or else a plain message.
func named(name string) Message {
	m := Message{Channel: []byte(name)}
	if n, err := strconv.Atoi(name); err == nil {
		m.Place, m.After = entryAt(n), entryAt(n-1)
	}
	return m
}

// play runs steps: A:2 arrives in stream A, +2 is applied by the replica, and wait lets Patience pass.
func (l *listeners) play(steps string) string {
	for step := range strings.FieldsSeq(steps) {
		switch {
		case step == "wait":
			for range patientTicks {
				l.Tick()
			}
		case step[0] == '+':
			l.Applied(named(step[1:]), true)
		default:
			m := named(step[2:])
			m.Stream = uint64(step[0])
			l.Add(m)
		}
	}
	return strings.Join(l.got, " ")
}

func TestMergerKeepsTheOrderOfTheLogAndOfEachStream(t *testing.T) {
	for steps, want := range map[string]string{
		"A:2 B:3 A:x":             "2 3 x",
		"B:3 B:y A:x A:2":         "x 2 3 y",
		"C:4 B:3 A:2":             "2 3 4",
		"B:3 C:z A:2":             "2 3 z",
		"+2 +3 B:3 A:2 wait":      "2 3",
		"A:2 +2 wait":             "2",
		"B:3 wait A:2 A:4":        "drop 3 4",
		"+2 +3 B:3 wait A:2":      "drop:2 3",
		"+2 wait A:2 B:3":         "drop:2 3",
		"+3 wait":                 "drop drop:3",
		"A:4 A:2 B:3 wait":        "drop 4",
		"+2 +3 +4 C:4 B:3 wait":   "drop:2 3 4",
		"B:3 B:y C:z wait C:last": "drop 3 y z last",
	} {
		l := newListeners()
		assert.Equal(t, want, l.play(steps), steps)
		assert.False(t, l.Busy(), steps)
	}
}

func TestMergerWaitsForAReplicaThatClientsRead(t *testing.T) {
	l := newListeners()
	l.local = true
	assert.Empty(t, l.play("A:2 A:x"))
	assert.Equal(t, "2 x", l.play("+2"))
	assert.Equal(t, "2 x drop:3", l.play("A:3 wait"))
}

func TestMergerMissesNoMessageThatIsOlderThanItself(t *testing.T) {
	l := newListeners()
	l.Reset(999)
	assert.Equal(t, "drop 7", l.play("A:7 wait"), "that one is younger than the Merger")

	l = newListeners()
	l.Reset(1000)
	assert.Empty(t, l.play("+4 +5 wait"), "a replay")
	assert.Equal(t, "7", l.play("A:7 wait"))
	assert.Equal(t, "7 drop:6", l.play("B:6"), "it was not older than the Merger after all")
}

func TestMergerFollowsASplitAndALogThatBeginsAnew(t *testing.T) {
	l := newListeners()
	l.Add(Message{Channel: []byte("child"), Place: Place{Shard: 5, Index: 4, Time: 1000}, After: entryAt(2), Stream: 1})
	assert.Equal(t, "2 child", l.play("A:2"))
	l.Add(Message{Channel: []byte("anew"), Place: Place{Index: 1, Time: 2000}})
	assert.Equal(t, "2 child anew", l.play(""))
}

func TestAFullMergerDoesNotWait(t *testing.T) {
	l := newListeners()
	l.play("B:3")
	assert.Equal(t, 1, l.Add(Message{Channel: []byte("long"), Text: make([]byte, mostWaitingBytes)}))
	assert.Equal(t, "drop 3 long", l.play(""))
}

func TestPlacesTravelWithTheirMessage(t *testing.T) {
	sent := frame{kind: message, flags: placed, count: 1, channel: []byte("c"), text: []byte("text")}
	sent.place, sent.after = Place{1, 2, 3, 4}, Place{5, 6, 7, 8}
	body := sent.encode()
	got, ok := parse(body)
	assert.True(t, ok)
	assert.Equal(t, sent, got)
	_, ok = parse(body[:headBytes+placeBytes])
	assert.False(t, ok)

	stored, err := ParsePlace(sent.place.String())
	assert.NoError(t, err)
	assert.Equal(t, sent.place, stored)
}

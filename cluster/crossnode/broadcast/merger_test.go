package broadcast

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// listeners records the calls of a Merger. Each message has one subscriber.
type listeners struct {
	*Merger
	got   []string
	local bool
	holds bool
	lives bool
	texts []string
	ahead Lead

	began   int64
	alone   bool
	none    bool
	drained bool
	hears   uint64 // a stream

	received ['D']uint64 // by stream
}

// newListeners returns a Merger that has passed the message of entry 1.
func newListeners() *listeners {
	l := new(listeners)
	l.Merger = NewMerger(l)
	l.Add(Message{Place: entryAt(1)})
	l.got, l.texts = nil, nil
	return l
}

func (l *listeners) Count(Message) int       { return 1 }
func (l *listeners) Drop(m Message)          { l.got = append(l.got, "drop:"+string(m.Channel)) }
func (l *listeners) DropAll()                { l.got = append(l.got, "drop") }
func (l *listeners) Replicates(uint32) bool  { return l.holds }
func (l *listeners) Lives(uint64) bool       { return l.lives }
func (l *listeners) ReadLocally(uint32) bool { return l.local }

func (l *listeners) Hears(stream uint64) bool      { return stream == l.hears }
func (l *listeners) Received(stream uint64) uint64 { return l.received[stream] }

func (l *listeners) Push(m Message) int {
	l.got, l.texts = append(l.got, string(m.Channel)), append(l.texts, string(m.Text))
	return 1
}

func (l *listeners) Now() int64                 { return 2000 }
func (l *listeners) Began() int64               { return l.began }
func (l *listeners) Alone() bool                { return l.alone }
func (l *listeners) None() bool                 { return l.none }
func (l *listeners) Ask() time.Duration         { return 1 }
func (l *listeners) Drained(time.Duration) bool { return l.drained }

func (l *listeners) PushLogged(m Message) {
	l.ahead.Note(&m)
	l.Push(m)
}

func (l *listeners) DropAhead(m Message) {
	if l.ahead.Overtook(&m) {
		l.Drop(m)
	}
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

// play runs steps: A:2 arrives in stream A, +2 is applied by the replica, and wait or grace let that time pass.
// B:y<A1 has the first message of stream A as a cause, and <A1 awaits it.
func (l *listeners) play(steps string) string {
	for step := range strings.FieldsSeq(steps) {
		step, cause, _ := strings.Cut(step, "<")
		var causes []Cause
		if cause != "" {
			causes = []Cause{{Stream: uint64(cause[0]), Number: uint64(cause[1] - '0')}}
		}
		switch {
		case step == "":
			l.Await(causes, func() { l.got = append(l.got, "done") })
		case step == "reset":
			l.Reset()
		case step == "wait":
			for range keptTicks {
				l.Tick()
			}
		case step == "grace":
			for range graceTicks {
				l.Tick()
			}
		case step[0] == '+':
			m := named(step[1:])
			m.Sent = time.Minute
			l.Expect(m, "")
			l.Applied(m.Place)
		default:
			m := named(step[2:])
			l.received[step[0]]++
			m.Stream, m.Number, m.Causes = uint64(step[0]), l.received[step[0]], causes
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
		"+2 +3 B:3 grace A:2":     "2 3",
		"+2 grace A:2 B:3":        "2 3",
		"+2 +2 grace +2 wait":     "2",
		"+2 grace reset A:2":      "2",
		"A:2 reset +2 wait":       "2",
		"+2 A:x A:2":              "x 2",
		"+2 +3 B:3 A:x grace":     "x 2 3",
		"+3 grace A:2 grace":      "2 3",
		"+3 wait":                 "drop 3",
		"A:4 A:2 B:3 wait":        "drop 4",
		"+2 +3 +4 C:4 B:3 grace":  "2 3 4",
		"B:3 B:y C:z grace A:2":   "z 2 3 y",
		"B:3 B:y C:z wait C:last": "z drop 3 y last",
	} {
		l := newListeners()
		assert.Equal(t, want, l.play(steps), steps)
		assert.False(t, l.Busy(), steps)
	}
}

func TestTheMessageOfAWriteAwaitsNoCauseThatWasSentAfterALaterWrite(t *testing.T) {
	for steps, want := range map[string]string{
		"B:2<A1 A:3":     "2 3",
		"A:3 B:2<A2 A:x": "2 3 x",
		"B:2<A2 A:x A:3": "x 2 3",
	} {
		assert.Equal(t, want, newListeners().play(steps), steps)
	}
}

func TestThePastOfAnEntryReplacesTheCausesOfItsStream(t *testing.T) {
	l, logged := newListeners(), named("2")
	logged.Stream = 'B'
	l.Expect(logged, "")
	assert.Equal(t, "2", l.play("B:2<A1"), "its node has followed stream A only after the write")
}

func TestMergerLetsNoMessageOvertakeItsCauses(t *testing.T) {
	for steps, want := range map[string]string{
		"A:x B:y<A1":                 "x y",
		"B:y<A2 A:w C:z A:x":         "w x y z",
		"B:2<A1 C:3 A:x":             "x 2 3",
		"C:4 B:3<A1 B:y A:x A:2 ":    "x 2 3 4 y",
		"A:3 B:y<A1 C:2":             "2 3 y",
		"B:y<A1 wait B:z<A1 A:x A:w": "y z drop:x w",
		"B:y<A1 +2 grace A:x":        "x y 2",
		"+2 B:y<A1 wait A:2":         "2 y",
		"B:y<A1 wait +2 grace":       "y drop:2",
		"A:x <A1":                    "x done",
		"<A1 A:3 B:2":                "2 3 done",
		"<A1 wait A:x":               "done x",
		"<A1 reset A:x":              "done x",
	} {
		l := newListeners()
		assert.Equal(t, want, l.play(steps), steps)
		assert.False(t, l.Busy(), steps)
	}
}

func TestMergerDoesNotWaitForACauseFromBeforeItsProcess(t *testing.T) {
	l := newListeners()
	l.Add(Message{Channel: []byte("y"), Causes: []Cause{{Stream: 'A', Number: 1, Noted: -1}}})
	assert.Equal(t, "y drop:x", l.play("A:x"))
}

func TestMergerWaitsForAReplicaThatClientsRead(t *testing.T) {
	l := newListeners()
	l.local = true
	assert.Empty(t, l.play("A:2 A:x"))
	assert.Equal(t, "2 x", l.play("+2"))
	assert.Equal(t, "2 x drop:3", l.play("A:3 wait"))
}

func TestMergerWaitsForWhatItsLogWillBring(t *testing.T) {
	l := newListeners()
	l.holds = true
	assert.Empty(t, l.play("B:3 B:y wait wait"))
	assert.Equal(t, "2 3 y", l.play("+2 +3 grace"))
	l.Applied(entryAt(5))
	assert.Equal(t, "2 3 y drop 5", l.play("B:5 wait"), "a snapshot has skipped 4")
}

func TestMergerMissesNoMessageThatIsOlderThanItself(t *testing.T) {
	l := newListeners()
	l.began = 999
	l.Reset()
	assert.Equal(t, "drop 7", l.play("A:7 wait"), "that one is younger than the Merger")

	l = newListeners()
	l.began = 1000
	l.Reset()
	assert.Empty(t, l.play("+4 +5 wait"), "a replay")
	assert.Equal(t, "7", l.play("A:7 wait"))
	assert.Equal(t, "7 drop:6", l.play("B:6"), "it was not older than the Merger after all")
}

func TestALateCopyCostsNoSubscriberThatCameAfterItsTurn(t *testing.T) {
	for name, tt := range map[string]struct {
		none bool
		past []Cause
		want string
	}{
		"nobody has subscribed":        {true, nil, "3"},
		"only a clock excuses the gap": {false, nil, "3 drop:2"},
		"an earlier message may come":  {true, []Cause{{Stream: 'B', Number: 1}}, "3 drop:2"},
	} {
		l, logged := newListeners(), named("2")
		l.began, l.none = 1000, tt.none
		l.Reset()
		logged.Stream, logged.Causes = 'B', tt.past
		l.Expect(logged, "")
		l.none = false
		assert.Equal(t, tt.want, l.play("A:3 grace B:2"), name)
	}
}

func TestAStartingNodeWaitsForAnEarlierWriteThatItsSenderHasYetToPublish(t *testing.T) {
	for name, tt := range map[string]struct {
		before      string
		dies        bool
		after, want string
	}{
		"it is late":           {"A:3 grace grace", false, "B:2", "2 3"},
		"the next sender dies": {"+3 A:4 grace grace", false, "B:2", "2 3 4"},
		"it dies":              {"A:3 grace grace", true, "grace", "3"},
		"it never sends it":    {"A:3 grace grace", false, "wait", "3"},
		"nothing follows":      {"+3 wait", false, "", ""},
	} {
		l, logged := newListeners(), named("2")
		l.began, l.hears, logged.Stream = 1000, 'B', 'B'
		l.Reset()
		l.Expect(logged, "")
		l.Applied(logged.Place)
		assert.Empty(t, l.play(tt.before), name)
		if tt.dies {
			l.hears = 0
		}
		assert.Equal(t, tt.want, l.play(tt.after), name)
		assert.False(t, l.Busy(), name)
	}
}

func TestAWrongClockAtTheStartCostsNoSubscriber(t *testing.T) {
	const hour = 3_600_000
	for name, tt := range map[string]struct {
		first, corrected    int64 // all entries have the time 1000
		alone               bool
		before, after, want string
	}{
		"slow":             {-hour, 1000, false, "", "A:7 grace", "7"},
		"slow in replay":   {-hour, 1000, false, "+4 +5", "+6 A:7 grace", "7"},
		"slow for ever":    {-hour, -hour, true, "+5 +6", "A:7 grace", "7"},
		"slow at a reset":  {-hour, -hour, false, "+5 +6 reset", "A:7 grace", "7"},
		"right at a reset": {1000, 1000, false, "+5 +6 reset", "B:5 grace A:7 grace", "7"},
		"set back":         {1000, -hour, false, "+5 +6", "A:7 grace", "7"},
		"fast":             {hour, 999, false, "", "A:7 wait", "drop 7"},
		"fast for ever":    {hour, hour, false, "A:5 grace", "+6 A:7 grace", "5 6 7"},
	} {
		l := &listeners{began: tt.first, alone: tt.alone}
		l.Merger = NewMerger(l)
		l.play(tt.before)
		l.began, l.alone = tt.corrected, false
		assert.Equal(t, tt.want, l.play(tt.after), name)
	}
}

func TestMergerGivesUpAGapThatNoStreamCanClose(t *testing.T) {
	second := strings.Repeat(" grace", patientTicks/graceTicks)
	l := newListeners()
	assert.Empty(t, l.play("B:3"+second+second), "a link stalls")
	l.drained = true
	assert.Equal(t, "drop 3", l.play("grace"))
	assert.Equal(t, "drop 3", l.play("B:5 grace grace"), "a replica may still relay it")
	l.holds = true
	assert.Equal(t, "drop 3", l.play(second), "its own replica will bring it")
}

func TestMergerFollowsASplitAndALogThatBeginsAnew(t *testing.T) {
	l := newListeners()
	l.Add(Message{Channel: []byte("child"), Place: Place{Shard: 5, Index: 4, Time: 1000}, After: entryAt(2), Stream: 1})
	assert.Equal(t, "2 child", l.play("A:2"))
	l.Add(Message{Channel: []byte("anew"), Place: Place{Index: 1, Time: 2000}})
	assert.Equal(t, "2 child anew", l.play(""))
}

func TestOnlyAMessageThatTheLogMayHaveOvertakenCostsItsSubscribers(t *testing.T) {
	l := newListeners()
	l.play("+2 grace")
	copied := named("2")
	copied.Sent = time.Minute
	assert.Equal(t, 1, l.Add(copied), "its publisher counts the subscriber")
	l.Add(Message{Channel: []byte("own")})
	l.Add(Message{Channel: []byte("later"), Sent: time.Minute + grace})
	l.Expect(Message{Channel: []byte("beside"), Place: Place{Shard: 1, Index: 1, Time: 999}}, "")
	assert.Equal(t, "2 own later beside", l.play("grace"))

	l.Add(Message{Channel: []byte("earlier"), Sent: time.Minute - 1})
	l.Expect(Message{Channel: []byte("behind"), Place: Place{Shard: 2, Index: 1, Time: 1}}, "")
	l.play("grace")
	assert.Subset(t, l.got, []string{"drop:earlier", "drop:behind"})
}

func TestMergerKeepsNoBufferOfItsCaller(t *testing.T) {
	l, buffer := newListeners(), make([]byte, 2)
	inBuffer := func(name, text string) Message {
		copy(buffer, name+text)
		m := named(name)
		m.Channel, m.Text, m.Stream = buffer[:1], buffer[1:], 'A'
		return m
	}
	l.Expect(inBuffer("2", "a"), "a")
	l.Add(inBuffer("3", "b"))
	l.Add(inBuffer("x", "c"))
	clear(buffer)
	assert.Equal(t, "2 3 x", l.play("grace"))
	assert.Equal(t, []string{"a", "b", "c"}, l.texts)
}

func TestAFullMergerDoesNotWait(t *testing.T) {
	l := newListeners()
	l.play("B:3")
	assert.Equal(t, 1, l.Add(Message{Channel: []byte("long"), Text: make([]byte, maxWaitingBytes)}))
	assert.Equal(t, "drop 3 long", l.play(""))
}

func TestPlacesTravelWithTheirMessage(t *testing.T) {
	sent := frame{kind: message, flags: placed, count: 1, channel: []byte("c"), text: []byte("text")}
	sent.place, sent.after = Place{1, 2, 3, 4, 5, 6}, Place{7, 8, 9, 10, 0, 0}
	body := sent.encode()
	got, ok := parse(body)
	assert.True(t, ok)
	assert.Equal(t, sent, got)
	_, ok = parse(body[:headBytes+placeBytes])
	assert.False(t, ok)

	for text, want := range map[string]Place{"1 3 2 4 5 6": sent.place, "7 9 8 10": sent.after} {
		assert.Equal(t, text, want.String())
		stored, err := ParsePlace(text)
		assert.NoError(t, err)
		assert.Equal(t, want, stored)
	}
	for _, damaged := range []string{"1 3 2", "1 3 2 4 5", "1 3 2 4 x"} {
		_, err := ParsePlace(damaged)
		assert.Error(t, err, damaged)
	}
}

func TestANewReplicaDoesNotRepeatAMessageFromBeforeTheClockWasSetBack(t *testing.T) {
	l, early, next := newListeners(), named("2"), named("3")
	early.Place.Time = l.Now() // the clock has caught up since, so it may also belong to a new log
	next.After = early.Place
	l.Add(early)
	l.Add(next)
	l.Expect(early, "")
	assert.Equal(t, "2 3 drop:2 4", l.play("wait +3 wait A:4"))

	l.began, l.got = early.Place.Time, nil
	l.Expect(early, "")
	assert.Empty(t, l.play("wait"), "a replay costs no subscriber")
}

func TestALogDoesNotBringWhatAResetHasDiscarded(t *testing.T) {
	l := newListeners()
	assert.Empty(t, l.play("A:3 reset"))
	assert.Equal(t, "x 4", l.play("+2 +3 A:x +4 grace"), "3 precedes x in its stream")
}

func TestALogOvertakesNoMessageThatWaitsForItsCause(t *testing.T) {
	for sent, dropped := range map[time.Duration]bool{time.Minute - 1: true, time.Minute + grace: false} {
		l := newListeners()
		l.Add(Message{Channel: []byte("y"), Stream: 'B', Causes: []Cause{{Stream: 'A', Number: 1}}, Sent: sent})
		assert.Equal(t, dropped, strings.HasPrefix(l.play("+2 wait"), "2 drop:y"), sent)
	}
}

func TestAReplayThatReachesAPassedMessageCostsNoSubscriber(t *testing.T) {
	l, early, next := newListeners(), named("2"), named("3")
	early.Place.Time += time.Second.Milliseconds() // the clock was set back after it, and has caught up since
	next.After = early.Place
	l.Add(early)
	l.Add(next)
	l.Expect(early, "")
	assert.Equal(t, "2 3", l.play("+3 wait"))
}

func TestALostNodeCostsNoMessageThatHasArrived(t *testing.T) {
	l, entry := newListeners(), named("2")
	l.play("C:z<A3 B:y<A1")
	entry.Stream, entry.Number, entry.Causes = 'A', 1, []Cause{{Stream: 'A', Number: 1}, {Stream: 'B', Number: 1}}
	l.Expect(entry, "")
	assert.Equal(t, "y 2 z", l.play("wait"))
}

func TestNoCauseIsGivenUpBeforeAnEarlierEntryOfItsSenderHasPassed(t *testing.T) {
	l := newListeners()
	l.holds = true
	of := func(stream uint64, name string, past uint64, causes ...Cause) (streamed, logged Message) {
		streamed = named(name)
		streamed.Stream, streamed.Number, streamed.Causes = stream, past+1, causes
		logged = streamed
		tail := Tail{Last: past}
		logged.SetPast(tail.AppendPast(nil, stream, 0, causes, 0), 0)
		return streamed, logged
	}
	second, loggedSecond := of('B', "2", 0, Cause{Stream: 'A', Number: 1})
	_, loggedThird := of('A', "3", 1) // the node of stream A is dead, and none of its messages has arrived
	fourth, loggedFourth := of('C', "4", 0, Cause{Stream: 'A', Number: 2})
	l.Add(fourth)
	l.Add(second)
	for _, m := range []Message{loggedSecond, loggedThird, loggedFourth} {
		l.Expect(m, "")
		l.Applied(m.Place)
	}
	for range patientTicks {
		l.Tick()
	}
	assert.Equal(t, []string{"2", "3", "4"}, l.got)
}

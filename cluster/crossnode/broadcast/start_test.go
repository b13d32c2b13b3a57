package broadcast

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// logAt returns the messages of a log whose entries have epochs and the given times. Their channels count from "1".
func logAt(times ...int64) (log []Message) {
	var last Place
	for i, time := range times {
		next := last.Next(0, uint64(i+1), time, true)
		log, last = append(log, Message{Channel: []byte(strconv.Itoa(i + 1)), Place: next, After: last}), next
	}
	return log
}

// playLog is like play, for the messages of a log: s2 is a stream copy, +2 a log copy, and h2 the leader's head.
func (l *listeners) playLog(log []Message, steps string) string {
	for step := range strings.FieldsSeq(steps) {
		n, err := strconv.Atoi(step[1:])
		switch {
		case step == "subscribe":
			l.none = false
		case step == "leave":
			l.Reset()
			l.Leave()
		case err != nil:
			l.play(step)
		case step == "h0":
			l.HeardHead(Head{})
		case step[0] == 'h':
			l.HeardHead(Head{Last: log[n-1].Place})
		case step[0] == 's':
			l.Add(log[n-1])
		default:
			l.Expect(log[n-1], "")
			l.Applied(log[n-1].Place)
		}
	}
	return strings.Join(l.got, " ")
}

func TestNoClockDecidesWhichMessagesASubscriberGets(t *testing.T) {
	const hour = 3_600_000
	for steps, want := range map[string]string{
		"h2 subscribe +1 +2 +3 +4 grace":          "3 4",
		"h2 subscribe s3 grace s4":                "3 4",
		"h2 subscribe s4 wait":                    "drop 4",
		"h2 subscribe h3 +3 grace":                "3",
		"h0 subscribe +1 +2 +3 grace s1 s2 s3 s4": "1 2 3 4",
		"h0 subscribe s1 s2 s3 +1 +2 +3 wait":     "1 2 3",
		"h0 subscribe s4 s3 s2 s1 wait":           "drop 4",

		"+1 +2 subscribe h2 +3 grace":      "3",
		"subscribe s1 s2 h2 +3 grace":      "1 2 3",
		"subscribe h2 +3 grace":            "drop 3",
		"subscribe +1 +2 grace h1":         "drop",
		"subscribe +1 +2 s3 grace h3":      "drop 3",
		"h0 leave h2 subscribe +1 +2 wait": "",
	} {
		for _, times := range [][]int64{{1, 2, 3, 4}, {1003, 1002, 1001, 1000}, {hour, 1000, hour, 1000}} {
			for _, began := range []int64{-hour, 1001, 2 * hour} {
				l := &listeners{began: began, none: true}
				l.Merger = NewMerger(l)
				assert.Equal(t, want, l.playLog(logAt(times...), steps), "%s, at %v, since %d", steps, times, began)
			}
		}
	}
}

func TestALogThatRestartsWithAnEarlierClockLosesNoMessage(t *testing.T) {
	l, former := new(listeners), logAt(5000, 5001, 5002, 5003)
	l.Merger = NewMerger(l)
	l.playLog(former, "h0 +1 +2 +3 grace s4")
	l.got = nil
	assert.Equal(t, "1 2", l.playLog(logAt(1000, 1001), "s1 s2"))
	assert.Equal(t, "1 2", l.playLog(former, "s3 +4 wait"), "late copies from the former log")
}

func TestEpochsContinueALogThatHasNone(t *testing.T) {
	old := Place{}.Next(0, 1, 2000, false)
	assert.Equal(t, Place{Index: 1, Time: 2000}, old)
	assert.True(t, old.before(old.Next(0, 2, 1000, true)))
}

func TestAProbeCarriesTheHeadsOfItsSender(t *testing.T) {
	a, b, log := newEnd(), newEnd(), logAt(1, 2)
	leader := newListeners()
	leader.SetLeader(Head{Last: log[0].Place}, true)
	leader.SetLeader(Head{Shard: 7, Last: log[0].Place}, true)
	leader.SetLeader(Head{Shard: 8}, false)
	leader.Applied(log[1].Place)
	a.heads = leader.Heads()
	a.Publish(log[1], 0, nil)
	a.out = nil
	a.Tick(time.Hour)
	a.pass(b, 0)
	assert.Equal(t, []Head{{0, log[1].Place}, {7, log[0].Place}}, b.heardHeads)
	assert.Equal(t, []Place{log[1].Place}, b.missed)
}

package broadcast

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// end is a Hub with one peer and two subscribers.
type end struct {
	*Hub
	out [][]byte
	got []string // the channels of the messages, and "gap"

	heard []Cause       // of the last message
	sent  time.Duration // likewise

	missed []Place

	heads, heardHeads []Head
}

func newEnd() *end {
	e := new(end)
	e.Hub = New(7, e)
	e.SetPeers([]Peer{{Link: 1, Heard: true}})
	return e
}

func (e *end) Send(_ NodeID, frame []byte) { e.out = append(e.out, frame) }
func (e *end) Missed(last []Place)         { e.got, e.missed = append(e.got, "gap"), last }

func (e *end) Heads() []Head    { return e.heads }
func (e *end) HeardHead(h Head) { e.heardHeads = append(e.heardHeads, h) }

func (e *end) Follow(causes []Cause, done func()) {
	e.Hub.Follow(causes, 0)
	done()
}

func (e *end) Deliver(m Message) int {
	e.got, e.heard = append(e.got, string(m.Channel)), m.Causes
	e.sent = m.Sent
	return 2
}

func (e *end) Passed(p Place) bool { return entryAt(3).covers(p) }

func (e *end) Coming(p Place) bool { return p == entryAt(5) }

func (e *end) Relayed(m Message) { e.got = append(e.got, "relayed:"+string(m.Text)) }

func (e *end) publish(channels string, now time.Duration) {
	for channel := range strings.FieldsSeq(channels) {
		e.Publish(Message{Channel: []byte(channel)}, now, nil)
	}
}

// pass carries all frames to another end, whose process has the age now.
func (e *end) pass(to *end, now time.Duration) {
	for _, frame := range e.out {
		to.Receive(NodeID{}, frame, now)
	}
	e.out = nil
}

// settle lets the sender a probe the receiver b until it is idle.
func settle(t *testing.T, a, b *end, now time.Duration) {
	for range 3 {
		now += TickPeriod
		a.Tick(now)
		a.pass(b, now)
		b.pass(a, now)
	}
	assert.False(t, a.Busy())
}

func TestLostMessagesAreRepeatedOnce(t *testing.T) {
	a, b := newEnd(), newEnd()
	a.publish("1 2 3 4", 0)
	a.out = [][]byte{a.out[0], a.out[0], a.out[2]}
	a.Tick(1)
	a.Tick(2)
	a.pass(b, 3)
	b.pass(a, 4)
	assert.Len(t, a.out, 3, "the second receipt is older than the repetition")
	settle(t, a, b, 5)
	assert.Equal(t, []string{"1", "2", "3", "4"}, b.got)
}

func TestAMessageBeyondTheLimitsLeavesAGap(t *testing.T) {
	for bytes, now := range map[int]time.Duration{1: keptTime, keptBytes: 0} {
		a, b := newEnd(), newEnd()
		a.Publish(Message{Text: make([]byte, bytes)}, 0, nil)
		a.out = nil
		settle(t, a, b, now)
		a.publish("next", now)
		a.pass(b, now)
		assert.Equal(t, []string{"gap", "next"}, b.got)
	}
}

func TestMessagesThatALogHasBroughtLeaveNoGap(t *testing.T) {
	for lost, want := range map[string]string{"2": "kept", "x 2": "gap", "2 4": "gap"} {
		a, b := newEnd(), newEnd()
		for name := range strings.FieldsSeq(lost) {
			a.Publish(named(name), 0, nil)
		}
		a.Publish(named("3"), time.Second, nil)
		a.out = nil
		a.Tick(keptTime + 1)
		a.pass(b, keptTime+1)
		now := 2 * keptTime
		a.publish("kept", now) // the sender forgets another message before the receipt arrives
		a.out = nil
		b.pass(a, now)
		a.pass(b, now)
		assert.Equal(t, []string{want}, b.got, lost)
	}
}

func TestAStreamWaitsForALogThatWillCloseItsGap(t *testing.T) {
	a, b := newEnd(), newEnd()
	a.Publish(named("5"), 0, nil)
	a.out = nil
	a.publish("later", 2*keptTime)
	a.Tick(2 * keptTime)
	a.pass(b, 2*keptTime)
	assert.Empty(t, b.got)
	assert.True(t, a.Busy())
}

func TestARestartedNodeRepeatsNoMessage(t *testing.T) {
	a, before, after := newEnd(), newEnd(), newEnd()
	a.publish("1", time.Hour)
	settle(t, a, before, time.Hour)
	a.SetPeers([]Peer{{Link: 2}})
	a.Tick(time.Hour + time.Second)
	a.pass(after, 0)
	assert.Equal(t, []string{"gap"}, after.got, "the gap comes with the connection, before most subscribers")
	after.pass(a, time.Hour+time.Second)
	assert.Empty(t, a.out)
}

func TestALogDoesNotBringWhatARestartedNodeHasSkipped(t *testing.T) {
	a, restarted := newEnd(), newEnd()
	a.Publish(named("2"), time.Hour, nil)
	a.Publish(named("3"), time.Hour, nil)
	a.out = nil
	a.publish("before the probe", time.Hour)
	a.Tick(time.Hour)
	a.pass(restarted, 0)
	assert.Equal(t, []string{"gap"}, restarted.got)

	l := newListeners()
	l.Reset(restarted.missed...) // by its slow clock, the entries are newer than the process
	assert.Equal(t, "x 4", l.play("+2 +3 A:x +4 grace"))
}

func TestOnlyOnePublisherWaitsForASlowNode(t *testing.T) {
	a, b := newEnd(), newEnd()
	var counts []int
	publish := func(now time.Duration) { a.Publish(Message{}, now, func(n int) { counts = append(counts, n) }) }
	publish(0)
	a.Tick(WaitTimeout - 1)
	assert.Empty(t, counts)
	a.Tick(WaitTimeout)
	publish(WaitTimeout)
	assert.Equal(t, []int{0, 0}, counts)
	settle(t, a, b, WaitTimeout)
	publish(2 * WaitTimeout)
	settle(t, a, b, 2*WaitTimeout)
	assert.Equal(t, []int{0, 0, 2}, counts)
	assert.Len(t, b.got, 3)
}

func TestTheStreamsOfEndedProcessesAreForgotten(t *testing.T) {
	a, b := newEnd(), newEnd()
	for i := range uint64(2 * maxSources) {
		b.Receive(NodeID{}, frame{kind: probe, stream: 100 + i}.encode(), 0)
		a.publish("x", 0)
		a.pass(b, 0)
	}
	assert.Len(t, b.sources, maxSources)
	assert.Len(t, b.got, 2*maxSources)
}

func TestANodeThatHasTakenOverNamesTheCauseForAWhile(t *testing.T) {
	leader, node, third := newEnd(), newEnd(), newEnd()
	node.stream = 8
	leader.publish("1 2", 0)
	var results []bool
	handOver := func(now time.Duration) {
		leader.HandOver(NodeID{}, now, func(ok bool) { results = append(results, ok) })
	}
	handOver(0)
	leader.out = nil // the handover is lost, and repeated
	settle(t, leader, node, 0)
	handOver(time.Second)
	assert.Equal(t, []bool{true, true}, results)

	node.publish("x", time.Second)
	node.pass(third, time.Hour)
	assert.Equal(t, []Cause{{Stream: 7, Number: 2, Noted: time.Hour - time.Second + TickPeriod}}, third.heard)
	node.publish("y", causeTime+TickPeriod)
	node.pass(third, time.Hour)
	assert.Empty(t, third.heard)

	leader.publish("3", time.Second)
	handOver(time.Second)
	leader.Tick(time.Second + handoverTime)
	assert.Equal(t, []bool{true, true, false}, results)
}

func TestAPastTravelsWithTheAgesOfItsCauses(t *testing.T) {
	sent := Past{Node: NodeID{1}, Causes: []Cause{{1, 2, time.Hour}, {3, 4, 0}}}
	got := ParsePast(sent.Append(nil, time.Hour+time.Second), 0)
	assert.Equal(t, Past{Node: NodeID{1}, Causes: []Cause{{1, 2, -time.Second}}}, got)
	assert.Empty(t, ParsePast([]byte("short"), 0).Causes)
}

func TestARelayedMessageHasNoNumber(t *testing.T) {
	a, b := newEnd(), newEnd()
	a.Relay(Message{Channel: []byte("c"), Text: []byte("text"), Place: entryAt(2)})
	a.publish("1", 0)
	settle(t, a, b, 0)
	assert.Equal(t, []string{"relayed:text", "1"}, b.got)
}

func TestAMessageShowsWhenItsClientCanHaveContinued(t *testing.T) {
	a, b := newEnd(), newEnd()
	a.publish("prompt", 0)
	a.pass(b, time.Hour)
	a.publish("delayed", time.Second)
	a.pass(b, time.Hour+time.Minute)
	assert.Equal(t, time.Hour+time.Second, b.sent)
	a.publish("after its clock has stood still", 2*time.Second)
	a.pass(b, time.Hour+2*time.Minute)
	a.publish("later", 2*time.Second+keptTime)
	a.pass(b, time.Hour+2*time.Minute+keptTime)
	assert.Equal(t, time.Hour+2*time.Minute+keptTime, b.sent)
}

func TestAPublisherWaitsAsLongAsItsMessageSays(t *testing.T) {
	a, b, answers := newEnd(), newEnd(), 0
	publish := func(now time.Duration) (held time.Duration) {
		a.Publish(Message{}, now, func(int) { answers++ })
		a.pass(b, now)
		return b.sent - now
	}
	assert.Equal(t, holdTime, publish(1))
	assert.Zero(t, publish(WaitTimeout-1), "its wait ends with the first one")
	a.SetPeers([]Peer{{Link: 1}})
	assert.Zero(t, answers)
	a.SetPeers([]Peer{{}})
	assert.Equal(t, 2, answers)
	assert.Zero(t, publish(WaitTimeout))

	a, b = newEnd(), newEnd()
	a.Publish(Message{}, 1, func(int) {})
	a.out = nil
	settle(t, a, b, 1)
	assert.EqualValues(t, 1, b.sent, "a repetition")
}

func FuzzFrames(f *testing.F) {
	f.Add(frame{kind: message, number: 1, count: 1, channel: []byte("c"), text: []byte("text")}.encode())
	f.Add(frame{kind: receipt, flags: lacking, stream: 7, number: 1, time: 1}.encode())
	f.Add(frame{kind: message, flags: caused, number: 1, causes: make([]byte, causeBytes)}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		e := newEnd()
		e.publish("1 2", 0)
		e.Receive(NodeID{}, b, 0)
		parsed, ok := parse(b)
		if ok {
			assert.Equal(t, b, parsed.encode())
		}
	})
}

func TestAMessageIsNotTakenForNewBecauseAllFramesOfItsLinkAreSlow(t *testing.T) {
	const delay, published = 700 * time.Millisecond, time.Minute
	for _, answered := range []bool{false, true} {
		a, b := newEnd(), newEnd()
		b.Tick(published)
		if answered {
			b.pass(a, published)
		}
		a.publish("1", published)
		a.pass(b, published+delay)
		assert.Equal(t, published+TickPeriod, b.sent, "answered: %v", answered)
	}
}

func TestAStreamEndsWithItsProcess(t *testing.T) {
	a, b := newEnd(), newEnd()
	settle(t, a, b, 0)
	assert.False(t, b.Lives(8))
	b.SetPeers([]Peer{{}})
	assert.True(t, b.Lives(7), "only its link has stalled")
	assert.True(t, b.Lives(8), "it may have restarted meanwhile")
	b.Receive(NodeID{}, frame{kind: probe, stream: 8}.encode(), 0)
	assert.False(t, b.Lives(7))
	b.SetPeers([]Peer{{Dead: true}})
	assert.False(t, b.Lives(8))
}

func TestAHubKnowsTheStreamOfAPeerThatHasProbedBeforeItWasOne(t *testing.T) {
	b := newEnd()
	b.Receive(NodeID{1}, frame{kind: probe, stream: 8}.encode(), 0)
	b.SetPeers([]Peer{{ID: NodeID{1}, Link: 1, Heard: true}})
	assert.True(t, b.Lives(8))
	assert.False(t, b.Lives(9))
}

func TestAHubIsDrainedWhenItHasAllMessagesOfTheLivingPeers(t *testing.T) {
	a, b := newEnd(), newEnd()
	b.stream = 8
	settle(t, a, b, 0)
	settle(t, b, a, 0)
	a.publish("lost", time.Second)
	a.out = nil
	asked := b.Ask(time.Second)
	assert.False(t, b.Drained(asked), "the peer has not answered")
	settle(t, b, a, time.Second)
	assert.False(t, b.Drained(asked), "the peer has yet to repeat a message")
	settle(t, a, b, 2*time.Second)
	assert.True(t, b.Drained(asked))

	b.SetPeers([]Peer{{Link: 1}, {ID: NodeID{1}, Dead: true}})
	assert.True(t, b.Drained(asked))
	b.SetPeers([]Peer{{Dead: true}, {ID: NodeID{1}, Dead: true}})
	assert.False(t, b.Drained(asked), "this node may be cut off")
}

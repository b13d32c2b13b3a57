package session

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// forwardedRound returns the first round of a pipeline at a node that forwards foo and bar to one leader.
func forwardedRound(t *testing.T, pipeline string) (*Session, *Round) {
	w := newWorld()
	w.member("hello", "foo bar")
	s, r := new(Session), NewRound(w.shared.Layout, Sizes{Batch: 16})
	s.Init(w.shared, 1)
	s.Forward()
	w.shared.OrderByShard(true)
	s.Filled(copy(s.Buffer(), lines(pipeline)))
	require.Equal(t, Spread, s.Next(r, 0, 0))
	return s, r
}

// relayReplies feeds a round's only leg in pieces until the round ends or a batch leaves the leg. The connection fails
// after the last byte. most is the length of the longest buffer.
func relayReplies(r *Round, replies string, piece int) (emitted string, lost bool, most int) {
	for more := true; more; {
		var out resp.Reply
		n, stopped := r.Resume()
		switch leg := r.LegOf(n); {
		case !stopped:
			more = r.Emit(&out)
		case leg == nil:
			more = false
		default:
			buffer, starved := leg.Spill(&out)
			size := min(piece, len(replies))
			if starved && size == 0 {
				lost = leg.Fail(true)
			} else if starved {
				leg.Absorb(append(buffer, replies[:size]...), 0)
				replies, most = replies[size:], max(most, len(buffer)+size)
			}
		}
		emitted += string(out.AppendTo(nil))
	}
	return emitted, lost, most
}

func TestAPipelineHasOneLegForEachLeader(t *testing.T) {
	s, r := forwardedRound(t, "INCR foo / GET hello / PING / GET bar / GET foo / BLPOP foo 0")
	require.Len(t, r.Legs(), 1)
	request, n, _ := r.Legs()[0].Commands(s)
	assert.Equal(t, "*2 $5 chain $1 3 *2 $4 INCR $3 foo *2 $3 GET $3 bar *2 $3 GET $3 foo", words(string(request)))
	assert.Equal(t, 3, n)

	_, r = forwardedRound(t, "READONLY / INCR foo / GET foo")
	assert.Equal(t, 2, r.Calls(), "a local read must wait for the write before it")
}

func TestLongRepliesPassThroughALegInPieces(t *testing.T) {
	long := string(resp.AppendBulkString(nil, strings.Repeat("-x", 200)))
	for piece := 1; piece < 50; piece++ {
		_, r := forwardedRound(t, "INCR foo / GET bar / CLIENT REPLY SKIP / GET bar / GET bar / INCR foo")
		got, lost, most := relayReplies(r, ":1\r\n"+long+long+long+":2\r\n", piece)
		require.Equal(t, ":1\r\n"+long+long+":2\r\n", got)
		require.False(t, lost)
		require.Less(t, most, 16+piece)
	}
}

func TestALegThatFailsShiftsNoReply(t *testing.T) {
	for _, tt := range []struct {
		why, pipeline, replies, want string
		lost                         bool
	}{
		{"reads are repeated", "INCR foo / GET bar / PING", ":1\r\n$5\r\nab", ":1", false},
		{"a write may have run", "INCR foo / GET bar / PING / INCR bar", ":1\r\n", ":1", true},
		{"a reply has begun", "GET foo / PING", "$99\r\n0123456789abcdef", "$99 0123456789abcdef", true},
		{"a refused write is repeated", "INCR foo / INCR bar", ":1\r\n-" + errChainBroken + "\r\n", ":1", false},
	} {
		_, r := forwardedRound(t, tt.pipeline)
		got, lost, _ := relayReplies(r, tt.replies, 100)
		_, repeats := r.Resume()
		assert.Equal(t, tt.want, words(got), tt.why)
		assert.Equal(t, tt.lost, lost, tt.why)
		assert.Equal(t, !tt.lost, repeats, tt.why)
	}
}

func TestNoCommandOfAChainOvertakesARefusedOne(t *testing.T) {
	w := newWorld()
	w.member("foo", "bar")
	c := w.connect()
	c.Relay()
	assert.Equal(t, "-"+errChainBroken, words(c.do(lines("chain 3 / INCR bar"))))
	w.member("foo bar", "")
	assert.Equal(t, "-"+errChainBroken+" :1", words(c.do(lines("INCR bar / INCR foo"))))
	assert.Equal(t, ":1 :2", words(c.do(lines("INCR bar / chain 1 / INCR bar"))), "the chain has ended")
	assert.Contains(t, w.connect().do(lines("chain 1")), "unknown command", "only nodes send chains")
}

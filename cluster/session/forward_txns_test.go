package session

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp"
)

// newWorldWithList returns a member with three shards, which have the named keys b, c and a.
func newWorldWithList(t *testing.T, each Route) *splitWorld {
	w := newSplitWorld(t, 3, false)
	w.layout.Spread = cache.NewSpread("a*,b*,c*")
	w.world.shared.SharesTrips = true
	w.route(each)
	return w
}

func TestAForwardedTransactionIsRepeatedOnlyIfItHadNoEffect(t *testing.T) {
	const (
		queued = "+OK\r\n+QUEUED\r\n"
		first  = queued + "*1\r\n:1\r\n"
		broken = "-" + errChainBroken + "\r\n"
	)
	for _, tt := range []struct {
		replies, want string
		lost, repeats bool
	}{
		{replies: first + first, want: first + first},
		{replies: queued, want: queued, lost: true},
		{replies: first + queued, want: first + queued, repeats: true},
		{replies: queued + broken, want: queued, repeats: true},
		{replies: "+OK\r\n" + broken, want: queued, repeats: true},
		{replies: "+OK\r\n-OOM\r\n-EXECABORT\r\n" + first, want: queued + "-" + errDiscarded + "OOM\r\n" + first},
	} {
		for piece := 1; piece < 30; piece++ {
			w := newWorldWithList(t, Route{Address: "10.0.0.2:7000"})
			w.begin("MULTI / INCR job / EXEC / MULTI / GET job / EXEC")
			w.round.sizes.Batch = 4 // so the replies to EXEC are spilled
			got, lost, _ := relayReplies(w.round, tt.replies, piece)
			_, repeats := w.round.Resume()
			require.Equal(t, tt.want, got)
			require.Equal(t, tt.lost, lost, tt.replies)
			require.Equal(t, tt.repeats, repeats, tt.replies)
		}
	}
}

func TestNoTransactionOfAChainOvertakesARefusedOne(t *testing.T) {
	w := newWorldWithList(t, Route{Led: true})
	w.Relay()
	w.begin("chain 7 / MULTI / INCR a / EXEC")
	w.route(Route{Address: "10.0.0.2:7000"})
	w.Reroute(w.round, 0, false)
	var out resp.Reply
	require.False(t, w.emit(&out))
	assert.Equal(t, "+OK +QUEUED -"+errChainBroken, words(string(out.AppendTo(nil))))
	w.round.Reset()

	w.route(Route{Led: true})
	assert.Equal(t, 2, strings.Count(w.pipe("MULTI / INCR a / EXEC / INCR a"), errChainBroken))
	assert.Equal(t, ":1", w.pipe("INCR a"), "the chain has ended")
}

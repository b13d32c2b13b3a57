package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// runPublishers runs random clusters of at least three servers, with one kind of publishers and few other clients.
// The usual plans have the same checks, but need more seeds to find a fault.
func runPublishers(t *testing.T, kind publishers) {
	simtest.Slow(t)
	runPlans(t, nodetest.Options{Bare: true, Usual: 40, Seeds: 300}, func(w *nodetest.World) Plan {
		d := DrawPlan(w)
		p := Plan{
			publishers: kind, Servers: max(d.Servers, 3), Shards: min(d.Shards, 2), Factor: max(d.Factor, 2),
			Think: 400 * time.Millisecond, SyncMax: d.SyncMax, Segment: d.Segment, Snapshot: d.Snapshot, Reads: d.Reads,
			Distance: d.Distance, Loss: d.Loss, Duration: d.Duration, Faults: d.Faults / 2,
			SpreadKeys: d.SpreadKeys, Events: d.Events,
		}
		if !w.OneIn(3) {
			p.Replicated, p.Shards = true, 1
		}
		return p
	})
}

func TestSimulatedPlainMessagesArriveOnceAndInOrder(t *testing.T) { // conv:P3
	runPublishers(t, plainMessages)
}

func TestSimulatedMessagesKeepTheirPlaceInAPipeline(t *testing.T) {
	runPublishers(t, pipelinedMessages)
}

func TestSimulatedMessagesOfWritesArriveInOrderAndInTime(t *testing.T) { // conv:P3
	runPublishers(t, messagesOfWrites)
	t.Run("frozen writer", func(t *testing.T) { runQuiet(t, threeAsOne, requireMessagesOfAFrozenWriter) })
}

// requireMessagesOfAFrozenWriter freezes a follower as soon as the leader has its write, so that only the log has the
// message. The cluster is otherwise silent, because any other message would also start the timer that delivers it.
func requireMessagesOfAFrozenWriter(t *testing.T, w *World) {
	const frozenFor = 2 * time.Second
	leader, followers := w.roles()
	listeners := []*talk{w.talk(leader), w.talk(followers[1])}
	for _, c := range listeners {
		c.say("SUBSCRIBE " + announcedKey)
	}
	var want []string
	for _, form := range []struct{ text, commands string }{
		{"script", `EVAL "` + announceScript + `" 1 ` + announcedKey + " script\r\n"},
		{"transaction", "MULTI\r\nSET k v\r\nPUBLISH " + announcedKey + " transaction\r\nEXEC\r\n"},
	} {
		w.pass(2 * frozenFor)
		before := leader.member.AuditLast(1)
		w.talk(followers[0]).line.Send([]byte(form.commands))
		w.Await("the entry", time.Second, func() bool { return leader.member.AuditLast(1) > before })
		followers[0].host.Pause(frozenFor)
		w.pass(time.Second / 2)
		want = append(want, announced(form.text))
		for _, c := range listeners {
			require.Equal(t, want, c.replies[1:])
		}
	}
}

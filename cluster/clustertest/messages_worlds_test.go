package clustertest

import (
	"testing"
	"time"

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
}

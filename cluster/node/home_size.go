package node

import (
	"bytes"
	"cmp"
	"sync/atomic"

	"duva/cache"
	"duva/resp"
)

// homeSlices is the number of slices, of up to 500 keys each, that a homeMeter visits per second.
const homeSlices = 10

// homeMeter continuously runs a slow MEMORY SURVEY HOME, for the home-too-large finding. It measures the home shard,
// which holds the keys that spread-keys does not match. Sampling the keys would not work, because a single long queue
// may hold most of the memory.
type homeMeter struct {
	bytes atomic.Int64 // the result of the last survey
	busy  atomic.Bool  // while true, a shard actor owns the fields below; otherwise the node actor does

	walk  *cache.Walk // nil unless a survey is in progress
	reply resp.Reply
}

// poll advances the survey and returns the last result. It returns 0 without surveying if the home cannot be too large.
func (m *homeMeter) poll(n *Node) int64 {
	limit := cmp.Or(n.Config().MaxMemory, n.memory.plan.Load().RAM)
	if !n.layout.HasHome() || n.layout.Numbers() == 1 || limit == 0 || 2*n.memory.total() < limit {
		if !m.busy.Load() {
			m.walk = nil
			m.bytes.Store(0)
		}
		return 0
	}
	if m.busy.CompareAndSwap(false, true) {
		if m.walk == nil {
			m.reply.Reset()
			call := cache.Call{Args: bytes.Fields([]byte("memory survey home")), Now: n.now(), Reply: &m.reply}
			m.walk = cache.WalkSurvey(n.layout, &call)
		}
		m.visit(n, homeSlices)
	}
	return m.bytes.Load()
}

// visit makes the home shard's actor survey the given number of slices, each in a separate turn.
func (m *homeMeter) visit(n *Node, slices int) {
	if m.walk.Done() {
		const bytesAt = 3 // the reply starts with "keys", their count, "bytes", and then this value
		m.walk.Finish()
		m.walk = nil
		if survey, _, _ := resp.Decode(m.reply.AppendTo(nil)); len(survey.List) > bytesAt {
			m.bytes.Store(survey.List[bytesAt].Int)
		}
	}
	if m.walk == nil || slices == 0 {
		m.busy.Store(false)
		return
	}
	owner := n.shards[n.layout.Owner(m.walk.Shard())]
	owner.scheduleAfterInput(func() {
		m.walk.Step(owner.space)
		m.visit(n, slices-1)
	})
}

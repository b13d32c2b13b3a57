package node

import (
	"bytes"
	"cmp"
	"sync/atomic"

	"duva/cache"
	"duva/resp"
)

// homeSlices is the number of slices that a homeMeter visits in a second. They have up to 500 keys each.
const homeSlices = 10

// homeMeter repeats MEMORY SURVEY HOME slowly, for the finding home-too-large. A sample of the keys would not do,
// because one long queue may have most of the memory.
type homeMeter struct {
	bytes atomic.Int64 // the result of the last survey
	busy  atomic.Bool  // a shard actor has the fields below; otherwise the node actor has them

	walk  *cache.Walk // nil: no survey is under way
	reply resp.Reply
}

// poll continues the survey, and returns the last result. It returns 0 while the home cannot be too large.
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

// visit lets the owner of the home visit some slices, each in a turn of its own.
func (m *homeMeter) visit(n *Node, slices int) {
	if m.walk.Done() {
		const bytesAt = 3 // the reply begins with: keys, their number, bytes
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

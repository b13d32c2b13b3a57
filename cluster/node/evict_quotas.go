package node

import (
	"slices"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/crossnode/quota"
	"duva/config"
)

// quotaActor keeps a member of a cluster within its maxmemory. Only the leader of a shard admits writes and evicts
// keys, so a follower cannot free memory by itself, and would otherwise grow without a limit. So the actor divides the
// node's free memory among its shards, and reports these quotas to the other members: see package quota.
//
// It holds no shard actor, so a busy shard delays no other one. The shard actors publish their figures in shardFigures,
// and read the reports from heard. While no member has a maxmemory, the actor does nothing.
//
// Mailbox: a report that finds it full is dropped, because the next one replaces it.
type quotaActor struct {
	node *Node
	ref  actor.Ref[quotaMessage]

	heard  atomic.Pointer[[]heardReport] // the last report of each node that is still valid, this one's included; never nil
	urgent atomic.Bool                   // an urgentReport is on its way

	limited    time.Duration // until when some member is known to have a maxmemory
	sent       time.Duration // when the last report left
	ticking    bool          // a reportDue of the period is on its way
	hurrying   bool          // an earlier one is on its way
	nextUrgent bool          // the next report is urgent
	stall      quota.Stall
}

// heardReport is a report, with the node that has sent it. The zero id stands for this node.
type heardReport struct {
	*quota.Report
	from  [20]byte
	until time.Duration
}

// quotaMessage is a message to the quotaActor.
type quotaMessage interface{ toQuotas() }

type (
	reportDue    struct{ early bool }
	urgentReport struct{} // writes of this node wait for room, it exceeds its limit, or its limit has changed
)

func (heardReport) toQuotas()  {}
func (reportDue) toQuotas()    {}
func (urgentReport) toQuotas() {}

const (
	reportPeriod = 100 * time.Millisecond
	reportRest   = 4 * time.Millisecond // the least time between two reports
	reportTerm   = time.Second          // for which a report is valid. So long a silent node may keep a shard from growing
	quotaMailbox = 1024
)

// shardFigures has the figures of one shard of a member for the quotaActor. The shard's actor publishes them.
type shardFigures struct {
	index atomic.Uint64 // of the last entry whose memory the actor has published
	leads atomic.Bool
	cold  atomic.Uint64 // quota.Need.Cold
	wants atomic.Int64  // quota.Need.Wants
}

func (n *Node) startQuotas() {
	n.quotas = &quotaActor{node: n, sent: -reportRest}
	n.quotas.heard.Store(new([]heardReport))
	n.quotas.ref = actor.Spawn[quotaMessage](n.sys, "quotas", quotaMailbox, n.quotas)
}

// HearMemory passes on the bytes that another member has given to Ports.TellMemory. Without bytes, it reports that the member cannot be
// reached, so that no write waits for its memory. Any goroutine may call it.
func (n *Node) HearMemory(from [20]byte, report []byte) (err error) {
	m := heardReport{from: from}
	if report != nil {
		if m.Report, err = quota.Parse(report); err != nil {
			return err
		}
		m.Rows = slices.DeleteFunc(m.Rows, func(row quota.Row) bool { return n.quotas.ignores(row.Shard) })
	}
	n.quotas.ref.Tell(m)
	return nil
}

// reportUrgently sends the next report early, and asks the other members to do so too. Any goroutine may call it.
func (q *quotaActor) reportUrgently() {
	if q.urgent.CompareAndSwap(false, true) && !q.ref.Tell(urgentReport{}) {
		q.urgent.Store(false)
	}
}

// Receive implements actor.Receiver.
func (q *quotaActor) Receive(m quotaMessage) {
	now := q.node.sys.Elapsed()
	switch m := m.(type) {
	case heardReport:
		q.hear(m, now)
		if m.Report != nil && m.Urgent {
			q.hurry(now)
		}
	case urgentReport:
		q.urgent.Store(false)
		q.nextUrgent = true
		q.hurry(now)
	case reportDue:
		if m.early {
			q.hurrying = false
		} else {
			q.ticking = false
		}
		q.report(now)
	}
	if !q.ticking && now < q.limited {
		q.ticking = true
		actor.After(q.node.sys, reportPeriod-now%reportPeriod, q.ref, quotaMessage(reportDue{})) // together with the sweeps
	}
}

// hurry sends the next report as soon as reportRest allows.
func (q *quotaActor) hurry(now time.Duration) {
	switch rest := q.sent + reportRest - now; {
	case q.hurrying:
	case rest <= 0:
		q.report(now)
	default:
		q.hurrying = true
		actor.After(q.node.sys, rest, q.ref, quotaMessage(reportDue{early: true}))
	}
}

// hear replaces the report of a node, drops those that are too old, and lets the shard actors read the others.
func (q *quotaActor) hear(m heardReport, now time.Duration) {
	before := *q.heard.Load()
	heard := slices.DeleteFunc(slices.Clone(before), func(h heardReport) bool { return h.from == m.from || h.until <= now })
	if m.Report != nil {
		m.until = now + reportTerm
		heard = append(heard, m)
		if m.Limit != 0 {
			q.limited = m.until + reportPeriod // a last turn drops the report
		}
	}
	q.heard.Store(&heard)
	for owner := range q.node.shards {
		q.node.askRelief(owner)
	}
}

// report divides the memory of this node, and sends the result to all members.
func (q *quotaActor) report(now time.Duration) {
	n, cfg := q.node, q.node.Config()
	r := &quota.Report{Limit: cfg.MaxMemory, Floor: quota.Never, Evicts: n.memory.evictable(), Urgent: q.nextUrgent}
	r.Keeps = cfg.MaxMemoryPolicy == config.NoEviction
	q.sent, q.nextUrgent = now, false
	var needs []quota.Need
	for _, s := range n.logs.present() {
		shard := s.Number
		if leads := s.published.leads.Load(); leads || q.holds(shard) {
			need := quota.Need{Cold: cache.Coldness(s.published.cold.Load()), Wants: s.published.wants.Load()}
			r.Rows = append(r.Rows, quota.Row{Shard: shard, Index: s.published.index.Load(), Leads: leads, Need: need})
			needs = append(needs, need)
		}
	}
	if r.Limit != 0 {
		used, room := n.memory.balance(r.Limit)
		quotas := make([]int64, len(needs))
		r.Free = room
		r.Floor = quota.Divide(used+room, used, needs, quotas)
		for i, bytes := range quotas {
			if n.memory.freeing() { // memory is about to be free without any eviction
				bytes = max(0, bytes)
			}
			r.Rows[i].Quota = bytes
		}
	}
	if tell := n.ports.TellMemory; tell != nil {
		told := *r
		if q.stalled(r, now) {
			told.Limit = 0 // the others treat this node as if it were silent
		}
		tell(told.Encode())
	}
	q.hear(heardReport{Report: r}, now)
}

// stalled reports whether this node must withdraw its quotas: see quota.Stall. A replicated cluster never needs that,
// because its only shard can always evict its own keys.
func (q *quotaActor) stalled(own *quota.Report, now time.Duration) bool {
	behind := slices.ContainsFunc(*q.heard.Load(), func(h heardReport) bool { return own.Behind(h.Report) })
	return q.stall.Note(own, behind, now) && !q.node.Replicated()
}

// The nodes split a shard at slightly different times. Until a node reports quotas for the children, they share the
// one of their parent. So a full cluster neither stops its writes nor exceeds its limits.

// inheritMemory gives one of several children its share of the grants that its parent had.
func (s *logState) inheritMemory(parent *logState, grants []quota.Grant, children int) {
	grown := parent.Ledger.Grown()
	for _, g := range grants {
		g.Ceiling, g.Free = (g.Ceiling-grown)/int64(children), g.Free-grown
		s.grants = append(s.grants, g)
	}
	s.cold = parent.cold
	s.publishFigures()
}

// rowOf returns the row of a report about a shard, or nil if its node holds neither the shard nor its parent.
func (q *quotaActor) rowOf(r *quota.Report, shard int) *quota.Row {
	row := r.Row(shard)
	parent, isChild := q.node.layout.Parent(shard)
	if row != nil || !isChild {
		return row
	}
	row = r.Row(parent)
	if row == nil {
		return nil
	}
	share, children := *row, int64(len(q.node.layout.Children(parent)))
	share.Quota, share.Wants = row.Quota/children, row.Wants/children
	return &share
}

// holds reports whether this node has a replica of a shard. The routes may still show its parent, or already its
// children. Any goroutine may call it.
func (q *quotaActor) holds(shard int) bool {
	n, routes := q.node, q.node.shared.Routes()
	if routes == nil || !n.layout.Names(shard) {
		return false
	}
	return routes.Shards[routes.Layout.Shard(n.layout.FirstSlot(shard))].Held
}

// ignores reports whether the quotas of a shard are of no use to this node. Splits create far more shards than one
// node holds, and it must not work for each of them at each report. Any goroutine may call it.
func (q *quotaActor) ignores(shard int) bool {
	s := q.node.logOf(shard)
	return shard >= q.node.layout.Shards && !q.holds(shard) && (s == nil || !s.published.leads.Load())
}

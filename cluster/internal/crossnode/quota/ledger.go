package quota

import (
	"cmp"

	"duva/cache"
)

// ledgerEntries is the number of entries that a Ledger remembers. For a follower that lags further, the oldest one stands in, so that
// node may exceed its limit by the growth in between, until it has caught up.
const ledgerEntries = 128

// Ledger lets a leader apply a quota that a follower has computed some entries ago. The writes since then have used a
// part of it, and the follower would exceed its maxmemory if they did not count. So a Ledger records how much a replica
// has grown with each of its last entries. Only differences between its figures have a meaning. The zero value is
// ready.
type Ledger struct {
	marks [ledgerEntries]mark // a ring
	added int
}

type mark struct {
	index uint64
	grown int64 // after the entry
}

// Add records that an entry has been applied, and has made the replica grow by some bytes.
func (l *Ledger) Add(index uint64, bytes int64) {
	grown := l.Grown()
	if l.added == 0 || index <= l.mark(0).index { // the first entry, or the replica has been reset
		l.marks[0], l.added = mark{index - 1, grown}, 1
	}
	l.marks[l.added%ledgerEntries] = mark{index, grown + bytes}
	l.added++
}

// Grown returns the growth up to now.
func (l *Ledger) Grown() int64 { return l.mark(0).grown }

// At returns the growth up to an index. For an index that is not applied yet, this is Grown.
func (l *Ledger) At(index uint64) int64 {
	ago := 0
	for ago < min(l.added, ledgerEntries)-1 && l.mark(ago).index > index {
		ago++
	}
	return l.mark(ago).grown
}

func (l *Ledger) mark(ago int) mark { return l.marks[(l.added-1-ago+ledgerEntries)%ledgerEntries] }

// Grant is the quota of one node for one shard. Its figures are values that Ledger.Grown may reach.
type Grant struct {
	Report  *Report
	Ceiling int64 // as the node allows now
	Free    int64 // if the shard got all free memory of the node

	next  uint64 // the entry after that of the report, until Review has seen it applied
	ahead *Row   // nil: this replica had applied the entry of the report when that arrived
}

// Grant translates the row of a report. A row without an index counts from now: the snapshot of its node includes the
// earlier growth, and keys would be evicted for it a second time.
func (l *Ledger) Grant(r *Report, row *Row) Grant {
	index := cmp.Or(row.Index, l.mark(0).index)
	at := l.At(index)
	g := Grant{Report: r, Ceiling: at + row.Quota, Free: at + r.Free, next: index + 1}
	if index > l.mark(0).index {
		g.ahead = row
	}
	return g
}

// negligible bytes may count twice. Otherwise a second small write could follow the one that exceeds the limit.
const negligible = 128 << 10

// Review corrects a grant for the entries that its report has counted already: the node may have been ahead of this
// replica, or in the middle of its next entry. If they counted twice, writes that fit would be refused. The ceiling
// follows only the entries that the report is sure to have, so writes may wait for evictions or for the next report.
func (l *Ledger) Review(g *Grant) {
	if g.next == 0 {
		return
	}
	if g.ahead != nil {
		g.Ceiling = l.At(g.ahead.Index) + g.ahead.Quota
	}
	if free := max(l.At(g.next-1), l.At(g.next)) + g.Report.Free; free > g.Free+negligible {
		g.Free = free
	}
	if l.mark(0).index >= g.next {
		g.next = 0
	}
}

// Room is the memory that all nodes together leave to a shard, in bytes.
type Room struct {
	Credit int64          // by which it may grow now; negative: it has to shrink
	Floor  cache.Coldness // of the keys that may be evicted for more credit
	Reach  int64          // by which it may grow after all possible evictions
	Limit  int64          // the lowest maxmemory
	Slack  int64          // by which it may miss its credit for a moment, so that writes need not wait for exact figures
}

// Unlimited is the Room of a shard on nodes without maxmemory.
var Unlimited = Room{Credit: boundless, Floor: Never, Reach: boundless, Limit: boundless}

// boundless is more than any memory, and far from an overflow.
const boundless = 1 << 60

// Within returns the room that is left if a grant holds too. evicts reports whether the policy of the leader evicts, and own whether the
// shard has keys for that.
func (r Room) Within(g Grant, grown int64, evicts, own bool) Room {
	if credit := g.Ceiling - grown; credit < r.Credit {
		r.Credit, r.Floor = credit, g.Report.Floor
	}
	if !own && !(evicts && g.Report.Evicts) {
		r.Reach = min(r.Reach, g.Free-grown)
	}
	r.Limit = min(r.Limit, g.Report.Limit)
	return r
}

// WithReserves raises the credit to at most some bytes, as far as all nodes have them below their maxmemory.
func (r Room) WithReserves(grants []Grant, grown, most int64) Room {
	for _, g := range grants {
		most = min(most, g.Free-grown)
	}
	r.Credit = max(r.Credit, most)
	return r
}

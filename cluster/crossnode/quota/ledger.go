package quota

import (
	"cmp"

	"duva/cache"
)

// ledgerEntries is the number of entries that a Ledger remembers. If a follower lags by more, the oldest remembered
// entry is used instead, so that node may exceed its limit by the growth in between until it catches up.
const ledgerEntries = 128

// Ledger records how much a replica has grown with each of its recent entries. It lets the node that builds an entry
// apply a quota that another node computed several entries ago: the writes since then have used part of the quota, and
// ignoring them would push that other node over its maxmemory. Only differences between a Ledger's values are
// meaningful. The zero value is ready to use.
type Ledger struct {
	marks [ledgerEntries]mark // a ring buffer
	added int
}

type mark struct {
	index uint64
	grown int64 // total growth after the entry
}

// Add records that the entry at index has been applied and has grown the replica by bytes.
func (l *Ledger) Add(index uint64, bytes int64) {
	grown := l.Grown()
	if l.added == 0 || index <= l.mark(0).index { // the first entry, or the replica has been reset
		l.marks[0], l.added = mark{index - 1, grown}, 1
	}
	l.marks[l.added%ledgerEntries] = mark{index, grown + bytes}
	l.added++
}

// Grown returns the total growth so far.
func (l *Ledger) Grown() int64 { return l.mark(0).grown }

// At returns the total growth up to index. If index has not been applied yet, it returns Grown.
func (l *Ledger) At(index uint64) int64 {
	ago := 0
	for ago < min(l.added, ledgerEntries)-1 && l.mark(ago).index > index {
		ago++
	}
	return l.mark(ago).grown
}

func (l *Ledger) mark(ago int) mark { return l.marks[(l.added-1-ago+ledgerEntries)%ledgerEntries] }

// Grant is one node's quota for one shard. Ceiling and Free are limits on Ledger.Grown.
type Grant struct {
	Report  *Report
	Ceiling int64 // what the node currently allows
	Free    int64 // the limit if the shard got all of the node's free memory

	next  uint64 // the report's index plus 1; 0 once Review has seen that entry applied
	ahead *Row   // the report's row if the reporting node was ahead of this replica, or else nil
}

// Grant converts a row of a report into a Grant. A row has no index if its node has just installed a snapshot. Its
// quota is then taken as relative to this replica's latest entry, because the snapshot already includes the earlier
// growth, and counting that again would evict keys for it twice.
func (l *Ledger) Grant(r *Report, row *Row) Grant {
	index := cmp.Or(row.Index, l.mark(0).index)
	at := l.At(index)
	g := Grant{Report: r, Ceiling: at + row.Quota, Free: at + r.Free, next: index + 1}
	if index > l.mark(0).index {
		g.ahead = row
	}
	return g
}

// negligible is the largest error in Grant.Free that Review leaves uncorrected. Correcting such small amounts could
// admit a second small write after the one that exceeds the limit.
const negligible = 128 << 10

// Review corrects a grant as this replica applies entries that the report has already counted. That happens if the
// reporting node was ahead of this replica, or partway through its next entry. Counting those entries twice would
// reject writes that fit. The ceiling is corrected only for entries that the report certainly includes, so writes may
// have to wait for evictions or for the next report.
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

// Room is the memory available to a shard under the quotas of all nodes, in bytes.
type Room struct {
	Credit int64          // how much it may grow now; negative if it must shrink
	Floor  cache.Coldness // minimum coldness of keys that may be evicted for more credit
	Reach  int64          // how much it could grow after all possible evictions
	Limit  int64          // the lowest maxmemory
	Slack  int64          // allowed temporary overshoot of Credit, so writes need not wait for exact figures
}

// Unlimited is the Room of a shard on nodes without maxmemory.
var Unlimited = Room{Credit: boundless, Floor: Never, Reach: boundless, Limit: boundless}

// boundless is larger than any real memory size, but small enough not to overflow.
const boundless = 1 << 60

// Within returns r further restricted by g, given the result of Ledger.Grown. The evicts argument says whether this
// node's policy allows eviction, and the own argument whether this shard has keys that can be evicted.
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

// WithReserves raises the credit to at most limit bytes, by drawing on the memory that the nodes keep in reserve. It
// doesn't raise it so far that a node would exceed its maxmemory.
func (r Room) WithReserves(grants []Grant, grown, limit int64) Room {
	for _, g := range grants {
		limit = min(limit, g.Free-grown)
	}
	r.Credit = max(r.Credit, limit)
	return r
}

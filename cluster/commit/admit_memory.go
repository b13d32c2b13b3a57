package commit

import (
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/commit/entry"
	"duva/cluster/crossnode/quota"
)

// allowance decides which writes may go into the next entry when memory is limited. The writes run later and on several
// nodes, so it works with estimates; see cache.Growth. If a write's estimate is high, the writes behind it wait until
// it has been applied and its real size is known.
//
// A pessimistic estimate can only delay a write. Evictions and rejections are based on measured memory, and on sizes
// that follow from the writes' arguments. Pipeline.Allow recomputes the allowance before each entry. The zero value
// admits every write.
type allowance struct {
	space *cache.Space // nil if memory is not limited

	bytes    int64 // how many more bytes of arguments the entry may take
	headroom int64 // like bytes, but assuming that every admitted write grows by its full estimate
	reach    int64 // how many bytes a write could get by waiting for evictions
	limit    int64 // a value of this size would not fit on one of the replicas
	ahead    int64 // total estimate.content of the writes that are admitted but not yet applied
	settled  bool  // every admitted write has been applied, so reach is exact

	entry   balance  // totals for the entry being built
	last    estimate // estimate for the last admitted write
	starved bool     // the next write is waiting for memory
	unknown bool     // the entry contains a write whose growth is unknown

	// learned records, per command definition, how many bytes recent calls with unknown growth really added. Each
	// script has its own definitions. The map is cleared when it reaches maxLearned entries.
	learned map[*cache.Command]int64
}

// SmallWrite is the size below which a write may exceed maxmemory, as in Redis.
const SmallWrite = 64 << 10

const (
	maxLearned = 256
	maxCopied  = 1 << 50 // more than any machine has; keeps a huge transaction's estimate from overflowing
	// Writes get an OOM error after this long without progress, for example because other shards have no leader.
	maxStuck = 5 * time.Second
	// maxFreeCalls limits the calls to cache.Space.Free after an entry. That many calls take about 6 ms, and free 32 MB
	// of deleted containers.
	maxFreeCalls = 64
)

// Memory tracks how a log affects the memory usage of its replicas.
type Memory struct {
	Ledger quota.Ledger

	// Allow sets Target to the expected Ledger.Grown after the entries in flight and the next one, and TargetArgBytes
	// to the size of their arguments. On a follower, the owner also sets both from the leader's memory reports.
	Target         int64
	TargetArgBytes int64

	Evicting bool // an eviction request is in flight; the owner clears this when it completes the request

	opened   balance       // totals for the entry being applied, if this Pipeline proposed it
	growing  int64         // bytes that the entry being applied has added so far
	stuck    time.Duration // when writes began to wait with nothing being admitted or evicted, or 0
	peakFree int64         // the peak free memory on the fullest node since then
}

// Wants returns how many more bytes the log needs to reach Target. The result is capped at TargetArgBytes. Otherwise
// later deletions would inflate it, and other keys would be evicted to make room that no write needs.
func (m *Memory) Wants() int64 { return min(max(0, m.Target-m.Ledger.Grown()), m.TargetArgBytes) }

// Allow decides how much memory the next entry may use, and queues any evictions that it needs ahead of the writes.
// free is the memory left on this node. evict returns a request that frees the given bytes for the given number of
// writes, or nil.
func (p *Pipeline) Allow(room quota.Room, free int64, evict func(bytes int64, writes int) *Request) {
	w, pending := &p.allowance, p.opened
	if room == quota.Unlimited {
		*w = allowance{}
		p.Terms.Full = p.executor.space.AtCeiling()
		return
	}
	if w.starved = false; !p.CanPropose() {
		return
	}
	for i := range p.entries {
		pending.add(p.entries[i].balance)
	}
	*w = allowance{
		space: p.executor.space, limit: room.Limit, reach: room.Reach, ahead: pending.content,
		settled: p.settled() && !p.proposing(), learned: w.learned,
	}
	need, calls := w.need(&p.writes, min(EntryBytes, neededSlacks*room.Slack))
	if need > room.Reach { // the excess will be rejected, so don't evict keys for it
		need = max(0, room.Reach)
	}
	short, freed := need+pending.net()-room.Credit, int64(0)
	if bytes := p.toEvict(room, pending, need, short); bytes > 0 {
		if r := evict(bytes, calls); r != nil {
			freed, p.Evicting = r.Frees, true
			p.writes.pushFront(r)
		}
	}
	credit := min(room.Credit, free)
	left := credit - pending.net() + freed
	w.bytes = left
	if freed >= short {
		w.bytes = max(w.bytes, min(need, freed))
	} else if freed > 0 {
		w.bytes = max(w.bytes, freed*3/4) // maxmemory was lowered: keep accepting writes while the shard shrinks
	} else if p.Evicting {
		w.bytes = 0 // admitting a few writes would make the rest wait for another round trip
	}
	// Estimates may overshoot the credit by room.Slack, or every script would need its own entry when the cache is
	// full. The overshoot is limited to what later evictions can recover.
	w.headroom = max(w.bytes, left+min(room.Slack, room.Reach-credit)) - pending.estimated()
	p.Target, p.TargetArgBytes = p.Ledger.Grown()+pending.net()-freed+need, pending.argBytes+need
	if p.waitTimedOut() && freed == 0 { // an error is better than waiting forever
		w.reach = 0
	}
	p.Terms.Full = w.reach <= 0 && w.bytes <= 0 || w.space.AtCeiling()
}

// toEvict returns how many bytes the next entry should evict. need is the size of its writes' arguments, and short is
// how far these and the entries in flight exceed room.Credit, the memory that the log may use without evicting.
func (p *Pipeline) toEvict(room quota.Room, pending balance, need, short int64) int64 {
	switch {
	case p.Evicting: // a second request would pick the same keys and count them twice
		return 0
	// The writes in flight may grow by a lot. Wait for their real size, and evict in the same entry as the next writes.
	case pending.estimated() > room.Slack:
		return 0
	}
	// Count at most room.Slack for the entries in flight. They may just be overwriting values, and a node that has
	// applied them before us has already included them in its memory report.
	short -= max(0, pending.net()-room.Slack)
	if !p.leads { // every node sees the same excess, so a follower only evicts for its own writes
		return min(short, need+room.Slack)
	}
	return short
}

// Freeing returns how many bytes the entry being applied evicts. Some of them may already have been freed.
func (p *Pipeline) Freeing() int64 { return p.opened.frees }

// NoteFreeMemory tells the Pipeline how much memory is free on the fullest node. Each new peak restarts the timeout of
// the writes that are waiting for memory, because it shows progress, for example from evictions in other shards.
func (p *Pipeline) NoteFreeMemory(free int64) {
	if p.stuck == 0 {
		p.peakFree = free
	} else if free > p.peakFree {
		p.stuck, p.peakFree = p.Env.Elapsed(), free
	}
}

// updateStarvation starts or clears the timeout for writes that wait for memory. It is called after fill, and reports
// whether writes are still waiting and no eviction is in flight.
func (p *Pipeline) updateStarvation() bool {
	w := &p.allowance
	switch {
	case w.entry != balance{} || w.ahead > 0 || w.bytes > 0 && !w.starved:
		p.stuck = 0
	case w.starved && p.stuck == 0:
		p.stuck = p.Env.Elapsed()
	}
	return w.starved && !p.Evicting
}

// waitTimedOut reports whether writes have waited for memory so long that they, and later writes, must be rejected.
func (p *Pipeline) waitTimedOut() bool { return p.stuck != 0 && p.Env.Elapsed()-p.stuck > maxStuck }

// endWait resets the timeout if the waiting writes have left the queue before it expired, as they do when this node can
// no longer propose. Otherwise the idle time would count against the next write.
func (p *Pipeline) endWait() {
	if p.writes.first == nil && !p.waitTimedOut() {
		p.stuck = 0
	}
}

// measureKeys returns the memory used by keys. If memory is limited, it first frees deleted containers (see
// maxFreeCalls), so that the saving is attributed to the entry that deleted them.
func (p *Pipeline) measureKeys() int64 {
	space := p.executor.space
	if p.allowance.space != nil || p.Env.Limited() {
		for i := 0; i < maxFreeCalls && space.Free(); i++ {
		}
	}
	return int64(space.Live())
}

// balance is the expected effect of entries on memory, in bytes.
type balance struct {
	argBytes int64 // the size of the writes' arguments; see cache.Growth.Brings
	adds     int64 // the most that the writes may add; see cache.Growth.Most
	content  int64 // the sum of estimate.content
	frees    int64 // the bytes evicted
}

func (b *balance) add(other balance) {
	b.argBytes += other.argBytes
	b.adds += other.adds
	b.content += other.content
	b.frees += other.frees
}

// net returns the growth that is known without estimating: arguments minus evictions.
func (b *balance) net() int64 { return b.argBytes - b.frees }

// estimated returns the most that the writes can add on top of their arguments.
func (b *balance) estimated() int64 { return b.adds - b.argBytes }

// admission is the result of allowance.admit.
type admission uint8

const (
	admitted admission = iota
	waitsForRoom
	noRoom // the write fails with an OOM error
)

// estimate is the expected growth of a call or transaction, taking earlier writes into account.
type estimate struct {
	cache.Growth

	// content is like Most, but leaves out copies of what earlier, unapplied writes will add. A later command that
	// builds a value from other keys may copy all of these bytes, but only once, because a union contains no
	// duplicates.
	content int64
}

// growth returns the estimate for a call or, if whole is set, for all calls in a transaction. refusable is false if the
// calls may run even when memory is full.
func (w *allowance) growth(first *cache.Call, whole bool) (sum estimate, refusable bool) {
	for c := first; c != nil; c = c.Next {
		g := w.space.Growth(c)
		if g.Fails && c == first && g.Value >= w.limit {
			sum.Fails, g.Value = true, 0
		}
		if g.Copies {
			sum.Most = min(sum.Most+w.ahead+sum.content, maxCopied)
		}
		if known, ok := w.learned[script.Shared(c.Cmd)]; g.Unknown && ok {
			g.Most = max(g.Most, known)
		} else if g.Unknown {
			sum.Unknown = true
		}
		sum.Brings, sum.Most, sum.Value = sum.Brings+g.Brings, sum.Most+g.Most, max(sum.Value, g.Value)
		sum.content += g.Most
		refusable = refusable || c.Cmd.Flags&cache.DenyOOM != 0
		if !whole {
			break
		}
	}
	if sum.Brings > cache.MaxReplicated {
		return estimate{}, false // too large for any log to accept
	}
	return sum, refusable
}

// admit decides whether there is memory for a write, or for the whole request if it is a transaction.
//
// Calls of entry.Load and the pops of blocked clients are always admitted, because their memory was checked earlier.
func (w *allowance) admit(r *Request, c *cache.Call) admission {
	if w.space == nil {
		return admitted
	}
	g, refusable := w.growth(c, r.Batch.Whole)
	switch {
	case g.Brings == 0, c.Cmd == entry.Load, r.Pop:
	case refusable && max(g.Brings, g.Value) >= w.limit: // it wouldn't fit even if every key were evicted
		return noRoom
	case g.Fails && !w.settled: // a write in flight may replace the key, and then the value can never fit
		w.starved = true
		return waitsForRoom
	case g.Brings <= min(w.bytes, w.headroom):
	case g.Brings <= max(w.bytes, w.reach), !w.settled && (refusable || w.reach > 0):
		// Evictions will make room, or the estimates of the writes in flight may turn out too high.
		w.starved = true
		return waitsForRoom
	case refusable && (w.reach <= 0 || g.Brings >= SmallWrite): // other calls, such as many scripts, may just delete
		return noRoom
	}
	w.last = g
	w.bytes -= g.Brings
	w.headroom -= g.Most
	if g.Unknown { // it may use all the room, so later writes wait until its real size is known
		w.headroom, w.unknown = min(w.headroom, 0), true
	}
	w.ahead, w.settled = w.ahead+g.content, false
	return admitted
}

// enter adds the last admitted write to the entry's totals. It is separate from admit so that a write which ends up
// waiting for the next entry isn't counted twice.
func (w *allowance) enter() {
	w.entry.argBytes += w.last.Brings
	w.entry.adds += w.last.Most
	w.entry.content += w.last.content
}

// neededSlacks limits the size of the writes that one entry evicts keys for, in units of quota.Room.Slack. The writes
// may just be overwriting values, so a small cache should not evict a full entry's worth for each of its shards. Writes
// beyond the limit wait.
const neededSlacks = 4

// need returns the total argument size and the number of the writes at the front of a queue. The total exceeds limit
// only if a single write does.
func (w *allowance) need(writes *Queue, limit int64) (bytes int64, calls int) {
	for r := writes.first; r != nil; r = r.next {
		for c := r.Batch.First; c != nil; c = c.Next {
			g, _ := w.growth(c, r.Batch.Whole)
			if max(g.Brings, g.Value) < w.limit { // don't evict keys for a value that can never fit
				if bytes > 0 && bytes+g.Brings > limit {
					return bytes, calls
				}
				bytes += g.Brings
				calls++
			}
			if r.Batch.Whole {
				break
			}
		}
	}
	return bytes, calls
}

// learn records that the calls from first up to, but not including, end added bytes in total.
func (w *allowance) learn(first, end *cache.Call, bytes int64) {
	unknown := int64(0)
	for c := first; c != end; c = c.Next {
		if c.Cmd.GrowthUnknown() {
			unknown++
		}
	}
	if unknown > 0 && (w.learned == nil || len(w.learned) >= maxLearned) {
		w.learned = map[*cache.Command]int64{}
	}
	for c := first; c != end && unknown > 0; c = c.Next {
		if c.Cmd.GrowthUnknown() {
			w.learned[script.Shared(c.Cmd)] = max(bytes/unknown, w.learned[script.Shared(c.Cmd)]*3/4)
		}
	}
}

package commit

import (
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/crossnode/quota"
)

// allowance decides which writes may enter the next entry of a log while memory is limited. They run later and on several nodes, so it
// works with estimates: see cache.Growth. If the estimate of a write is high, the writes behind it wait until it has been applied and
// its true size is known. An estimate only delays: keys are evicted, and writes are refused, for the measured memory
// and for the bytes that writes bring. Pipeline.Allow renews it before each entry. The zero value admits all writes.
type allowance struct {
	space *cache.Space // nil: memory is not limited

	bytes    int64 // that the writes of the entry may still bring
	headroom int64 // likewise, if all admitted writes add as much as their estimates
	reach    int64 // that a write can get by waiting
	limit    int64 // a value of this size cannot stay on some node that holds the keys
	ahead    int64 // estimate.content of the writes which have been admitted, but not applied
	settled  bool  // no such write exists, so reach is exact

	entry   balance  // of the entry that is being closed
	last    estimate // of the last admitted write
	starved bool     // the next write waits for room
	unknown bool     // the entry has a write whose growth is unknown

	// learned has the bytes that calls with an unknown growth have added lately, by their row. Each script has rows of its own. The map
	// is emptied when it has learnedRows.
	learned map[*cache.Command]int64
}

// SmallWrite is the size below which a write may exceed maxmemory, as in Redis.
const SmallWrite = 64 << 10

const (
	learnedRows  = 256
	mostCopied   = 1 << 50         // more than any memory; the estimate of a huge transaction must not overflow
	longestStuck = 5 * time.Second // after this time without progress, for example for lack of other leaders, writes get an OOM error
	freedAtOnce  = 64              // slices of cache.Space.Free after an entry: some 6 ms for 32 MB of deleted containers
)

// Memory is the effect of a log on the memory of its replicas.
type Memory struct {
	Ledger   quota.Ledger
	Target   int64 // the growth that the leader wants: see quota.Ledger.Grown
	Asked    int64 // the bytes that the writes brought when Target was set
	Evicting bool  // a request with evictions is under way; the owner resets this when it completes the request

	opened  balance       // of the entry that is being applied, if this Pipeline has proposed it
	growing int64         // bytes that this entry has added so far
	stuck   time.Duration // since when writes wait although nothing is admitted or evicted; 0: they do not
	eased   int64         // the most free memory that the fullest node has had since then
}

// Wants returns the bytes by which the log has yet to grow. Deletions since Target was set do not add to them, or else
// other keys would be evicted for these.
func (m *Memory) Wants() int64 { return min(max(0, m.Target-m.Ledger.Grown()), m.Asked) }

// Allow decides how much memory the next entry may take, and puts the evictions that it needs in front of the writes. free is the memory that
// this node has left. evict returns a request that frees some bytes for a number of writes, or nil.
func (p *Pipeline) Allow(room quota.Room, free int64, evict func(bytes int64, writes int) *Request) {
	w, under := &p.allowance, p.opened
	if room == quota.Unlimited {
		*w = allowance{}
		p.Terms.Full = p.executor.space.AtCeiling()
		return
	}
	if w.starved = false; !p.CanPropose() {
		return
	}
	for i := range p.entries {
		under.add(p.entries[i].balance)
	}
	*w = allowance{space: p.executor.space, limit: room.Limit, reach: room.Reach, ahead: under.content, settled: p.settled() && !p.proposing(), learned: w.learned}
	need, calls := w.need(&p.writes, min(EntryBytes, neededSlacks*room.Slack))
	if need > room.Reach { // the rest will be refused, so no key is evicted for it
		need = max(0, room.Reach)
	}
	short, freed := need+under.net()-room.Credit, int64(0)
	if bytes := p.toEvict(room, under, need, short); bytes > 0 {
		if r := evict(bytes, calls); r != nil {
			freed, p.Evicting = r.Frees, true
			p.writes.pushFront(r)
		}
	}
	credit := min(room.Credit, free)
	left := credit - under.net() + freed
	w.bytes = left
	if freed >= short {
		w.bytes = max(w.bytes, min(need, freed))
	} else if freed > 0 {
		w.bytes = max(w.bytes, freed*3/4) // maxmemory has been lowered: writes continue while the log shrinks
	} else if p.Evicting {
		w.bytes = 0 // a few writes would make the others wait for another round trip
	}
	// Without the slack, each script of a full cache would need an entry of its own. Later evictions must be able to
	// make up for it.
	w.headroom = max(w.bytes, left+min(room.Slack, room.Reach-credit)) - under.estimated()
	p.Target, p.Asked = p.Ledger.Grown()+under.net()-freed+need, under.brings+need
	if p.waitedInVain() && freed == 0 { // an error is better than an endless wait
		w.reach = 0
	}
	p.Terms.Full = w.reach <= 0 && w.bytes <= 0 || w.space.AtCeiling()
}

// toEvict returns the bytes that the next entry should evict. Its writes bring need bytes. Together with the entries
// under way, they exceed the credit by short bytes.
func (p *Pipeline) toEvict(room quota.Room, under balance, need, short int64) int64 {
	switch {
	case p.Evicting: // a second request would choose the same keys, and count them twice
		return 0
	case under.estimated() > room.Slack: // the writes wait for the true size, and then share an entry with evictions
		return 0
	}
	// An entry under way may only replace values, and a node that is ahead has counted it in its report already.
	short -= max(0, under.net()-room.Slack)
	if !p.leads { // all nodes see the same excess, so followers leave it to the leader
		return min(short, need+room.Slack)
	}
	return short
}

// Freeing returns the bytes of the evictions in the entry that is being applied. The memory shows some of them already.
func (p *Pipeline) Freeing() int64 { return p.opened.frees }

// Ease lets waiting writes wait on as long as the fullest node gains memory, by the evictions of other shards. free is the memory that it has left.
func (p *Pipeline) Ease(free int64) {
	if p.stuck == 0 {
		p.eased = free
	} else if free > p.eased {
		p.stuck, p.eased = p.Env.Elapsed(), free
	}
}

// starves notes whether writes still wait for room after fill. It reports whether they do although no eviction is under way.
func (p *Pipeline) starves() bool {
	w := &p.allowance
	switch {
	case w.entry != balance{} || w.ahead > 0 || w.bytes > 0 && !w.starved:
		p.stuck = 0
	case w.starved && p.stuck == 0:
		p.stuck = p.Env.Elapsed()
	}
	return w.starved && !p.Evicting
}

// waitedInVain reports whether writes have waited for room so long that they and further ones are refused.
func (p *Pipeline) waitedInVain() bool { return p.stuck != 0 && p.Env.Elapsed()-p.stuck > longestStuck }

// endWait forgets a wait for room whose writes have left early, as they do for a new leader. Otherwise the time without
// any write would count against the next one.
func (p *Pipeline) endWait() {
	if p.writes.first == nil && !p.waitedInVain() {
		p.stuck = 0
	}
}

// weigh returns the memory of the keys. If it is limited, weigh first frees that of deleted containers, so that it counts for the entry
// that has deleted them.
func (p *Pipeline) weigh() int64 {
	space := p.executor.space
	if p.allowance.space != nil || p.Env.Limited() {
		for i := 0; i < freedAtOnce && space.Free(); i++ {
		}
	}
	return int64(space.Live())
}

// balance is the expected effect of entries on memory, in bytes.
type balance struct {
	brings  int64 // the sum of cache.Growth.Brings
	adds    int64 // the sum of cache.Growth.Most
	content int64 // the sum of estimate.content
	frees   int64 // by evictions
}

func (b *balance) add(other balance) {
	b.brings += other.brings
	b.adds += other.adds
	b.content += other.content
	b.frees += other.frees
}

// net returns the growth without any estimate.
func (b *balance) net() int64 { return b.brings - b.frees }

// estimated returns the most that the writes add beyond their arguments.
func (b *balance) estimated() int64 { return b.adds - b.brings }

// admission is the decision about a write.
type admission uint8

const (
	admitted admission = iota
	waitsForRoom
	noRoom // the write fails with an OOM error
)

// estimate is the growth of a call or a transaction that follows other writes.
type estimate struct {
	cache.Growth

	// content is Most by the present values. A later copy may get all of it, but only once, because a union has no
	// element twice.
	content int64
}

// growth returns the estimate for a call, or for all calls of a transaction. refusable is false if these run without memory too.
func (w *allowance) growth(first *cache.Call, whole bool) (sum estimate, refusable bool) {
	for c := first; c != nil; c = c.Next {
		g := w.space.Growth(c)
		if g.Copies {
			sum.Most = min(sum.Most+w.ahead+sum.content, mostCopied)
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
		return estimate{}, false // no log accepts it
	}
	return sum, refusable
}

// admit decides about a write of a request, or about the whole request if it is a transaction.
//
// Loaded values and the pops of waiting clients are always admitted: their memory has been judged before.
func (w *allowance) admit(r *Request, c *cache.Call) admission {
	if w.space == nil {
		return admitted
	}
	g, refusable := w.growth(c, r.Batch.Whole)
	switch {
	case g.Brings == 0, c.Cmd == entry.Load, r.Pop:
	case refusable && max(g.Brings, g.Value) >= w.limit: // all keys would be evicted for it, in vain
		return noRoom
	case g.Brings <= min(w.bytes, w.headroom):
	case g.Brings <= max(w.bytes, w.reach), !w.settled && (refusable || w.reach > 0):
		// Evictions will make room, or the estimates of the writes in flight may turn out too high.
		w.starved = true
		return waitsForRoom
	case refusable && (w.reach <= 0 || g.Brings >= SmallWrite): // a script runs on, because it may only remove
		return noRoom
	}
	w.last = g
	w.bytes -= g.Brings
	w.headroom -= g.Most
	if g.Unknown { // it may take all the room, so later writes wait for its true size
		w.headroom, w.unknown = min(w.headroom, 0), true
	}
	w.ahead, w.settled = w.ahead+g.content, false
	return admitted
}

// enter notes that the entry has taken the last admitted write. One that waits for the next entry must not count twice.
func (w *allowance) enter() {
	w.entry.brings += w.last.Brings
	w.entry.adds += w.last.Most
	w.entry.content += w.last.content
}

// neededSlacks limits the writes for which one entry evicts keys, in units of quota.Room.Slack. They may only replace
// values, so a small cache must not give up a whole entry for each of its shards. Further writes wait.
const neededSlacks = 4

// need returns the bytes that the first writes in a queue bring, and the number of these writes. Only a single one may
// exceed most.
func (w *allowance) need(writes *Queue, most int64) (bytes int64, calls int) {
	for r := writes.first; r != nil; r = r.next {
		for c := r.Batch.First; c != nil; c = c.Next {
			g, _ := w.growth(c, r.Batch.Whole)
			if max(g.Brings, g.Value) < w.limit { // no key is evicted for a value that cannot fit
				if bytes > 0 && bytes+g.Brings > most {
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

// learn notes how much memory the calls from first up to end have added together.
func (w *allowance) learn(first, end *cache.Call, bytes int64) {
	unknown := int64(0)
	for c := first; c != end; c = c.Next {
		if c.Cmd.GrowthUnknown() {
			unknown++
		}
	}
	if unknown > 0 && (w.learned == nil || len(w.learned) >= learnedRows) {
		w.learned = map[*cache.Command]int64{}
	}
	for c := first; c != end && unknown > 0; c = c.Next {
		if c.Cmd.GrowthUnknown() {
			w.learned[script.Shared(c.Cmd)] = max(bytes/unknown, w.learned[script.Shared(c.Cmd)]*3/4)
		}
	}
}

package node

import (
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/crossnode/repair"
)

// digest is the hash of a shard while it is being computed. Raft guarantees equal logs, but a bug or bad memory can
// still make the keys of a replica differ. So the replicas compare hashes of their keys at the same index. To hash a
// shard at once would stop its clients, so a digest reads a cache.Cut in slices, with pauses between them.
//
// It travels between two actors, and belongs to the one that has it. Timers carry it, so it finds room in a full
// mailbox.
//
//	replica --DigestShard--> shardActor: hashes a slice --> dumpSaver: hashes long values, and waits --> replica
//	                                    <-------------------
type digest struct {
	actor *shardActor
	shard int
	done  func(sum uint64, ok bool)

	cut       *cache.Cut // nil: it has ended
	items     cache.Items
	sum       uint64
	listed    bool // digests.latest has had it
	abandoned bool
	hurried   bool // see hurryFrom

	took  time.Duration // of the last slice
	bytes int           // likewise
}

// digests is the dumpSaver's part of all digests.
type digests struct {
	budget  repair.Budget
	latest  map[int]*digest // by shard; earlier ones are abandoned
	waiting []*digest
	ticking bool // a digestTick is on its way
}

// digestTick makes the dumpSaver look at the digests that wait.
type digestTick struct{}

func (*digest) toSaver()    {}
func (digestTick) toSaver() {}

const (
	// A slice ends after so many steps of the cut, or bytes of items.
	digestSteps = 4
	digestBytes = 256 << 10

	digestTickPeriod = 50 * time.Millisecond

	// digestsHold is the memory of cuts from which digests do not wait between their slices. They wait before they
	// end instead, so that their share of the time stays the same.
	digestsHold = 1 << 20

	// Each write takes a little longer while a cut is open. So once writers have copied hurryFrom bytes between two
	// slices, the others follow after hurriedPause, and this digest also waits before it ends.
	hurryFrom    = 64 << 10
	hurriedPause = 4 * time.Millisecond
)

// DigestShard computes CutPart.State without a snapshot, and so slowly that clients hardly notice. It shows the shard
// after all entries that were applied before. done is called in a turn of an actor. ok is false if the shard is
// incomplete, or if a later call has replaced this one.
func (n *Node) DigestShard(shard int, done func(sum uint64, ok bool)) {
	a := n.shards[n.layout.Owner(shard)]
	n.tellShard(shard, task(func() {
		s := n.logOf(shard)
		if s == nil || s.Suspended {
			done(0, false)
			return
		}
		d := &digest{actor: a, shard: shard, done: done, cut: a.space.CutShard(shard)}
		d.slice()
	}))
}

// slice hashes the next items, in a turn of the shard actor.
func (d *digest) slice() {
	a, n := d.actor, d.actor.node
	began := a.Elapsed()
	if d.abandoned {
		d.cut.End(a.owner)
	}
	_, _, copied := d.cut.Progress(a.owner)
	d.bytes, d.hurried = 0, d.hurried || copied >= hurryFrom
	for step := 0; d.cut != nil && step < digestSteps && d.bytes < digestBytes; step++ {
		d.hashItems()
		if d.cut.Step(a.owner, &d.items) {
			d.cut = nil
		}
		d.bytes += d.items.Bytes()
	}
	a.releaseHeld()
	d.took = a.Elapsed() - began
	actor.After(n.sys, 0, n.saverRef, saverMessage(d))
}

func (d *digest) sliceAfter(pause time.Duration) {
	n := d.actor.node
	actor.After(n.sys, pause, n.shardRefs[d.actor.owner], shardMessage(task(d.slice)))
}

func (d *digest) hashItems() {
	d.sum += d.items.State()
	d.items.Clear()
}

// take ends a slice. Its last items may have a value that is too long for a turn of a shard actor.
func (q *digests) take(n *Node, d *digest) {
	if q.latest == nil {
		q.latest = map[int]*digest{}
	}
	if !d.listed {
		q.latest[d.shard], d.listed = d, true
	}
	began := n.sys.Elapsed()
	d.hashItems()
	now := n.sys.Elapsed()
	q.budget.Spend(now, d.took+now-began, d.bytes)
	q.waiting = append(q.waiting, d)
	q.resume(n)
}

// resume continues or ends the digests that need not wait any longer.
func (q *digests) resume(n *Node) {
	paid, pressed := q.budget.Paid(n.sys.Elapsed()), n.memory.cuts.Load() >= digestsHold
	q.waiting = slices.DeleteFunc(q.waiting, func(d *digest) bool {
		d.abandoned = q.latest[d.shard] != d
		switch {
		case d.cut != nil && (paid || pressed || d.abandoned):
			d.sliceAfter(0)
		case d.cut != nil && d.hurried:
			d.sliceAfter(hurriedPause)
		case d.abandoned:
			d.done(0, false)
		case paid:
			delete(q.latest, d.shard)
			d.done(d.sum, true)
		default:
			return false
		}
		return true
	})
	if len(q.waiting) > 0 && !q.ticking {
		q.ticking = true
		actor.After(n.sys, digestTickPeriod, n.saverRef, saverMessage(digestTick{}))
	}
}

package node

import (
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/replica/repair"
)

// digest is an in-progress hash of a shard. Raft guarantees identical logs, but a bug or faulty RAM can still make a
// replica's data diverge, so replicas compare hashes of their keys at the same log index. Hashing a shard in one go
// would stall its clients, so a digest reads a copy-on-write snapshot (cache.Cut) in slices, with pauses in between.
//
// A digest is passed back and forth between two actors, and is owned by whichever has it. It is delivered by timers, so
// a full mailbox cannot drop it.
//
//	replica --DigestShard--> shardActor: hashes a slice --> dumpSaver: hashes long values, and waits --> replica
//	                                    <-------------------
type digest struct {
	actor *shardActor
	shard int
	done  func(sum uint64, ok bool)

	cut       *cache.Cut // nil once the snapshot has ended
	items     cache.Items
	sum       uint64
	listed    bool // it has been added to digests.latest
	abandoned bool
	hurried   bool // see hurryBytes

	took  time.Duration // duration of the last slice
	bytes int           // size of the last slice
}

// digests is the dumpSaver's state for all digests.
type digests struct {
	budget  repair.Budget
	latest  map[int]*digest // the newest digest of each shard; older ones are abandoned
	waiting []*digest
	ticking bool // a digestTick is scheduled
}

// digestTick makes the dumpSaver check the waiting digests.
type digestTick struct{}

func (*digest) toSaver()    {}
func (digestTick) toSaver() {}

const (
	// A slice ends after digestSteps steps of the cut, or digestBytes of items.
	digestSteps = 4
	digestBytes = 256 << 10

	digestTickPeriod = 50 * time.Millisecond

	// digestPressureBytes is the snapshot memory above which digests stop pausing between slices. They wait before
	// reporting their result instead, so that their share of CPU time stays the same.
	digestPressureBytes = 1 << 20

	// Writes are slightly slower while a cut is open. Once writers have copied hurryBytes between two slices, the
	// remaining slices are therefore only hurriedPause apart. Such a digest also waits before reporting its result.
	hurryBytes   = 64 << 10
	hurriedPause = 4 * time.Millisecond
)

// DigestShard computes the same hash as CutPart.State, but without writing a snapshot, and slowly enough that clients
// hardly notice. The hash covers all entries applied before the call. done is called on an actor. ok is false if the
// shard is incomplete, or if a later call has superseded this one.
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

// slice hashes the next items. It runs on the shard actor.
func (d *digest) slice() {
	a, n := d.actor, d.actor.node
	began := a.Elapsed()
	if d.abandoned {
		d.cut.End(a.owner)
	}
	_, _, copied := d.cut.Progress(a.owner)
	d.bytes, d.hurried = 0, d.hurried || copied >= hurryBytes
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

// take finishes a slice by hashing its last items, which may include a value too large to hash on a shard actor.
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

// resume continues or completes the digests whose wait is over.
func (q *digests) resume(n *Node) {
	paid, pressed := q.budget.Paid(n.sys.Elapsed()), n.memory.cuts.Load() >= digestPressureBytes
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

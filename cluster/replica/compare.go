package replica

import (
	"time"

	"duva/cluster/internal/crossnode/repair"
	"duva/raft"
)

// A bug or a fault of the memory can make the replicas of a group differ, although they have applied the same entries.
// Raft does not notice that. So the leader has them compute a digest of their states at the same index now and then. A
// replica that the majority outvotes saves its state (see diverged.go), and is rebuilt from a snapshot.

// Digester is a StateMachine whose replicas can be compared.
type Digester interface {
	// Digest passes Part.State of the state after all earlier calls to done. It may take long, and the state may
	// change meanwhile. It may give up, and should do so at the next call.
	Digest(done func(sum uint64, ok bool))
}

// Repairs describes the results of the comparisons on this node.
type Repairs struct {
	Digests int64 // of shards that this Host has begun
	Rebuilt int64 // replicas that have got a new state, because they were odd

	Odd      []raft.Group // see raft.View
	Disputed []raft.Group
	Recent   []raft.Group // rebuilt within the last hour

	Held     []raft.Group // see raft.View
	SetAside []string     // the files of states that were set aside

	// Stranded has further replicas that may have the only copy, while there are such files: see group.stranded.
	Stranded []raft.Group
}

// recentRepair is the time for which a group is in Repairs.Recent.
const recentRepair = raft.Time(time.Hour)

// health is a group's part of the comparisons and repairs.
type health struct {
	compareAt raft.Time // when the next comparison is due
	digests   int64

	backoff   repair.Backoff
	dumping   bool      // a divergedDump is being written
	rebuildAt raft.Time // when the odd replica may ask for a new state; 0: it is not odd, or has asked
	rebuilt   int64
	rebuiltAt raft.Time
}

// Repairs returns the results of the comparisons, as of the last report. The caller must not change its slices.
func (h *Host) Repairs() (r Repairs) {
	if published := h.repairs.Load(); published != nil {
		r = *published
	}
	if names := h.aside.names.Load(); names != nil {
		r.SetAside = *names
	}
	return r
}

// tendReplicas begins the comparison and the repairs that are due.
func (d *driver) tendReplicas() {
	compares := d.host.opt.Ports.Compares
	if compares == nil {
		return
	}
	if g := d.nextToCompare(); g != nil && compares() {
		g.postponeComparison()
		g.step(d.input(raft.InCompare))
	}
	for _, g := range d.groups {
		if h := &g.health; h.rebuildAt != 0 && d.stepped >= h.rebuildAt && !h.dumping && !g.mustDump {
			h.rebuildAt = 0
			g.step(d.input(raft.InRebuild))
		}
	}
	d.publishRepairs()
}

// nextToCompare returns the group that has been due longest among those that this node leads, or nil. They take turns,
// because each digest under way slows down the writes a little.
func (d *driver) nextToCompare() (next *group) {
	for _, g := range d.groups {
		if g.view.Comparing {
			return nil
		}
		due := g.view.Settled && g.health.compareAt <= d.stepped
		if due && (next == nil || g.health.compareAt < next.health.compareAt) {
			next = g
		}
	}
	return next
}

func (g *group) postponeComparison() {
	g.health.compareAt = g.driver.stepped + raft.Time(g.driver.host.opt.ComparePeriod)
}

// computeDigest carries out the order for a digest, whose index the state has reached.
func (g *group) computeDigest() {
	news := &snapNews{g, g.epoch, raft.SnapEvent{Kind: raft.SnapDigested, Ref: *g.digest}}
	g.digest = nil
	g.postponeComparison() // also on a follower, which may be the next leader
	g.health.digests++
	digest(g.state, func(sum uint64, ok bool) {
		news.e.Ref.State = sum
		if !ok {
			news.e.Ref.Index = 0
		}
		g.driver.tell(news)
	})
}

func digest(state StateMachine, done func(sum uint64, ok bool)) {
	if d, ok := state.(Digester); ok {
		d.Digest(done)
	} else {
		done(0, false)
	}
}

// noteHealth handles a new view in which Odd or Disputed has changed.
func (g *group) noteHealth(v *raft.View) {
	d, h, log := g.driver, &g.health, g.driver.host.opt.Ports.Log
	d.changed = true
	if v.Disputed && !g.view.Disputed {
		log.Error("replicas differ, and no majority agrees, so none can be repaired: see HEALTH FINDINGS",
			"group", g.id)
	}
	if v.Odd == g.view.Odd {
		return
	}
	h.rebuildAt, g.mustDump = 0, v.Odd && d.host.volatile == nil
	switch {
	case v.Odd:
		pause := h.backoff.Next(time.Duration(d.stepped))
		h.rebuildAt = d.stepped + raft.Time(pause)
		log.Error("replicas differ, and this node's replica is outvoted: it stops serving clients until a full sync "+
			"has repaired it", "group", g.id, "pause", pause)
	case v.Installing:
		h.rebuilt++
		h.rebuiltAt = d.stepped
		log.Warn("repairing the outvoted replica with a full sync from the leader", "group", g.id, "index", v.Floor)
	case v.Role == raft.Leader:
		log.Error("the outvoted replica is serving again, because no other replica has all the writes", "group", g.id)
	}
}

// publishRepairs updates the result of Host.Repairs. It allocates nothing while all is well and nothing changes.
func (d *driver) publishRepairs() {
	var r Repairs
	for _, g := range d.groups {
		if g.id != 0 { // the meta group has no keys
			r.Digests += g.health.digests
		}
		r.Rebuilt += g.health.rebuilt
		if g.view.Odd {
			r.Odd = append(r.Odd, g.id)
		}
		if g.view.Held {
			r.Held = append(r.Held, g.id)
		}
		if g.stranded() {
			r.Stranded = append(r.Stranded, g.id)
		}
		if g.view.Disputed {
			r.Disputed = append(r.Disputed, g.id)
		}
		if g.health.rebuilt > 0 && d.stepped < g.health.rebuiltAt+recentRepair {
			r.Recent = append(r.Recent, g.id)
		}
	}
	if old := d.host.Repairs(); old.Digests != r.Digests || old.namesGroups() || r.namesGroups() {
		published := r
		d.host.repairs.Store(&published)
	}
}

func (r *Repairs) namesGroups() bool {
	return len(r.Odd)+len(r.Disputed)+len(r.Recent)+len(r.Held)+len(r.Stranded) > 0
}

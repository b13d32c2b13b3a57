package replica

import (
	"time"

	"duva/cluster/replica/repair"
	"duva/raft"
)

// A bug or a memory error can make a group's replicas diverge even though they have applied the same entries, and Raft
// would not notice. So the leader periodically has every replica compute a digest of its state at the same index. A
// replica that is outvoted by the majority (an "odd" one) is rebuilt from a snapshot. If the Host has a disk, the
// replica first saves its state, as described in diverged.go.

// Digester is a StateMachine whose replicas can be compared.
type Digester interface {
	// Digest calls done with a checksum (Part.State) of the state as of all earlier calls. It may take a long time,
	// during which the state may change. It may give up by passing ok = false, and should do so when Digest is called
	// again.
	Digest(done func(sum uint64, ok bool))
}

// Repairs describes the results of replica comparisons on this node.
type Repairs struct {
	Digests int64 // how many digests of shards this Host has started
	Rebuilt int64 // how many replicas were rebuilt because they were outvoted

	Odd      []raft.Group // outvoted replicas; see raft.View
	Disputed []raft.Group
	Recent   []raft.Group // rebuilt within the last hour

	Held     []raft.Group // replicas that could not be set aside; see raft.View
	SetAside []string     // the files that hold set-aside states

	// Stranded lists other replicas that may hold the only copy of some data. It is only set while SetAside is not
	// empty; see group.stranded.
	Stranded []raft.Group
}

// recentRepair is how long a rebuilt group stays in Repairs.Recent.
const recentRepair = raft.Time(time.Hour)

// health holds a group's state for comparisons and repairs.
type health struct {
	compareAt raft.Time // when the next comparison is due
	digests   int64

	backoff   repair.Backoff
	dumping   bool      // a divergedDump is being written
	rebuildAt raft.Time // when the outvoted replica may request a rebuild; 0 if not outvoted, or already requested
	rebuilt   int64
	rebuiltAt raft.Time
}

// Repairs returns the comparison results as of the last report. The caller must not modify its slices.
func (h *Host) Repairs() (r Repairs) {
	if published := h.repairs.Load(); published != nil {
		r = *published
	}
	if names := h.aside.names.Load(); names != nil {
		r.SetAside = *names
	}
	return r
}

// tendReplicas starts any comparison and repairs that are due.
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

// nextToCompare returns the most overdue group among those that this node leads, or nil. Only one group is compared at
// a time, because each running digest slows writes down a little.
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

// computeDigest starts computing a digest. The state must have reached the index that the Raft machine asked for.
func (g *group) computeDigest() {
	news := &snapNews{g, g.epoch, raft.SnapEvent{Kind: raft.SnapDigested, Ref: *g.digest}}
	g.digest = nil
	g.postponeComparison() // also on a follower, which may become the leader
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

// noteHealth handles a change of Odd or Disputed in the group's view.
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

// publishRepairs updates the value returned by Host.Repairs. It doesn't allocate as long as there is no group to list
// and nothing changes.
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

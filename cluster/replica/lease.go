package replica

import (
	"sync/atomic"

	"duva/cluster/commit/pendingkeys"
	"duva/raft"
)

// followerLease exposes a follower's lease to other actors; see raft/lease.go.
type followerLease struct {
	wanted atomic.Bool               // a read has asked for the lease since the last report
	held   atomic.Pointer[heldLease] // nil if there is no lease
}

// heldLease represents a lease across all of its renewals. It never changes after the lease has ended, so a reader
// cannot mix up two leases.
type heldLease struct {
	until atomic.Int64
	keys  pendingkeys.Keys
}

// FollowerLease returns the keys that this node must not currently read locally, or nil if the node holds no follower
// lease. Either way, it asks the driver to obtain or renew the lease. The caller must not apply any entries to the
// keyspace between this call and the read.
func (h *Host) FollowerLease(id raft.Group) *pendingkeys.Keys {
	g := h.find(id)
	if g == nil {
		return nil
	}
	if wanted := &g.followerLease.wanted; !wanted.Load() {
		wanted.Store(true)
	}
	if l := g.followerLease.held.Load(); l != nil && raft.Time(l.until.Load()) > h.leaseNow() {
		return &l.keys
	}
	return nil
}

// leaseNow returns the time to compare with the expiry of a lease that this node holds. It includes any time for which
// the computer may have been suspended. This time is never passed to the Raft machines: a voter, or a leader that is
// waiting for a lease to expire, must not count time that may not have passed.
func (h *Host) leaseNow() raft.Time {
	// The order matters: h.slept stops reporting a suspend once all leases from before it have expired on the clock.
	// Combined with an earlier clock reading, that could make such a lease look valid.
	slept := h.slept()
	return h.now() + slept
}

func (h *Host) slept() raft.Time {
	if slept := h.opt.Ports.Slept; slept != nil {
		return raft.Time(slept())
	}
	return 0
}

// shortenGrant limits a lease granted by the current Step to the remainder of the leader's own lease. The Raft machine
// still assumes that the holder has the full duration.
func (d *driver) shortenGrant(grant *raft.Message) {
	passed := max(0, d.host.leaseNow()-d.stepped)
	grant.Match -= min(grant.Match, raft.Index(passed))
}

func (d *driver) usesLeases() bool {
	uses := d.host.opt.Ports.FollowerLeases
	return uses != nil && uses()
}

// askForLeases requests a lease for each group whose clients have wanted one.
func (d *driver) askForLeases() {
	// Poll for suspends regularly. Otherwise the first read after an idle period would mistake all the small clock
	// adjustments since the last read for one large jump.
	d.host.slept()
	for _, g := range d.groups {
		if wanted := &g.followerLease.wanted; wanted.Load() && d.usesLeases() {
			wanted.Store(false)
			g.step(d.input(raft.InLease))
		}
	}
}

// publishLease is the part of publish for a follower that holds a lease or has just lost it.
func (g *group) publishLease(v *raft.View) {
	l := g.followerLease.held.Load()
	switch {
	case v.FollowerLease == 0:
		g.followerLease.held.Store(nil)
		return
	case l == nil:
		l = new(heldLease)
		l.keys.Begin(uint64(v.Last))
		l.keys.AddAll()
		g.followerLease.held.Store(l)
	case uint64(v.Last) > l.keys.Last():
		g.noteEntries(&l.keys, v.Last)
	}
	l.keys.Applied(uint64(v.Applied))
	l.until.Store(int64(v.FollowerLease))
}

// noteEntries adds the keys of the entries appended by the current Step.
func (g *group) noteEntries(keys *pendingkeys.Keys, last raft.Index) {
	entries, inMemory := g.m.Entries(raft.Span{From: raft.Index(keys.Last()), To: last})
	note := g.driver.host.opt.Ports.NoteKeys
	if !inMemory || note == nil {
		keys.Begin(uint64(last))
		keys.AddAll()
		return
	}
	for i := range entries {
		if keys.Begin(uint64(entries[i].Index)); entries[i].Kind == raft.Command {
			note(entries[i].Data, keys)
		}
	}
}

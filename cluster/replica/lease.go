package replica

import (
	"sync/atomic"

	"duva/cluster/internal/commit/pendingkeys"
	"duva/raft"
)

// followerLease shows the lease of a follower to other actors: see raft/lease.go.
type followerLease struct {
	wanted atomic.Bool               // a read has looked for it since the last report
	held   atomic.Pointer[heldLease] // nil: there is none
}

// heldLease lasts through renewals. Once it has ended it never changes, so no reader mixes two leases.
type heldLease struct {
	until atomic.Int64
	keys  pendingkeys.Keys
}

// FollowerLease returns the keys that this node must not read by itself now, or nil if it has no lease as a follower.
// It then asks for one. The state must not change between this call and the read.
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

// leaseNow returns the time to compare with the end of a lease that this node holds. The machines never see it: as
// voters, and as leaders that wait for a holder, they must not count time that may not have passed.
func (h *Host) leaseNow() raft.Time {
	slept := h.slept() // first, because it forgets a suspend when the clock has passed the leases from before
	return h.now() + slept
}

func (h *Host) slept() raft.Time {
	if slept := h.opt.Ports.Slept; slept != nil {
		return raft.Time(slept())
	}
	return 0
}

// shortenGrant limits a lease that the present Step grants to what remains of the leader's own. The machine still waits
// for the holder as if that had the whole length.
func (d *driver) shortenGrant(grant *raft.Message) {
	passed := max(0, d.host.leaseNow()-d.stepped)
	grant.Match -= min(grant.Match, raft.Index(passed))
}

func (d *driver) usesLeases() bool {
	uses := d.host.opt.Ports.FollowerLeases
	return uses != nil && uses()
}

// askForLeases tells the machines for which clients have looked for a lease.
func (d *driver) askForLeases() {
	d.host.slept() // or else the first read after a quiet time would take all steps of the clock since for one
	for _, g := range d.groups {
		if wanted := &g.followerLease.wanted; wanted.Load() && d.usesLeases() {
			wanted.Store(false)
			g.step(d.input(raft.InLease))
		}
	}
}

// publishLease is the part of publish for a follower that has a lease, or has just lost it.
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

// noteEntries adds the keys of the entries that the present Step has appended.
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

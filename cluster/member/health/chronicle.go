package health

import (
	"fmt"
	"slices"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/view"
	"duva/cluster/topology"
	"duva/raft"
)

// Chronicle derives events by comparing successive views of the cluster.
type Chronicle struct {
	topo   topology.Topology // the topology in the last view
	shards []ledShard
	taken  map[raft.NodeID]takeover
	failed int64 // see Failovers
}

// takeover holds the shards that a node has started leading within takeoverTime. They are reported as one event.
type takeover struct {
	since  time.Duration // when it took over the first shard
	shards []int
	gap    time.Duration // the longest time without a leader
}

// takeoverTime is how long a takeover collects shards. A dead node's shards normally all get new leaders within this
// time.
const takeoverTime = 500 * time.Millisecond

// ledShard is the last known leader of a shard.
type ledShard struct {
	leader raft.NodeID   // zero if no leader has been known yet
	lost   time.Duration // since when the shard has been leaderless; 0 if it has a leader
}

// longGap is how long a shard must be leaderless to cause an event even if the same node leads it afterwards.
const longGap = time.Second

// failedGap is how long a shard must be leaderless for its last leader to count as failed. A leader that shuts down
// cleanly hands over within a few milliseconds.
const failedGap = 100 * time.Millisecond

// Failovers returns how many times a shard has changed leaders after at least failedGap without one. A gap of longGap
// or more counts even if the same leader returns.
func (c *Chronicle) Failovers() int64 { return c.failed }

// Compare calls note for each event since the last call. A member's first view produces no events.
func (c *Chronicle) Compare(v *view.View, now time.Duration, note func(kind, text string)) {
	before := c.topo
	c.topo = *v.Topology
	if before.Version != 0 {
		if c.topo.Version != before.Version {
			c.compareMembers(&before, note)
			c.comparePlaces(&before, note)
		}
		if c.topo.Users.Version != before.Users.Version && !slices.Equal(c.topo.Users.List, before.Users.List) {
			note(findings.UserEvent, "The cluster's ACL users changed.")
		}
		c.compareSplits(&before, note)
	}
	c.compareLeaders(v.Shards, now)
	c.noteTakeovers(now, note)
}

// compareLeaders adds each shard that has a new leader, or the same one again after longGap, to that leader's takeover.
func (c *Chronicle) compareLeaders(shards []view.Shard, now time.Duration) {
	c.shards = sliceutil.Padded(c.shards, len(shards))
	if c.taken == nil {
		c.taken = map[raft.NodeID]takeover{}
	}
	for i, s := range shards {
		last := &c.shards[i]
		if !s.Led {
			if last.lost == 0 {
				last.lost = now
			}
			continue
		}
		gap := time.Duration(0)
		if last.lost != 0 {
			gap = now - last.lost
		}
		if none := (raft.NodeID{}); last.leader != none && (last.leader != s.Leader || gap >= longGap) {
			t, more := c.taken[s.Leader]
			if !more {
				t.since = now
			}
			c.taken[s.Leader] = takeover{t.since, append(t.shards, i), max(t.gap, gap)}
			if gap >= failedGap {
				c.failed++
			}
		}
		*last = ledShard{leader: s.Leader}
	}
}

// noteTakeovers reports the takeovers that have finished collecting shards.
func (c *Chronicle) noteTakeovers(now time.Duration, note func(kind, text string)) {
	for i := range c.topo.Members {
		m := &c.topo.Members[i]
		if t, some := c.taken[m.ID]; some && now-t.since >= takeoverTime {
			delete(c.taken, m.ID)
			text := fmt.Sprintf("%s now leads %s", m.Client, groups.ShardPhrase(t.shards))
			if t.gap >= time.Millisecond {
				text += fmt.Sprintf(", after %d ms without a leader", t.gap.Milliseconds())
			}
			note(findings.ElectionEvent, text+".")
		}
	}
}

// compareMembers reports changes to the membership and to the cluster's settings.
func (c *Chronicle) compareMembers(before *topology.Topology, note func(kind, text string)) {
	for i := range c.topo.Members {
		m := &c.topo.Members[i]
		switch old := before.Member(m.ID); {
		case old == nil:
			note(findings.MemberEvent, m.Client+" joined the cluster.")
		case old.Client != m.Client:
			note(findings.MemberEvent, old.Client+" changed its address to "+m.Client+".")
		case m.Draining && !old.Draining:
			note(findings.MemberEvent, m.Client+" is being drained: its replicas are moving to other nodes.")
		case !m.Draining && old.Draining:
			note(findings.MemberEvent, m.Client+" is no longer being drained.")
		}
	}
	for i := range before.Members {
		if m := &before.Members[i]; c.topo.Member(m.ID) == nil {
			note(findings.MemberEvent, m.Client+" was removed from the cluster.")
		}
	}
	if c.topo.Factor != before.Factor {
		note(findings.SettingEvent,
			fmt.Sprintf("The replication factor changed from %d to %d.", before.Factor, c.topo.Factor))
	}
	if c.topo.Level != before.Level {
		note(findings.SettingEvent,
			fmt.Sprintf("The cluster now uses feature level %d, so older releases can no longer join it.",
				c.topo.Level))
	}
}

// comparePlaces reports which nodes are getting new replicas.
func (c *Chronicle) comparePlaces(before *topology.Topology, note func(kind, text string)) {
	for i := range c.topo.Members {
		m := &c.topo.Members[i]
		var gets []int
		for _, s := range c.topo.Present() {
			ancestor := before.Layout().Shard(c.topo.Layout().FirstSlot(s))
			if c.topo.Shards[s].Wants(m.ID) && !before.Shards[ancestor].Wants(m.ID) {
				gets = append(gets, s)
			}
		}
		if len(gets) > 0 {
			note(findings.MoveEvent, m.Client+" is getting a replica of "+groups.ShardPhrase(gets)+".")
		}
	}
}

// compareSplits reports which shards have split.
func (c *Chronicle) compareSplits(before *topology.Topology, note func(kind, text string)) {
	for _, s := range before.Present() {
		if c.topo.HasSplit(s) {
			children := groups.ShardPhrase(c.topo.Layout().Children(s))
			note(findings.MoveEvent, fmt.Sprintf("Shard %d split into %s.", s, children))
		}
	}
}

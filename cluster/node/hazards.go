package node

import (
	"duva/cache"
	"duva/cluster/internal/command/splitcheck"
	"duva/config"
)

// SplitHazards describes what the clients of this node have used within the last day, and a split of the shard would
// break. Any goroutine may call it.
func (n *Node) SplitHazards(shard int) []string {
	used, cfg := n.nodeActor.hazards.Recent(n.layout, shard, n.now()), n.Config()
	if !n.Replicated() || shard != 0 {
		return used
	}
	if cfg.Events != 0 || cfg.MoreEvents != 0 {
		used = append(used, splitcheck.Events.String())
	}
	if cfg.Redirect == config.RedirectMoved {
		used = append(used, splitcheck.Moved.String())
	}
	return used
}

// watchHazards makes the sessions and scripts of a member report to its notes. A script that writes runs on all
// replicas, so their notes outlast its leader.
func (n *Node) watchHazards() {
	notes := &n.nodeActor.hazards
	n.shared.Hazard = func(kind splitcheck.Kind, shard int) { notes.Note(kind, shard, n.now()) }
	n.shared.Scripts.Strayed = func(shard int, at cache.Millis) { notes.Note(splitcheck.Script, shard, at) }
}

// noteListeners notes the connections that rely on a replicated cluster, although they may send nothing for days.
func (a *nodeActor) noteListeners() {
	n := a.node
	if !n.Replicated() {
		return
	}
	if len(n.trackers) > 0 {
		n.shared.Hazard(splitcheck.Tracking, 0)
	}
	if a.feeding.tapped && a.feeding.unread == 0 {
		n.shared.Hazard(splitcheck.Feed, 0)
	}
}

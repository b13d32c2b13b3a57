package cluster

import (
	"duva/cluster/internal/crossnode/settings"
	"duva/cluster/peer"
	"duva/config"
)

// A cluster in memory that loses its majority forms anew from the command lines of its nodes. These still say
// --replicated after a split, but the clients may need a sharded cluster by then. So each survivor repeats the split.

// formerShape has the properties of a dissolved cluster that its successor still lacks.
type formerShape struct {
	split     bool // it was replicated, and had become sharded
	redirects bool // it had the setting redirect moved
}

// shapeToKeep returns the shape of the cluster that this node is about to leave.
func (a *memberActor) shapeToKeep() formerShape {
	former := a.growth.former
	if !former.split && !a.leftReplicated() {
		return formerShape{}
	}
	return formerShape{split: true, redirects: former.redirects || a.m.Node.Config().Redirect == config.RedirectMoved}
}

// leftReplicated reports whether the first split of a replicated cluster has begun.
func (a *memberActor) leftReplicated() bool {
	return a.m.cfg.Replicated && a.topo.Version != 0 && (a.topo.HasSplit(0) || a.topo.Shards[0].Splitting)
}

// splitAgain asks the leader of the meta group for the former shape. Each census period repeats the request until the
// topology shows its effect, so the replies do not matter.
func (a *memberActor) splitAgain() {
	former := &a.growth.former
	if !former.split || !a.storesSettings() {
		return
	}
	if former.redirects {
		former.redirects = false
		a.shareSettings(settings.Values{"redirect": string(config.RedirectMoved)}, func(bool) {})
	}
	command := []string{"cluster", "split", "0", "force"}
	switch leader := a.metaLeader(); {
	case a.leftReplicated():
		former.split = false
		a.log.Info("the new cluster becomes sharded, like the one that has lost its majority")
	case leader == "":
		a.run(command, func(string) {})
	default:
		a.ask(leader, question{Kind: askRun, Args: command}, func(peer.Identity, answer, error) {})
	}
}

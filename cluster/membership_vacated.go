package cluster

import (
	"errors"
	"io/fs"

	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/peer"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// A node that was removed and reset, or that has lost its disk, may still receive clients of its old cluster. Such a
// node is "vacated" and serves no keys (see clusterjoin.ReuseGuard). This file persists that state. It also contacts
// the addresses of missing members, so that an empty server at one of them learns that it used to belong to a cluster.

// vacatedFile exists while the node is vacated.
const vacatedFile = datadir.Vacated

// listen makes a new single-node cluster wait for clusterjoin.ListenTime before it serves keys, in case an earlier
// cluster contacts this address. It publishes the node's state again when the wait ends.
func (a *memberActor) listen() {
	a.reuseGuard.Listen(a.now())
	a.later(clusterjoin.ListenTime, (*memberActor).publish)
}

// wasVacated reports whether the node was vacated when it last stopped.
func wasVacated(disk vfs.Disk) bool {
	_, err := disk.Stat(vacatedFile)
	return err == nil
}

// markVacated persists the vacated state, so that it applies after the next restart.
func (m *Member) markVacated() error { return vfs.WriteFile(m.ports.Disk, vacatedFile, nil) }

// unvacate lets a vacated node serve keys again.
func (a *memberActor) unvacate() {
	if !a.reuseGuard.Vacated {
		return
	}
	a.reuseGuard.Vacated = false
	err := a.m.ports.Disk.Remove(vacatedFile)
	if err == nil {
		err = a.m.ports.Disk.SyncDir(".")
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Error("cannot delete the file "+vacatedFile+": delete it by hand, or after a restart "+
			"this node will not serve keys on its own", "error", err)
	}
}

// claimSlots runs after CLUSTER ADDSLOTS or ADDSLOTSRANGE, by which the operator tells this node to serve keys.
func (a *memberActor) claimSlots() {
	a.reuseGuard.Claimed = true
	a.unvacate()
	a.publish()
}

// callMissing tells the servers at the addresses of missing members that their cluster is still running.
func (a *memberActor) callMissing(addresses []string, linked int) {
	leader, known := a.known().Leader(groups.Meta)
	led := known && a.neighbours.Linked(leader)
	if !a.reuseGuard.ShouldCall(a.facts(), linked, led) {
		return
	}
	for _, address := range addresses {
		a.ask(address, question{Kind: askWho, Missed: true}, func(peer.Identity, answer, error) {})
	}
}

// missed handles a callMissing message from another cluster.
func (a *memberActor) missed(by *peer.Identity) {
	if !a.reuseGuard.HandleCall(a.facts(), clusterjoin.Process(*by)) {
		return
	}
	a.log.Error("not serving keys, because another cluster expects one of its nodes at this address: start with an "+
		"empty dir and join, or run CLUSTER ADDSLOTSRANGE 0 16383 to serve alone", "join", by.Client)
	a.publish()
	if err := a.m.markVacated(); err != nil {
		a.log.Error("cannot write the file "+vacatedFile+", so this node will serve keys again after a restart",
			"error", err)
	}
}

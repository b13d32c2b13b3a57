package cluster

import (
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/member/health"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/raft"
)

// A node that restarts at a new address may be a copy whose original is down. It stays away from the addresses in its
// log until a member vouches for it (see clusterjoin.Quarantine). This file begins and ends that quarantine, and keeps
// the node's clusterjoin.JoinRecord.

const (
	quarantineWarning = 10 * time.Second // a cluster that has moved as a whole needs less time to start
	joinAuditPeriod   = time.Minute      // between two audits of a join setting that seems stale
	maxJoinRecord     = 1 << 20
)

// quarantineReason tells the operator why a quarantined node has no contact with the other members.
const quarantineReason = "this node has a new address, and join leads to no established member of its cluster, so " +
	"its dir may be a copy. If the node has moved, list a current member in join, or send it CLUSTER MEET with the " +
	"address of one. To make a separate cluster from a copy, use --recover"

var errAvoided = errors.New("not contacted, because join leads to no established member of the cluster")

// joinAudit is the state of the search for a stale join setting.
type joinAudit struct {
	version raft.Index    // of the topology at the last audit
	again   time.Duration // when to repeat it; 0: when the topology changes
}

// readJoinRecord returns the record of the given cluster. It is empty if the file is missing or unreadable.
func readJoinRecord(disk vfs.Disk, repl clusterjoin.Cluster) (record clusterjoin.JoinRecord) {
	b, err := vfs.ReadFile(disk, datadir.JoinRecord, maxJoinRecord)
	if err != nil || json.Unmarshal(b, &record) != nil || record.Cluster != repl {
		return clusterjoin.JoinRecord{}
	}
	return record
}

// storeJoinRecord writes the record, or deletes its file if there is nothing to remember.
func (a *memberActor) storeJoinRecord() {
	disk, record := a.m.ports.Disk, &a.join.record
	record.Cluster = a.m.Self().Repl
	var err error
	if record.Quarantine.Active() || len(record.Stale) > 0 {
		err = vfs.WriteFile(disk, datadir.JoinRecord, encode(record))
	} else if err = disk.Remove(datadir.JoinRecord); err == nil {
		err = disk.SyncDir(".")
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Error("cannot update the file "+datadir.JoinRecord+": before the next restart, make sure that join "+
			"lists a current member", "error", err)
	}
}

func (a *memberActor) quarantine() *clusterjoin.Quarantine { return &a.join.record.Quarantine }

// unproven reports whether this node must not vouch for another one.
func (a *memberActor) unproven() bool { return a.cloneCheck != nil || a.quarantine().Active() }

// mayAsk reports whether this node may send a question to an address. Its clone check may look for its original.
func (a *memberActor) mayAsk(address string) bool {
	q := a.quarantine()
	return !q.Avoids(address) || a.cloneCheck != nil && address == q.Left
}

// shownMembers returns the members of t with the addresses that clients and gossip may use.
func (a *memberActor) shownMembers(t *topology.Topology) []topology.Member {
	return a.quarantine().Hide(clusterjoin.Process(a.m.Self()), t.Members)
}

// settleQuarantine stores the quarantine that this node has entered, or the fact that it has entered none.
func (a *memberActor) settleQuarantine() {
	a.storeJoinRecord()
	if !a.quarantine().Active() {
		return
	}
	a.later(quarantineWarning, func(a *memberActor) {
		if q := a.quarantine(); q.Active() {
			a.log.Warn("not contacting the stored addresses of the members: "+quarantineReason,
				"addresses", strings.Join(q.Avoided, ","))
		}
	})
}

// endQuarantine lets this node contact all members.
func (a *memberActor) endQuarantine() {
	if !a.quarantine().Active() {
		return
	}
	*a.quarantine() = clusterjoin.Quarantine{}
	a.watched = 0 // gossip needs the hidden addresses
	if a.cloneCheck == nil {
		a.storeJoinRecord()
	}
}

// hearFellow handles a question or an answer from a node of this cluster. If that node is not in doubt itself, or runs
// at an address from the log, the configuration connects this node with the original cluster. avoided holds the
// addresses that the other node avoids.
func (a *memberActor) hearFellow(who *peer.Identity, unproven bool, avoided []string) {
	q := a.quarantine()
	switch {
	case !q.Active() || who.Node == a.self():
	case !unproven || q.Avoids(who.Peer):
		a.endQuarantine()
	case slices.ContainsFunc(avoided, func(address string) bool { return !q.Avoids(address) }):
		q.Add(avoided)
		a.storeJoinRecord()
	}
}

// obstacle returns the reason why this node is not ready, or "". It names the quarantine if that is the likely cause.
func (a *memberActor) obstacle(f *health.Facts) string {
	why := a.readiness.Obstacle(f)
	if a.belowFloor() && f.IsMember() && !f.Stopping {
		return a.m.floorObstacle()
	}
	if why == "" || !a.quarantine().Active() || f.ChecksClone || f.Stopping || f.Led(groups.Meta) {
		return why
	}
	return quarantineReason
}

// auditJoin records whether join still leads to another member. It must be called only while all members are connected.
// A node whose join names only machines that were replaced may then change its address without being quarantined.
func (a *memberActor) auditJoin() {
	audit, join := &a.join.audit, a.joinAddresses()
	due := audit.version != a.topo.Version || audit.again != 0 && a.now() >= audit.again
	if !due || a.m.cfg.InMemory() || len(a.topo.Members) < 2 || a.quarantine().Active() {
		return
	}
	*audit = joinAudit{version: a.topo.Version}
	named := func(m topology.Member) bool { return m.ID != a.self() && slices.Contains(join, m.Peer) }
	if len(join) == 0 || slices.ContainsFunc(a.topo.Members, named) {
		a.noteStaleJoin(nil)
		return
	}
	nodes := make([]peer.Address, len(join))
	for i, address := range join {
		nodes[i].Peer = address
	}
	version := audit.version
	gather(a.ask, nodes, question{Kind: askWho}, func(all []response) {
		switch {
		case audit.version != version:
		case clusterjoin.LeadsToMember(clusterjoin.Process(a.m.Self()), contactsOf(all)):
			a.noteStaleJoin(nil)
		default:
			audit.again = a.now() + joinAuditPeriod
			a.noteStaleJoin(join)
		}
	})
}

func (a *memberActor) noteStaleJoin(join []string) {
	if !slices.Equal(a.join.record.Stale, join) {
		a.join.record.Stale = join
		a.storeJoinRecord()
	}
}

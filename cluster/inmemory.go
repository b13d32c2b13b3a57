package cluster

import (
	"fmt"
	"slices"
	"time"

	"duva/cluster/internal/crossnode/quota"
	"duva/cluster/internal/level"
	"duva/cluster/internal/membership"
	"duva/cluster/placement"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/cluster/view"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// With --storage memory a node has no log and writes no file. Raft is safe only if no replica forgets its vote, so each
// start is a new node with a new id. The cluster replaces the old id as it does after the loss of a disk.
// inmemory_quorumloss.go handles the groups that lose their majority.

// CheckStorage returns an error if a node without files would start in a directory that has keys. It must not load them, because their
// values are old, and must not pretend that they are safe. With disks, it returns an error if the directory is a known copy.
func CheckStorage(cfg *config.Config, disk vfs.Disk) error {
	if !cfg.InMemory() {
		return refuseCopy(disk)
	}
	if persist.Exists(disk) == nil {
		return fmt.Errorf("the directory %s has the log of a server, which storage memory cannot use: start the server without --storage memory, "+
			"or choose another --dir", cfg.Dir)
	}
	for _, name := range []string{cfg.DBFilename, cfg.AppendDirName, cfg.AppendFileName} {
		if _, err := disk.Stat(name); err == nil {
			return fmt.Errorf("the directory %s has %s, which storage memory never loads, because each restart would bring old values back: "+
				"move it away or choose another --dir, and send a dump to /api/restore if the cluster needs its keys", cfg.Dir, name)
		}
	}
	return nil
}

// withStorage returns the ports of a node with the given settings. A node in memory discards the files of a member, and takes no dumps.
func (p Ports) withStorage(cfg *config.Config) Ports {
	if cfg.InMemory() {
		p.Disk, p.Node.Disk = vfs.Discard, nil
	}
	return p
}

// runVolatile starts the replicas of a node in memory. If founder is not zero, it is this node, and all groups begin here.
func (m *Member) runVolatile(founder raft.NodeID) {
	self := *m.self.Load()
	self.Life = 1
	m.self.Store(&self)
	m.Node.Joined(self.Repl)
	opt := m.options(founder)
	opt.Ports.Data = m.Node.DataBytes
	opt.Ports.Sheds = func(g raft.Group) bool {
		v := m.view.Load()
		return g != metaGroup && v != nil && v.Topology.Level >= level.Shedding
	}
	opt.InstallsEarly = func(g raft.Group) bool { return g != metaGroup }
	report := opt.Ports.Report
	var lasting quota.Lasting
	opt.Ports.Report = func(all []replica.Report) {
		m.Node.CountLogs(lasting.Note(m.sys.Elapsed(), m.logs.Memory()))
		report(all)
	}
	id := persist.Identity{Repl: self.Repl, Node: self.Node, Shards: self.Shards}
	host := replica.NewVolatile(m.sys, id, opt, m.maxMemory)
	if founder == (raft.NodeID{}) {
		host.Restart(metaGroup, raft.Restart{Branch: membership.FirstBranch})
	} else {
		for _, g := range opt.Groups {
			host.Restart(g, raft.Restart{Branch: membership.FirstBranch, Founders: []raft.NodeID{founder}})
		}
	}
	m.logs.host.Store(host)
	m.watchNodes(self)
}

// followBranches moves the replicas of this node to the branches of the topology. It repeats an order until a report shows its effect.
func (a *memberActor) followBranches() {
	host := a.m.logs.host.Load()
	for g := range a.reports {
		next := raft.Restart{Branch: membership.DissolvedBranch}
		if !a.quorumLoss.Dissolved {
			if !a.topo.Has(shardOf(raft.Group(g))) || a.topo.Version == 0 {
				continue
			}
			s := &a.topo.Shards[shardOf(raft.Group(g))]
			next = raft.Restart{Branch: s.Branch + membership.FirstBranch, Founders: s.Founders}
		}
		if a.reports[g].Standing.Branch < next.Branch {
			host.Restart(raft.Group(g), next)
		}
	}
}

// uncopied returns the reason why the loss of one more node could empty a shard, or "". A new node in memory is not ready until then, so
// that a rolling restart loses nothing. If a member stays dead, the node waits no longer than the cluster needs to replace that member.
func (a *memberActor) uncopied() string {
	const copyTime = 10 * time.Second
	dead := slices.ContainsFunc(a.topo.Members, func(m topology.Member) bool { return a.health(m.ID) == view.Dead })
	if !a.m.cfg.InMemory() || dead && a.now() > a.quorumLoss.Entered+a.m.Node.Config().ReplaceAfter+copyTime {
		return ""
	}
	for _, g := range a.shown.Groups() {
		have, live := a.have(g), 0
		for _, m := range have {
			if m.Voter && a.topo.Member(m.Node) != nil && (m.Node == a.self() || a.neighbour(m.Node).silence(a.now()) < callAfter) {
				live++
			}
		}
		wanted := 1
		if g != metaGroup {
			wanted = len(slices.DeleteFunc(slices.Clone(a.shown.Shards[shardOf(g)].Want), func(w topology.Want) bool { return !w.Voter }))
		}
		settled := a.elsewhere[g].settled
		if v := &a.reports[g].View; leads(v) {
			settled = v.Version == v.Committed
		}
		if live < max(wanted, voters(have)) || !settled {
			return placement.Name(g) + " does not have all its copies yet"
		}
	}
	return ""
}

// callAfter is the time without a pulse after which members call the address of another: see
// membership.Discovery.Called.
const callAfter = 400 * time.Millisecond

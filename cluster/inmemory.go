package cluster

import (
	"fmt"

	"duva/cluster/internal/clusterjoin"
	"duva/cluster/internal/crossnode/quota"
	"duva/cluster/internal/level"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/replica"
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
		return fmt.Errorf("the directory %s contains a write-ahead log, which a node with storage memory cannot use: "+
			"start the server without --storage memory, or choose another --dir", cfg.Dir)
	}
	for _, name := range []string{cfg.DBFilename, cfg.AppendDirName, cfg.AppendFileName} {
		if _, err := disk.Stat(name); err == nil {
			return fmt.Errorf("the directory %s contains %s, which a node with storage memory never loads, because "+
				"every restart would bring back stale values: move it away or choose another --dir. If the cluster "+
				"needs these keys, send an RDB file to /api/restore", cfg.Dir, name)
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
		return g != groups.Meta && v != nil && v.Topology.Level >= level.Shedding
	}
	opt.InstallsEarly = func(g raft.Group) bool { return g != groups.Meta }
	report := opt.Ports.Report
	var lasting quota.Lasting
	opt.Ports.Report = func(all []replica.Report) {
		m.Node.CountLogs(lasting.Note(m.sys.Elapsed(), m.logs.Memory()))
		report(all)
	}
	id := persist.Identity{Repl: self.Repl, Node: self.Node, Shards: self.Shards}
	host := replica.NewVolatile(m.sys, id, opt, m.maxMemory)
	if founder == (raft.NodeID{}) {
		host.Restart(groups.Meta, raft.Restart{Branch: clusterjoin.FirstBranch})
	} else {
		for _, g := range opt.Groups {
			host.Restart(g, raft.Restart{Branch: clusterjoin.FirstBranch, Founders: []raft.NodeID{founder}})
		}
	}
	m.logs.host.Store(host)
	m.watchNodes(self)
}

// followBranches moves the replicas of this node to the branches of the topology. It repeats an order until a report shows its effect.
func (a *memberActor) followBranches() {
	host := a.m.logs.host.Load()
	reports := a.known().Reports
	for g := range reports {
		next := raft.Restart{Branch: clusterjoin.DissolvedBranch}
		if !a.quorumLoss.Dissolved {
			if !a.topo.Has(groups.Shard(raft.Group(g))) || a.topo.Version == 0 {
				continue
			}
			s := &a.topo.Shards[groups.Shard(raft.Group(g))]
			next = raft.Restart{Branch: s.Branch + clusterjoin.FirstBranch, Founders: s.Founders}
		}
		if reports[g].Standing.Branch < next.Branch {
			host.Restart(raft.Group(g), next)
		}
	}
}

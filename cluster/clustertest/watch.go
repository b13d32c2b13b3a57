package clustertest

import (
	"duva/actor/sim"
	"duva/cluster/topology"
	"duva/raft"
)

// ghost remembers the facts that must never change. World.look compares the nodes with it between two steps.
type ghost struct {
	steps      int
	leaders    map[termOf]raft.ReplicaID
	topologies map[versionOf]uint64 // the hash of each version
	states     map[indexOf]stateOf  // the hash of a shard's items after an entry
	seals      map[sealOf]raft.Index
}

type (
	clusterID = [20]byte // the id of a cluster: a server that leaves one begins another
	termOf    struct {
		cluster clusterID
		group   raft.Group
		term    raft.Term
	}
	versionOf struct {
		cluster                                  clusterID
		version, users, libraries, door, indexes raft.Index
		settings                                 raft.Index
	}
	lead struct {
		cluster clusterID
		term    raft.Term
		replica raft.ReplicaID
	}
	version struct {
		versionOf
		life int
	}
	indexOf struct {
		cluster clusterID
		shard   int
		branch  uint32
		index   uint64
	}
	stateOf struct {
		hash uint64
		on   string
	}
)

const (
	lookEvery  = 16 // steps between two looks
	stateEvery = 32 // one in so many indexes is compared
)

func newGhost() ghost {
	return ghost{
		leaders: map[termOf]raft.ReplicaID{}, topologies: map[versionOf]uint64{},
		states: map[indexOf]stateOf{}, seals: map[sealOf]raft.Index{},
	}
}

// look checks all servers, once in lookEvery steps. The simulator calls it between two steps.
func (w *World) look(sim.Event) {
	if w.ghost.steps++; w.ghost.steps%lookEvery != 0 || w.Failed() || w.forked {
		return
	}
	for _, s := range w.servers {
		if s.up && s.member != nil {
			s.look()
		}
	}
}

func (s *server) look() {
	w, g := s.w, &s.w.ghost
	id, a := s.member.Self().Repl, s.member.Audit()
	for i := range a.Groups {
		s.lookAtSplit(id, &a.Groups[i])
		v := &a.Groups[i].View
		if v.Role == raft.Halted && !s.restored {
			w.Failf("the replica of group %d on %s has halted, although its disk has forgotten nothing", i, s.name)
		}
		now := lead{id, v.Term, v.Self}
		if v.Role != raft.Leader || s.led[i] == now {
			continue
		}
		s.led[i] = now
		w.elected()
		key := termOf{id, raft.Group(i), v.Term}
		if other, known := g.leaders[key]; known && other != v.Self {
			w.Failf("raft:I1: replicas %x and %x of group %d lead in term %d", other, v.Self, i, v.Term)
		}
		g.leaders[key] = v.Self
	}
	s.lookAtTopology(a.Topology)
	for shard := range len(a.Groups) - 1 {
		if s.member.Node.Layout().Has(shard) {
			s.lookAtShard(id, shard)
		}
	}
}

// versionNow returns the version of the server's topology.
func (s *server) versionNow() versionOf {
	t := s.member.Audit().Topology
	return versionOf{s.member.Self().Repl, t.Version, t.Users.Version, t.Libraries.Version, t.Door.Version, t.Indexes.Version,
		t.Settings.Version}
}

// lookAtTopology checks cluster:I9.
func (s *server) lookAtTopology(t *topology.Topology) {
	w, now := s.w, version{s.versionNow(), s.lives}
	before := s.version
	if before == now {
		return
	}
	s.version = now
	if t.Version == 0 { // the server does not belong to the meta group yet, or any longer
		return
	}
	if before.cluster == now.cluster && before.life == s.lives && before.version > t.Version {
		w.Failf("cluster:I9: %s has version %d of the topology after version %d", s.name, t.Version, before.version)
	}
	key, hash := now.versionOf, t.Hash()
	if other, known := w.ghost.topologies[key]; known && other != hash {
		w.Failf("cluster:I9: %s has another version %d of the topology than a node before", s.name, t.Version)
	}
	w.ghost.topologies[key] = hash
}

// lookAtShard checks cluster:I14: all replicas have the same items after the same entry, whether they ran the batches of
// waiting clients or decoded the entry.
func (s *server) lookAtShard(id clusterID, shard int) {
	w := s.w
	index, whole := s.member.Node.AuditIndex(shard)
	branch, known := s.branchOf(shard, index)
	if !whole || !known || index == 0 || s.applied[shard] == index {
		return
	}
	s.applied[shard] = index
	if index%stateEvery != w.Seed()%stateEvery {
		return
	}
	at, state := indexOf{id, shard, branch, index}, stateOf{s.member.Node.AuditState(shard, &w.items), s.name}
	other, known := w.ghost.states[at]
	switch {
	case !known:
		w.ghost.states[at] = state
	case !w.corruption.alike(other.hash, state.hash):
		w.Failf("cluster:I14: after entry %d of shard %d, %s and %s have different items", index, shard, other.on, state.on)
	case other.on != state.on:
		w.sometimes("states compared")
	}
}

package clustertest

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/persist/vfs"
	"duva/raft"
	"duva/resp"
)

// The operator adds, drains, replaces and removes servers, and forgets the nodes whose disks are lost.

// serversMax is the largest number of servers at a time.
const serversMax = 7

// order sends a CLUSTER command to a server. then gets the reply, or "" if the connection is lost.
func (w *World) order(s *server, then func(reply string), args ...string) {
	w.send(s, then, append([]string{"CLUSTER"}, args...)...)
}

// send is order for any command.
func (w *World) send(s *server, then func(reply string), args ...string) {
	if !s.up {
		w.After(time.Millisecond, func() { then("") })
		return
	}
	l := &line{to: s, orphan: then}
	l.line = w.Line(s.host, s.member.Node, w.net.delay, func(r nodetest.Reply) {
		reply := strings.TrimSpace(string(r.Raw))
		w.Tracef("operator: %q at %s: %s", args, s.name, reply)
		l.line.Close()
		if l.orphan != nil {
			l.orphan = nil
			then(reply)
		}
	}, l.lost)
	s.lines = append(s.lines, l)
	l.line.Send(resp.AppendCommandString(nil, args...))
}

// anyServer returns a random server.
func (w *World) anyServer() *server { return w.servers[w.Rand.IntN(len(w.servers))] }

func (s *server) id() string {
	id := s.member.Self().Node
	return hex.EncodeToString(id[:])
}

// grow adds a server, which joins the cluster.
func (w *World) grow() {
	if len(w.servers) < serversMax {
		w.sometimes("server added")
		w.newServer().start()
	}
}

// retire removes a server: the nodes forget it, sometimes after it was drained, and then it is switched off.
func (w *World) retire(s *server) {
	stay := 0
	for _, other := range w.servers {
		if !other.retires {
			stay++
		}
	}
	if stay < 2 || !s.up || s.retires || s.member.Audit().Topology.Version == 0 {
		return
	}
	s.retires = true
	if w.OneIn(3) {
		w.forget(s)
		return
	}
	w.order(w.anyServer(), func(reply string) {
		if reply != "+OK" && reply != "" && !strings.HasPrefix(reply, "-UNKNOWN") { // without an outcome, the server may be drained
			s.retires = false
			return
		}
		w.sometimes("server drained")
		w.After(w.upTo(3*time.Second), func() { w.forget(s) })
	}, "DRAIN", s.id())
}

// forget sends CLUSTER FORGET until a node replies OK. Only then the server is switched off, because the cluster may need
// it until then. Half of the servers stay on, and are taken back.
func (w *World) forget(s *server) {
	if !w.membersWithout(s) { // the others may know only the address of this one
		w.After(forgetPeriod, func() { w.forget(s) })
		return
	}
	s.dismissed = true
	w.order(w.anyServer(), func(reply string) {
		switch {
		case reply != "+OK":
			w.drainRefused(s.id())
			w.After(forgetPeriod, func() { w.forget(s) })
		case w.OneIn(2):
			w.After(w.upTo(2*time.Second), func() { w.takeBack(s) })
		default:
			w.sometimes("server removed")
			s.crash(false)
			w.remove(s)
		}
	}, "FORGET", s.id())
}

// takeBack sends CLUSTER MEET to a forgotten server or to a member, until it replies OK. The server keeps its id and its disk.
func (w *World) takeBack(s *server) {
	at := w.anyServer()
	if at.retires || !at.up || at.member.Audit().Topology.Version == 0 {
		w.After(forgetPeriod, func() { w.takeBack(s) })
		return
	}
	other := s
	if w.OneIn(2) {
		at, other = s, at
	}
	w.order(at, func(reply string) {
		if reply != "+OK" {
			w.After(forgetPeriod, func() { w.takeBack(s) })
			return
		}
		w.sometimes("server taken back")
		s.retires = false
	}, "MEET", other.peer.Addr().String(), "7000")
}

// drainRefused sends CLUSTER DRAIN for a node that the cluster refused to forget, as the refusal asks for it if a shard needs the node.
func (w *World) drainRefused(id string) {
	w.sometimes("forget refused")
	w.order(w.anyServer(), func(reply string) {
		if strings.Contains(reply, "no room") {
			w.sometimes(drainTooFull)
		}
		if strings.Contains(reply, "CLUSTER FACTOR") {
			w.changeFactor(max(1, len(w.servers)-1))
		}
	}, "DRAIN", id)
}

// changeFactor changes the number of replicas.
func (w *World) changeFactor(n int) {
	w.sometimes("factor changed")
	w.order(w.anyServer(), func(string) {}, "FACTOR", strconv.Itoa(n))
}

const forgetPeriod = 500 * time.Millisecond

// remove deletes a server from the world.
func (w *World) remove(s *server) {
	for i, other := range w.servers {
		if other == s {
			w.servers = append(w.servers[:i:i], w.servers[i+1:]...)
		}
	}
}

// replaceDisk gives a server an empty disk, and so a new identity.
func (w *World) replaceDisk(s *server) {
	w.whenSpared(s, func() {
		w.struck(s, "disk replaced")
		old := s.id()
		w.noteDisplaced(s)
		s.crash(false)
		s.newDisk(nil)
		s.replaced = true
		s.start()
		w.forgetDead(old)
	})
}

// noteDisplaced marks a server that has moved, but that the topology still lists at the address where another one now
// starts with an empty disk. The cluster may take the new node for its replacement, and remove it.
func (w *World) noteDisplaced(by *server) {
	for _, s := range w.servers {
		if m := w.topology().Member(s.member.Self().Node); s != by && m != nil && m.Client == by.client {
			s.displaced = true
		}
	}
}

// readmit sends CLUSTER MEET for a displaced server that the cluster has removed, as the finding node-removed advises.
func (w *World) readmit(s *server) {
	s.displaced = false
	s.dismissed = true
	s.retires = true
	w.After(forgetPeriod, func() { w.takeBack(s) })
}

// setBack restores a server from a snapshot that was taken of its disk up to two seconds ago, as operators of virtual machines do. So
// the server forgets entries and votes. The snapshot is not from a time at which the server was the only voter of a group: nothing would
// keep it from leading that group again, alone.
func (w *World) setBack(s *server) {
	if !s.up || s.member.Audit().Topology.Version == 0 {
		return
	}
	for _, r := range s.member.Audit().Groups {
		voters := 0
		for _, m := range r.Config.Members {
			if m.Voter {
				voters++
			}
		}
		if voters == 1 || r.View.Durable < r.View.Version {
			return
		}
	}
	image, id := s.disk.Durable(), s.id()
	w.After(w.upTo(2*time.Second), func() {
		w.whenSpared(s, func() {
			if s.id() != id {
				return
			}
			s.restore(image)
			s.startLater()
		})
	})
}

// setBackFault is the label of server.restore.
const setBackFault = "disk set back"

// restore cuts the power of a server, and gives its disk an earlier content.
func (s *server) restore(image *vfs.Image) {
	s.w.struck(s, setBackFault)
	s.crash(true)
	s.newDisk(image)
	s.restored = true
}

// whenSpared calls f as soon as the cluster can lose the content of a server's disk, unless the faults end before.
func (w *World) whenSpared(s *server, f func()) {
	switch {
	case w.healing || s.retires || len(w.servers) < 3:
	case w.spares(s):
		f()
	default:
		w.After(10*time.Millisecond, func() { w.whenSpared(s, f) })
	}
}

// spares reports whether the cluster can lose the content of a server's disk now: all servers run, no other disk may lose files or was set back, and each group
// has a leader. If the server has a replica, there are two other voters at least, and they have all entries.
func (w *World) spares(s *server) bool {
	if !w.allMembers() || s.member.Audit().Topology.Factor < 3 || slices.ContainsFunc(w.servers, func(o *server) bool { return o != s && (o.frail || o.restored) }) {
		return false
	}
	for _, g := range w.topology().Groups() {
		leader := w.leader(g)
		if leader == nil {
			return false
		}
		r := leader.report(g)
		others, holds := 0, false
		for _, m := range r.Config.Members {
			i := slices.IndexFunc(w.servers, func(o *server) bool { return o.member.Self().Node == m.Node })
			if i < 0 {
				return false
			}
			holds = holds || w.servers[i] == s // a learner may become a voter at any moment
			v := &w.servers[i].report(g).View
			switch {
			case !m.Voter:
			case v.Self != m.Replica || v.Role == raft.Halted || v.Doubt != raft.NoDoubt || v.Term != r.View.Term || v.Durable < leader.member.AuditLast(g):
				return false
			case w.servers[i] != s:
				others++
			}
		}
		if !r.View.Settled || r.View.Sealed || r.View.Version != r.View.Committed || holds && others < 2 {
			return false
		}
	}
	return true
}

// forgetDead sends CLUSTER FORGET for a node without disk until a node replies OK.
func (w *World) forgetDead(id string) {
	w.order(w.anyServer(), func(reply string) {
		if reply != "+OK" {
			if strings.Contains(reply, "CLUSTER DRAIN") {
				w.drainRefused(id)
			}
			w.After(forgetPeriod, func() { w.forgetDead(id) })
		}
	}, "FORGET", id)
}

// blackout cuts the power of all servers.
func (w *World) blackout() {
	w.sometimes("blackout")
	for _, s := range w.servers {
		s.crash(true)
		s.startLater()
	}
}

// allMembers reports whether all servers run and belong to the cluster.
func (w *World) allMembers() bool { return w.membersWithout(nil) }

// membersWithout reports whether all servers but one run and belong to the cluster. Others that are being removed do not count either,
// because their removals would wait for each other.
func (w *World) membersWithout(one *server) bool {
	for _, s := range w.servers {
		if s == one || one != nil && s.retires {
			continue
		}
		if !s.up {
			return false
		}
		if t := s.member.Audit().Topology; t.Member(s.member.Self().Node) == nil {
			return false
		}
	}
	return true
}

// move restarts a server with a new address. A server that still looks for the cluster has only the addresses in join, so
// all of them must be members.
func (w *World) move(s *server) {
	if !w.allMembers() {
		return
	}
	w.struck(s, "new address")
	s.crash(false)
	s.relocate()
	s.startLater()
}

// swap restarts two servers, each with the address that the other one had.
func (w *World) swap(a, b *server) {
	if a == b || !w.allMembers() {
		return
	}
	w.struck(a, "addresses exchanged")
	a.crash(false)
	b.crash(false)
	exchange(a, b)
	a.startLater()
	b.startLater()
}

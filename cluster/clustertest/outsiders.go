package clustertest

import (
	"slices"
	"strconv"
	"time"

	"duva/cluster/peer"
	"duva/persist"
	"duva/persist/vfs"
)

// Outsiders are processes on the same network that must be kept out of the cluster: clones of its nodes, and nodes of
// another cluster that reuse its addresses.
//
// While the original node is down or cut off, no one can tell a clone from a node that has moved. Similarly, a new
// process cannot tell its own cluster from another unless some node remembers it. Each intrusion therefore has a
// premise, the condition under which its outsiders can be recognized, and ends as soon as that no longer holds.

// intrusion is a fault that involves outsiders. A World has at most one at a time.
type intrusion struct {
	outsiders []*server
	premise   func() bool
	breach    func() string // describes any harm that the outsiders have done, or returns ""
}

// firstOutsider is the number of the first outsider. Regular servers have lower numbers.
const firstOutsider = 100

// machines returns the outsiders and the servers.
func (w *World) machines() []*server {
	if len(w.intrusion.outsiders) == 0 {
		return w.servers
	}
	return slices.Concat(w.intrusion.outsiders, w.servers)
}

// newOutsider adds a machine with its own address and the same mode as the servers. It does not start the process.
func (w *World) newOutsider(image *vfs.Image) *server {
	number := firstOutsider + w.lastOutsider
	w.lastOutsider++
	s := &server{w: w, number: number, seat: number, name: "x" + strconv.Itoa(w.lastOutsider), mayEnd: true}
	s.locate()
	s.host = w.World.World.Node(s.name)
	s.newDisk(image)
	w.intrusion.outsiders = append(w.intrusion.outsiders, s)
	return s
}

func (s *server) outsider() bool { return s.number >= firstOutsider }

// planIntrusions schedules intrusions in a third of the worlds that have faults.
func (w *World) planIntrusions() {
	if w.Plan.Faults == 0 || !w.OneIn(3) {
		return
	}
	for range 2 {
		w.After(w.upTo(w.Plan.Duration), w.intrude)
	}
}

// intrude starts an intrusion as soon as all servers know each other, unless the fault phase ends first.
func (w *World) intrude() {
	switch {
	case w.healing:
	case len(w.intrusion.outsiders) > 0 || !w.acquainted():
		w.After(10*time.Millisecond, w.intrude)
	case !w.Plan.Volatile && w.OneIn(2):
		w.strikeWithCopies()
	case w.Plan.Volatile && !w.Plan.Reckless:
		w.whenReady(w.strikeWithStranger)
	default:
		w.strikeWithStranger()
	}
}

// acquainted reports whether there are at least two servers, and each knows all others as members and is connected to
// them.
func (w *World) acquainted() bool {
	if len(w.servers) < 2 || !w.allMembers() {
		return false
	}
	for _, s := range w.servers {
		for _, other := range w.servers {
			id := other.member.Self().Node
			o := s.links.outs[id]
			linked := o != nil && o.open == len(o.streams) && o.streams[0].to == other.links
			if s.retires || s.member.Audit().Topology.Member(id) == nil || s != other && !linked {
				return false
			}
		}
	}
	return true
}

// reachable reports whether the process is running, is not paused, and can be reached from all servers.
func (l *links) reachable() bool {
	s, w := l.s, l.s.w
	cut := func(other *server) bool { return !w.net.open(s.number, other.number) }
	return l.alive() && w.Elapsed() >= s.stalled && !slices.ContainsFunc(w.servers, cut)
}

// copyOf returns an outsider whose disk is a snapshot of the disk of s.
func (w *World) copyOf(s *server) *server {
	c := w.newOutsider(s.disk.Durable())
	c.flags = []string{"--join", c.client}
	return c
}

// separate cuts the wires between an outsider and some servers.
func (w *World) separate(outsider *server, from ...*server) {
	for _, s := range from {
		w.net.cuts[wire{outsider.number, s.number}], w.net.cuts[wire{s.number, outsider.number}] = true, true
	}
}

// strikeWithCopies starts clones of some servers' disks and checks cluster:I19. The run also fails if an original
// exits.
func (w *World) strikeWithCopies() {
	var all, originals []*links
	first := w.anyServer()
	for _, s := range w.servers {
		all = append(all, s.links)
		if s != first && w.OneIn(2) {
			continue
		}
		originals = append(originals, s.links)
		w.struck(s, "copy started")
		c := w.copyOf(s)
		if w.OneIn(2) {
			c.flags = []string{"--join", w.anyServer().client}
		}
		w.separate(c, [][]*server{nil, {s}, w.servers}[w.Rand.IntN(3)]...)
		c.start()
	}
	w.After(w.upTo(2*time.Second), w.net.heal)
	w.intrusion.breach = w.admittedCopy
	w.intrusion.premise = func() bool {
		return !slices.ContainsFunc(all, func(l *links) bool { return !l.alive() || l.s.retires }) &&
			!slices.ContainsFunc(originals, func(l *links) bool { return !l.reachable() })
	}
	w.watchIntrusion(w.Elapsed() + 3*time.Second)
}

// admittedCopy describes a server that has accepted an outsider as a member, or returns "".
func (w *World) admittedCopy() string {
	for _, c := range w.intrusion.outsiders {
		for _, st := range c.streams() {
			if st.open && !st.to.s.outsider() {
				return "cluster:I19: " + st.to.s.name + " accepts the frames of the copy " + c.name
			}
		}
		for _, s := range w.servers {
			for _, m := range s.member.Audit().Topology.Members {
				if m.Client == c.client {
					return "cluster:I19: " + s.name + " has the copy " + c.name + " as a member"
				}
			}
		}
	}
	return ""
}

// reuseAddress crashes s and starts a new cluster of two outsiders, the second of which takes over the address of s.
func (w *World) reuseAddress(s *server) (founder, stranger *server) {
	w.struck(s, "address reused")
	s.crash(false)
	founder, stranger = w.newOutsider(nil), w.newOutsider(nil)
	stranger.client, stranger.peer = s.client, s.peer
	for _, o := range []*server{founder, stranger} {
		o.flags = []string{"--join", founder.client}
		o.start()
	}
	return founder, stranger
}

// strikeWithStranger temporarily gives a server's address to another cluster, and checks cluster:I20.
func (w *World) strikeWithStranger() {
	if len(w.intrusion.outsiders) > 0 || !w.acquainted() {
		return
	}
	order := w.Rand.Perm(len(w.servers))
	s, witness := w.servers[order[0]], w.servers[order[1]].links
	w.reuseAddress(s)
	s.replaced = s.replaced || w.Plan.Volatile && !w.Plan.Reckless
	lasts := time.Second + w.upTo(4*time.Second)
	w.After(lasts, s.startLater)
	before := map[*links]bool{}
	for _, other := range w.servers {
		before[other.links] = true
	}
	if w.Plan.Reckless && len(order) > 2 {
		other := w.servers[order[2]]
		w.After(w.upTo(lasts), func() {
			if !w.healing {
				other.restart()
			}
		})
	}
	isNew := func(o *server) bool {
		return o.up && !before[o.links] && (w.Plan.Volatile || o.blank)
	}
	w.intrusion.breach = w.merged
	w.intrusion.premise = func() bool {
		return !s.up && (w.Plan.Reckless && witness.reachable() || !slices.ContainsFunc(w.servers, isNew))
	}
	w.watchIntrusion(w.Elapsed() + lasts)
}

// hasLog reports whether the server's disk records which cluster it belongs to.
func (s *server) hasLog() bool {
	_, err := persist.Owner(s.disk)
	return err == nil
}

// merged describes a server that belongs to the same cluster as an outsider, or returns "".
func (w *World) merged() string {
	for _, o := range w.intrusion.outsiders {
		for _, s := range w.servers {
			if s.up && o.up && s.member.Self().Repl == o.member.Self().Repl && s.member.Self().Repl != (clusterID{}) {
				return "cluster:I20: " + s.name + " and the stranger " + o.name + " belong to one cluster"
			}
		}
	}
	return ""
}

// watchIntrusion checks for a breach every millisecond, and ends the intrusion at time until.
func (w *World) watchIntrusion(until time.Duration) {
	w.checkPremise()
	if w.intrusion.premise == nil {
		return
	}
	breach := w.intrusion.breach()
	if breach != "" {
		w.Failf("%s", breach)
	}
	if breach != "" || w.Elapsed() >= until {
		w.endIntrusion()
		return
	}
	last := w.lastOutsider
	w.After(time.Millisecond, func() {
		if w.lastOutsider == last {
			w.watchIntrusion(until)
		}
	})
}

// checkPremise ends the intrusion if its premise no longer holds.
func (w *World) checkPremise() {
	if w.intrusion.premise != nil && !w.intrusion.premise() {
		w.endIntrusion()
	}
}

// endIntrusion removes all outsiders.
func (w *World) endIntrusion() {
	outsiders := w.intrusion.outsiders
	w.intrusion = intrusion{}
	for _, o := range outsiders {
		o.crash(false)
	}
}

// relaysTo reports whether the process can forward commands to the given server. It only simulates the handshake if an
// outsider is involved.
func (l *links) relaysTo(to *server) bool {
	if to == nil || !to.up || !l.s.w.net.open(l.s.number, to.number) {
		return false
	}
	if !l.s.outsider() && !to.outsider() {
		return true
	}
	who, err := shake(l, to.links, peer.Options{Purpose: peer.Client})
	return err == nil && to.links.admit(who) == nil
}

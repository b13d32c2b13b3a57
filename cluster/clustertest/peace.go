package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster"
	"duva/cluster/member/placement"
	"duva/cluster/node/nodetest"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
	"duva/resp"
)

// restWithin is the time within which a cluster without faults must come to rest.
const restWithin = time.Minute

// tailTime is the time within which the last messages and notices of origins arrive.
const tailTime = 250 * time.Millisecond

// lookPeriod is the time between two looks at a cluster that should come to rest.
const lookPeriod = 10 * time.Millisecond

// calmTime is the time after which the placement evens out the shares of the nodes.
const calmTime = 6 * time.Second

// peace ends all faults. Then the cluster must come to rest: each command is answered, and all nodes agree.
func (w *World) peace() {
	w.healing = true
	w.Tracef("---- the faults end")
	w.net.heal()
	w.endIntrusion()
	for _, s := range w.servers {
		s.host.Pause(0)
		s.full, s.slow, s.fails = false, 0, ""
		s.inlet.rate, s.diskRate = 0, 0
		if !s.up {
			s.start()
		}
	}
	w.pass(tailTime)
	w.awaitRepairs()
	w.until(restWithin, func() string { return cmp.Or(w.unrest(), w.uneven()) })
	if w.Plan.Busy {
		w.pass(calmTime)
	}
	w.compare()
	w.soon(w.unlike)
	w.pass(tailTime) // a server that was paused until this question still runs the writes that clients have abandoned
	w.checkRoutes()
	w.checkFindings()
}

// checkFindings checks that no server calls another one dead, or a shard leaderless, when all is well.
func (w *World) checkFindings() {
	for _, s := range w.servers {
		w.soon(func() string { // a finding ends some seconds after its cause
			if text := w.ask(s, "HEALTH", "FINDINGS"); strings.Contains(text, "node-dead") || strings.Contains(text, "shard-without-leader") {
				return fmt.Sprintf("%s has findings in a cluster at rest: %s", s.name, text)
			}
			return ""
		})
	}
}

// soon repeats a check for ten seconds, until it returns "". Otherwise the run fails with its last result. Unlike that of until, the
// check may ask the servers.
func (w *World) soon(check func() string) {
	why := check()
	for end := w.Elapsed() + 10*time.Second; why != "" && w.Elapsed() < end && !w.Failed(); why = check() {
		w.pass(200 * time.Millisecond)
	}
	if why != "" {
		w.Failf("%s", why)
	}
}

// until runs the world until unrest returns "". If that takes too long, the run fails with the last reason.
func (w *World) until(limit time.Duration, unrest func() string) {
	why, looked := "nobody has looked", time.Duration(-1)
	if w.RunUntil(func() bool {
		if w.Elapsed() >= looked+lookPeriod {
			looked, why = w.Elapsed(), unrest()
		}
		return why == "" || w.Failed()
	}, limit) {
		return
	}
	for _, s := range w.servers {
		if s.up {
			for _, r := range s.member.Audit().Groups {
				w.Tracef("%s group %d: %+v, members %v", s.name, r.Group, r.View, r.Config)
			}
		}
	}
	w.Failf("not at rest after %v: %s", limit, why)
}

// unrest returns the reason why the cluster is not at rest, or "".
func (w *World) unrest() string {
	for _, c := range w.clients {
		if c.args != nil {
			return fmt.Sprintf("%s waits for the reply to %.100q", c.name, c.args)
		}
	}
	return w.unsettled()
}

// unsettled returns the reason why the nodes are not at rest, or "". It ignores the clients.
func (w *World) unsettled() string {
	var first cluster.Audit
	for i, s := range w.servers {
		if s.retires {
			return s.name + " is being removed"
		}
		if !s.up {
			return s.name + " is down"
		}
		a := s.member.Audit()
		if i == 0 {
			first = a
		}
		if a.Topology.Version == 0 || s.versionNow() != w.servers[0].versionNow() { // World.look compares the contents
			return fmt.Sprintf("%s has version %d of the topology, n1 version %d", s.name, a.Topology.Version, first.Topology.Version)
		}
		if m := a.Topology.Member(s.member.Self().Node); m == nil || m.Client != s.client {
			return s.name + " is no member with its present address"
		}
		if why := s.unsplit(); why != "" {
			return why
		}
		if why := s.member.Obstacle(); why != "" {
			return s.name + " is not ready: " + why
		}
	}
	if n := len(first.Topology.Members); n != len(w.servers) {
		return fmt.Sprintf("%d members", n)
	}
	for _, g := range first.Topology.Groups() {
		if why := w.unrestIn(g); why != "" {
			return fmt.Sprintf("group %d: %s", g, why)
		}
	}
	return ""
}

// uneven returns a reason if the nodes do not have equal shares yet, or "".
func (w *World) uneven() string {
	s := w.servers[0]
	if !s.up || s.member.Audit().Topology.Version == 0 {
		return s.name + " has no topology"
	}
	if w.Plan.AutoSplit && len(placement.Outgrown(&placement.Input{Topology: w.topology(), Even: true})) > 0 {
		return "shards have yet to split, so that the nodes have equal shares"
	}
	t := s.member.Audit().Topology
	in := &placement.Input{Topology: t, Even: true, Pairs: placement.Pairs(t, w.Plan.Volatile)}
	if places := placement.Plan(in); len(places) > 0 {
		return fmt.Sprintf("shard %d has yet to move, so that the nodes have equal shares", places[0].Shard)
	}
	return ""
}

// unrestIn returns the reason why a group is not at rest, or "".
func (w *World) unrestIn(g raft.Group) string {
	leader := w.leader(g)
	if leader == nil {
		return "no leader"
	}
	a := leader.member.Audit()
	r := &a.Groups[g]
	if !r.View.Settled || r.View.Refuses || r.View.Version != r.View.Committed || r.View.Commit != r.View.Last {
		return fmt.Sprintf("%s is busy: %+v", leader.name, r.View)
	}
	var have []topology.Want
	for _, m := range r.Config.Members {
		have = append(have, topology.Want{Node: m.Node, Voter: m.Voter})
	}
	if g > 0 {
		want := a.Topology.Shards[g-1].Want
		if len(want) != min(a.Topology.Factor, len(w.servers)) || len(have) != len(want) || slices.ContainsFunc(want, func(m topology.Want) bool { return !slices.Contains(have, m) }) {
			return fmt.Sprintf("want %.40v, have %.40v", want, have)
		}
		if first := want[slices.IndexFunc(want, func(m topology.Want) bool { return m.Voter })].Node; first != leader.member.Self().Node {
			return fmt.Sprintf("%s leads, not the preferred leader %x", leader.name, first)
		}
	}
	for _, s := range w.holders(r) {
		if v := &s.report(g).View; s != leader && v.Role == raft.Leader {
			return fmt.Sprintf("%s and %s lead", leader.name, s.name)
		}
		if v := &s.report(g).View; v.Applied != r.View.Commit || v.Leader != r.View.Self {
			return fmt.Sprintf("%s has applied %d of %d entries", s.name, v.Applied, r.View.Commit)
		}
	}
	return ""
}

// leader returns the server that leads a group in the highest term, or nil.
func (w *World) leader(g raft.Group) (leader *server) {
	term := raft.Term(0)
	for _, s := range w.servers {
		if !s.up {
			continue
		}
		if v := &s.report(g).View; v.Role == raft.Leader && v.Term > term {
			leader, term = s, v.Term
		}
	}
	return leader
}

// holders returns the servers that hold a group, as its leader reports them.
func (w *World) holders(r *replica.Report) (all []*server) {
	for _, s := range w.servers {
		id := s.member.Self().Node
		if slices.ContainsFunc(r.Config.Members, func(m raft.Member) bool { return m.Node == id }) {
			all = append(all, s)
		}
	}
	return all
}

// compare checks that all replicas of a shard have the same items after the same entry. The leader may still delete expired
// items, so compare waits for a moment at which all replicas have applied the same entries.
func (w *World) compare() {
	for _, shard := range w.topology().Present() {
		w.until(restWithin, w.unrest)
		if w.Failed() {
			return
		}
		g := raft.Group(shard + 1)
		holders := w.holders(w.leader(g).report(g))
		index := uint64(0)
		if !w.RunUntil(func() bool {
			index = holders[0].appliedIn(shard)
			return w.Failed() || index > 0 && !slices.ContainsFunc(holders, func(s *server) bool { return s.appliedIn(shard) != index })
		}, restWithin) {
			w.Failf("shard %d: at no moment have all replicas applied the same entries", shard)
			return
		}
		state := holders[0].member.Node.AuditState(shard, &w.items)
		for _, s := range holders[1:] {
			if !w.corruption.alike(s.member.Node.AuditState(shard, &w.items), state) {
				w.Failf("cluster:I14: after entry %d of shard %d, %s and %s have different items", index, shard, holders[0].name, s.name)
			}
		}
	}
}

// appliedIn returns the index of the last entry that the items of a shard contain. It returns 0 while an entry or a snapshot is
// only partly applied.
func (s *server) appliedIn(shard int) uint64 {
	index, whole := s.member.Node.AuditIndex(shard)
	switch {
	case !whole:
		return 0
	case index == 0: // no entry has followed the last snapshot
		return uint64(s.member.Audit().Groups[shard+1].View.Applied)
	}
	return index
}

// ask sends a command to a server and returns the encoded reply.
func (w *World) ask(s *server, args ...string) (reply string) {
	l := w.Line(s.host, s.member.Node, w.net.delay, func(r nodetest.Reply) { reply = string(r.Raw) }, func() {})
	l.Send(resp.AppendCommandString(nil, args...))
	if !w.RunUntil(func() bool { return reply != "" || w.Failed() }, restWithin) {
		w.Failf("%s does not reply to %q", s.name, args)
	}
	l.Close()
	w.Tracef("%s replies to %q: %.200q", s.name, args, reply)
	return reply
}

// unlike returns the difference between the servers' descriptions of the cluster, or "".
func (w *World) unlike() string {
	slots := ""
	for _, s := range w.servers {
		question := []string{"CLUSTER", "SLOTS"}
		if w.Plan.Replicated {
			question = []string{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"}
		}
		text := w.ask(s, question...)
		if slots == "" {
			slots = text
		}
		if text != slots {
			return fmt.Sprintf("CLUSTER SLOTS at %s: %q, at %s: %q", w.servers[0].name, slots, s.name, text)
		}
	}
	return ""
}

// checkRoutes checks that all nodes send clients to the leader of a key's shard.
func (w *World) checkRoutes() {
	for key := range w.Plan.Keys {
		name, value, moved := "r"+strconv.Itoa(key), "", ""
		for _, s := range w.servers {
			text := w.ask(s, "GET", name)
			if w.Plan.servesAll() && (value == "" || text == value) && !strings.HasPrefix(text, "-") { // each node serves all keys
				value = text
				continue
			}
			if strings.HasPrefix(text, "-") {
				if moved == "" {
					moved = text
				}
				if text != moved || !strings.HasPrefix(text, "-MOVED ") {
					w.Failf("GET %s is sent to several nodes: %q, %q", name, moved, text)
				}
				continue
			}
			if value != "" {
				w.Failf("%s is served by two nodes", name)
			}
			value = text
		}
		if value == "" {
			w.Failf("%s is served by no node", name)
			return
		}
		v, _, _ := resp.Decode([]byte(value))
		for _, c := range w.copiers {
			c.check(name, v.String())
		}
	}
}

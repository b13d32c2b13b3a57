package cluster

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/placement"
	"duva/cluster/topology"
	"duva/cluster/view"
	"duva/raft"
)

const (
	silentAfter = time.Second            // a member without a pulse for this long gets no further replicas
	absentAfter = 5 * time.Second        // ... and for this long, loses the places for which it has no data yet
	calmTime    = 5 * time.Second        // after this time without a change of members, the nodes get equal shares
	leadPeriod  = 100 * time.Millisecond // between two transfers of a lead, so that each of them ends quickly
	levelTime   = 24 * time.Hour         // after this time without a change or restart of members, the level rises: no node can return to the release before
)

// moves is the state of the changes to the members of groups.
type moves struct {
	steps     []time.Duration   // by group: the time until which a change of members or a transfer may be under way
	groups    []placement.Group // by group: the members, if this node leads it
	elsewhere []groupMembers    // by group: the members, if another node leads it
	releases  []release         // by group
	pausing   []uint64          // ids of the transfers that wait for origins, each for storesTime at most
	nextLead  time.Duration     // the earliest time of the next transfer
	news      []news            // steps that the log does not have yet
	survey    survey
}

// placing returns everything on which the places of replicas depend.
func (a *memberActor) placing() *placement.Input {
	even := a.now()-a.settled >= calmTime && !a.splitting.proceeds(a.topo.Shards, a.now())
	in := &placement.Input{Topology: &a.topo, Even: even, Have: a.have}
	for i := range a.topo.Members {
		id := a.topo.Members[i].ID
		heard := a.neighbour(id).heard
		if heard == 0 { // this node has started later
			heard = a.settled
		}
		silent := a.now() - heard - a.neighbour(id).slack
		if id == a.self() {
			silent = 0
		}
		if silent > silentAfter {
			in.Silent = append(in.Silent, id)
		}
		if silent > absentAfter {
			in.Absent = append(in.Absent, id)
		}
		if silent > a.m.Node.Config().ReplaceAfter && a.health(id) == view.Dead {
			in.Dead = append(in.Dead, id)
		}
	}
	return in
}

// plan proposes new places for the shards' replicas, if this node leads the meta group.
func (a *memberActor) plan() {
	if !a.mayPlan() || len(a.survey.clients) > 0 {
		return
	}
	places := placement.Plan(a.placing())
	copied := placement.Copied(&a.topo, places)
	if len(copied) == 0 {
		a.m.waitingCopies.Store(nil)
		a.proposePlaces(places)
		return
	}
	version := a.topo.Version
	a.surveyed(func(in *placement.Input) {
		if !a.mayPlan() || a.topo.Version != version {
			return
		}
		places := placement.Plan(in)
		if len(places) == 0 && a.survey.complete {
			a.m.noteCopiesWaiting(a.shardList(copied))
		}
		a.proposePlaces(places)
	})
}

func (a *memberActor) mayPlan() bool { return a.leadsMeta() && a.topo.Version != 0 && !a.busyProposing }

func (a *memberActor) proposePlaces(places []topology.Place) {
	if len(places) > 0 {
		a.proposeOwn(&topology.Entry{Kind: topology.PlaceEntry, Base: a.topo.Version, Places: places})
	}
}

// raise proposes the next level if all members have known it for levelTime.
func (a *memberActor) raise() {
	if !a.leadsMeta() || a.busyProposing || a.topo.Version == 0 || a.now()-a.settled < levelTime {
		return
	}
	next := a.topo.NextLevel()
	if next == 0 {
		return
	}
	a.log.Info("all nodes know the next level: the cluster begins to use it, and no node can return to an older release", "level", next)
	a.proposeOwn(&topology.Entry{Kind: topology.LevelEntry, Number: next})
}

// replaceTwins forgets a silent member if a new member has the same address. The disk of that server was emptied or
// replaced, so the server has a new id. The cluster then copies the data to the new member at once, and does not wait
// for replace-after. A member that has run before has only moved to that address, as containers do, and the silent one will
// return with another address.
func (a *memberActor) replaceTwins() {
	if !a.leadsMeta() || a.busyProposing {
		return
	}
	at := map[string]int{} // the number of members, by address
	for i := range a.topo.Members {
		at[a.topo.Members[i].Peer]++
	}
	for i := range a.topo.Members {
		old := &a.topo.Members[i]
		if at[old.Peer] == 1 {
			continue
		}
		if !slices.ContainsFunc(a.topo.Members, func(m topology.Member) bool { return m.Peer == old.Peer && m.ID != old.ID && a.runsFirstLife(&m) }) {
			continue
		}
		in := a.placing()
		if !slices.Contains(in.Silent, old.ID) || placement.CheckForget(in, old.ID, a.have) != "" {
			continue
		}
		e := topology.Entry{Kind: topology.ForgetEntry, Node: topology.Member{ID: old.ID}}
		if a.topo.Alone(old.ID) {
			if old.Draining {
				continue // plan finds other places first
			}
			e.Kind, e.Node.Draining = topology.DrainEntry, true
		}
		a.log.Info("another node runs at the address of a silent member: the cluster removes the silent member", "node", idText(old.ID), "address", old.Peer)
		a.proposeOwn(&e)
		return
	}
}

// runsFirstLife reports whether a member has never restarted, and answers right now. Of two silent members at one address, either may
// be the new one.
func (a *memberActor) runsFirstLife(m *topology.Member) bool {
	if m.ID == a.self() {
		return a.member().Life == 1
	}
	n := a.known[m.ID] // it may know of a restart that the topology lacks
	return m.Life == 1 && n != nil && n.life <= 1 && n.heard != 0 && n.silence(a.now()) < leadTerm
}

// outsider reports whether the cluster has removed this node, although some of its replicas may still have a vote.
func (a *memberActor) outsider() bool {
	return a.reports[metaGroup].View.Self == 0 || a.topo.Version != 0 && a.topo.Member(a.self()) == nil
}

// step takes the next step towards the wanted members, in each group that this node leads.
func (a *memberActor) step() {
	forgotten := a.outsider()
	if a.topo.Version == 0 && !forgotten {
		return
	}
	now := raft.Time(a.now())
	for i := range a.reports {
		r, g := &a.reports[i], &a.groups[i]
		if !leads(&r.View) || !a.mayChange(r) {
			*g = placement.Group{}
			continue
		}
		var want []topology.Want
		next := placement.NextStep
		switch {
		case forgotten:
			next = placement.HandOver
			for _, m := range a.topo.Members {
				want = append(want, topology.Want{Node: m.ID})
			}
		case r.Group == metaGroup:
			want = placement.Meta(a.placing(), a.self(), r.Config.Members)
		default:
			want = a.topo.Shards[shardOf(r.Group)].Want
		}
		g.Observe(now, r.View.Self, want, r.Members)
		for j := range g.Members {
			g.Members[j].MayReturn = a.m.cfg.InMemory() && a.topo.Member(g.Members[j].Node) != nil
		}
		if a.now() >= a.steps[i] && r.View.Version == r.View.Committed {
			a.take(r.Group, r.View.Version, next(g))
		}
	}
}

// take carries out a step.
func (a *memberActor) take(g raft.Group, base raft.Index, s placement.Step) {
	if s.Kind == placement.None || s.Kind == placement.Transfer && a.now() < a.nextLead || a.awaitsRelease(g, s) {
		return
	}
	if s.Kind == placement.Transfer {
		a.nextLead = a.now() + leadPeriod
	}
	a.steps[g] = a.now() + 2*time.Second // in case that the outcome never comes
	id := a.await(func(o raft.Outcome) {
		a.steps[g] = 0
		if o.Result != raft.Committed {
			a.steps[g] = a.now() + 100*time.Millisecond // before the next attempt
		}
		a.logStep(g, s, o)
	})
	host, sent := a.m.logs.host.Load(), false
	switch s.Kind {
	case placement.AddLearner:
		sent = host.Change(g, raft.Change{ID: id, Base: base, Kind: raft.AddLearner, Node: s.Node})
	case placement.Promote:
		sent = host.Change(g, raft.Change{ID: id, Base: base, Kind: raft.Promote, Replica: s.Replica})
	case placement.Remove:
		sent = host.Change(g, raft.Change{ID: id, Base: base, Kind: raft.Remove, Replica: s.Replica})
	case placement.Transfer:
		sent = a.transfer(g, s.Replica, id)
	}
	if !sent {
		delete(a.waiting, id)
		a.steps[g] = 0
	}
}

// stepNews are the messages for the log about steps that are done.
var stepNews = [...]string{
	placement.AddLearner: "a node receives a copy", placement.Promote: "a copy is complete and votes",
	placement.Remove: "a copy is no longer needed", placement.Transfer: "another node leads, so that each leads its share",
}

// news has the groups that have taken the same step for the same node within newsTime. They share a line of the log, because
// a new node takes such a step for each shard.
type news struct {
	kind   placement.StepKind
	node   raft.NodeID
	groups []raft.Group
}

const newsTime = time.Second

// noteStep adds a step that is done to the news.
func (a *memberActor) noteStep(g raft.Group, s placement.Step) {
	same := func(n news) bool { return n.kind == s.Kind && n.node == s.Node }
	if i := slices.IndexFunc(a.news, same); i >= 0 {
		a.news[i].groups = append(a.news[i].groups, g)
		return
	}
	a.news = append(a.news, news{s.Kind, s.Node, []raft.Group{g}})
	a.later(newsTime, func(a *memberActor) {
		i := slices.IndexFunc(a.news, same)
		if i < 0 {
			return // this node has left the cluster meanwhile
		}
		a.log.Info(stepNews[s.Kind], "of", groupNames(a.news[i].groups, len(a.topo.Shards)), "node", idText(s.Node))
		a.news = slices.Delete(a.news, i, i+1)
	})
}

// groupNames returns the names of groups, such as "the meta group, shards 0-3,7".
func groupNames(groups []raft.Group, shards int) string {
	var names []string
	if slices.Contains(groups, metaGroup) {
		names = append(names, placement.Name(metaGroup))
	}
	if list := view.List(shards, func(s int) bool { return slices.Contains(groups, group(s)) }); list != "" {
		names = append(names, "shards "+list)
	}
	return strings.Join(names, ", ")
}

// logStep logs the end of a step.
func (a *memberActor) logStep(g raft.Group, s placement.Step, o raft.Outcome) {
	if o.Result == raft.Committed {
		a.noteStep(g, s)
		return
	}
	why := o.Why.String()
	if o.Result == raft.Unknown {
		why = "the outcome is not known yet"
	}
	a.log.Info("copies or leaders could not change yet; this node tries again", "of", placement.Name(g), "step", s.Kind, "node", idText(s.Node), "reason", why)
}

// partLater replies to CLUSTER FORGET when no group needs the node any more, so that the operator may switch it off.
func (a *memberActor) partLater(id raft.NodeID, until time.Duration, reply func(string)) {
	topo := a.topo.Version // a leader that follows an older topology could still make the node a voter
	a.when(func() bool { return a.metaLeader() != "" || a.needs(id, topo) == "" }, until, func() {
		switch why, leader := a.needs(id, topo), a.metaLeader(); {
		case leader != "": // this node has led the meta group, and does not learn the members of all groups any more
			a.runAt(leader, []string{"cluster", "forget", idText(id)}, func(text string) {
				if text == noMetaLeader && a.now() < until { // the successor has yet to commit its first entry
					a.later(editAgain, func(a *memberActor) { a.partLater(id, until, reply) })
					return
				}
				if text == noMetaLeader {
					text = "-TRYAGAIN the node is forgotten, but the meta group has no leader now"
				}
				reply(text)
			})
		case why == "":
			reply("OK")
		default:
			reply("-TRYAGAIN the node is forgotten, but " + why)
		}
	})
}

// needs returns the reason why a forgotten node may not stop yet, or "".
func (a *memberActor) needs(id raft.NodeID, topo raft.Index) string {
	for _, i := range a.shown.Groups() {
		r, h := &a.reports[i], a.elsewhere[i]
		if leads(&r.View) {
			h = groupMembers{r.Config.Members, r.View.Version == r.View.Committed, a.topo.Version, a.now() + reportTerm}
		}
		switch {
		case a.now() >= h.until:
			return placement.Name(i) + " has no leader now"
		case !h.settled || h.topo < topo || slices.ContainsFunc(h.members, func(m raft.Member) bool { return m.Node == id && m.Voter }):
			return placement.Name(i) + " may still need its vote"
		}
	}
	return ""
}

// have returns the members of a group as its leader has reported them, or nil if no leader has.
func (a *memberActor) have(g raft.Group) []raft.Member {
	if r := &a.reports[g]; leads(&r.View) {
		return r.Config.Members
	}
	if h := &a.elsewhere[g]; a.now() < h.until {
		return h.members
	}
	return nil
}

// groupMembers has the members of a group that another node leads.
type groupMembers struct {
	members []raft.Member
	settled bool          // no change of them is under way
	topo    raft.Index    // the version of the topology that the leader follows
	until   time.Duration // the report is too old from then on
}

const reportTerm = 3 * time.Second // for which a report about members is valid

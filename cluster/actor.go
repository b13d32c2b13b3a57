package cluster

import (
	"io"
	"log/slog"
	"slices"
	"time"

	"duva/actor"
	"duva/cluster/internal/membership"
	"duva/cluster/peer"
	"duva/cluster/replica"
	"duva/cluster/session"
	"duva/cluster/topology"
	"duva/raft"
)

// memberMessage is a message to the memberActor.
type memberMessage interface{ toMember() }

type (
	begin    struct{ member bool } // the server has started; member: its log names its cluster
	reported struct {              // by the replicas' driver
		all    []replica.Report
		serves []serving
	}
	outside struct{ memberMessage } // caused by another node: see Member.fromOutside
	pulsed  struct {
		from raft.NodeID
		pulse
	}
	met    struct{ who peer.Identity } // another node has opened a connection
	linked struct {
		node raft.NodeID
		up   bool
	}
	asked struct {
		from    peer.Identity
		request []byte
		reply   func([]byte)
	}
	ended struct { // a request to the meta group, a change of members or a transfer
		group raft.Group
		raft.Outcome
	}
	answered struct { // an answer to a question of this node
		then func(*memberActor)
	}
	command struct { // a command that the leader of the meta group decides
		args  []string
		reply func(text string)
	}
	applied struct { // entries of the meta group
		entries []raft.Entry
		done    func()
	}
	cut     struct{ to func(replica.Part, func()) }
	install struct {
		content io.Reader
		done    func(error)
	}
	reset struct{}
)

func (begin) toMember()    {}
func (reported) toMember() {}
func (pulsed) toMember()   {}
func (outside) toMember()  {}
func (met) toMember()      {}
func (linked) toMember()   {}
func (asked) toMember()    {}
func (ended) toMember()    {}
func (answered) toMember() {}
func (command) toMember()  {}
func (applied) toMember()  {}
func (cut) toMember()      {}
func (install) toMember()  {}
func (reset) toMember()    {}

const (
	beatPeriod   = 50 * time.Millisecond
	registerTime = 500 * time.Millisecond // between two attempts to join or to announce a new address
	askTime      = time.Second            // the longest wait for another node's answer
	forgetTime   = 5 * time.Second        // ... beyond which CLUSTER FORGET waits for the groups
)

// memberActor owns the topology, and everything else that this node knows about the cluster. It publishes the replies to
// clients' questions about the cluster, and the routes of their commands.
type memberActor struct {
	m   *Member
	log *slog.Logger

	nextBeat time.Duration // the earliest time of the next beat
	beats    int           // since the start

	council    // the meta group
	roster     // the users and the libraries of functions
	neighbours // the other nodes
	moves      // changes of the members of groups
	journey    // joining, creating and leaving a cluster

	leaders     leaders           // of all groups
	shown       topology.Topology // for clients: topo with the splits that have not ended yet
	reports     replicaReports    // by group
	serves      []serving         // by shard
	masterTimes []masterTime      // by shard
	routes      session.Routes    // as published
	ready       readiness
	rivals      rivalSearch
	comparison  settingsComparison
	history     chronicle
	bereaved

	catchUps  catchUps // by shard
	sentinels sentinelEvents

	crew crew // see employ

	databasesOnDisk keptDatabases

	clocks []int64 // see compareClocks

	restore   restoring
	sealing   sealing
	splitting splitting
	pinned    waitingCopies // do not split by themselves: see splitLargeShards
}

// replicaReports has the latest report of each of this node's replicas, by group.
type replicaReports []replica.Report

func newMemberActor(m *Member) *memberActor {
	shards := m.cfg.Shards
	a := &memberActor{
		m: m, log: m.log, shown: *topology.New(shards),
		council:    council{meta: *topology.New(shards), topo: *topology.New(shards), refused: map[raft.Index]string{}, waiting: map[uint64]func(raft.Outcome){}},
		neighbours: neighbours{known: map[raft.NodeID]*neighbour{}},
		journey: journey{
			discovery: membership.Discovery{Targets: m.cfg.Join, MayFound: m.cfg.Cluster || m.cfg.Replicated},
		},
		sealing:   sealing{attempts: map[int]*sealAttempt{}, waits: map[int]splitWait{}},
		splitting: splitting{ledAt: map[int]time.Duration{}},
	}
	a.extend(shards)
	return a
}

func (a *memberActor) now() time.Duration { return a.m.sys.Elapsed() }

// later calls then in a turn of the actor, after the time d.
func (a *memberActor) later(d time.Duration, then func(*memberActor)) {
	actor.After(a.m.sys, d, a.m.ref, memberMessage(answered{then}))
}

// Receive implements actor.Receiver.
func (a *memberActor) Receive(msg memberMessage) {
	if o, ok := msg.(outside); ok {
		a.m.outside.Add(-1)
		msg = o.memberMessage
	}
	switch msg := msg.(type) {
	case begin:
		if !msg.member {
			a.lookForCluster()
		} else {
			a.later(aloneTime, (*memberActor).warnAlone)
		}
	case reported:
		host := a.m.logs.host.Load()
		if host == nil { // the replicas have ended, or start just now and will report again
			return
		}
		a.note(msg.all, msg.serves)
		host.Recycle(msg.all)
		a.beat()
		if a.idle != nil {
			a.idle()
		}
	case pulsed:
		if msg.repl != a.m.self.Load().Repl {
			return
		}
		n := a.neighbour(msg.from)
		n.heard, n.slack, n.offset, n.origins = a.now(), msg.slack(), msg.offset, msg.origins
		n.clock = time.UnixMilli(msg.clock).UnixNano() - int64(n.heard)
		if !a.topo.Forgotten(msg.from) {
			n.until = a.now() + partTime
		}
		news := false
		n.led = n.led[:0]
		for _, r := range msg.rows {
			news = a.noteBegun(r.group) || news
			if int(r.group) >= len(a.leaders) {
				continue
			}
			if a.shown.Has(shardOf(r.group)) {
				n.led = append(n.led, r.group)
			}
			news = a.leaders.heard(r.group, r.term, msg.from, a.now()) || news
			a.leaders.prolong(r.group, r.term, n.slack)
			a.tellRemoved(msg.from, &r)
			if len(r.members) > 0 {
				a.elsewhere[r.group] = groupMembers{r.members, r.highest != 0, msg.topo, a.now() + reportTerm}
			}
		}
		if news {
			a.publish()
		}
	case met:
		a.greet(&msg.who)
	case linked:
		n := a.neighbour(msg.node)
		defer a.showAudience()
		if n.linked = msg.up; msg.up {
			n.links++
			a.m.tellSentinelPort(msg.node)
			return
		}
		a.lose(msg.node, n)
		if a.leaders.lost(msg.node) {
			a.publish() // clients wait for the next leader instead of being sent to this node
		}
	case asked:
		a.answer(msg)
	case ended:
		if f := a.waiting[msg.ID]; f != nil {
			delete(a.waiting, msg.ID)
			f(msg.Outcome)
		}
	case answered:
		msg.then(a)
	case leave:
		a.leaveAll(msg.done)
	case command:
		a.command(msg.args, msg.reply)
	case *edit:
		a.queueEdit(msg)
	case applied:
		a.apply(msg.entries, msg.done)
	case cut:
		msg.to(content(&a.meta), func() {})
	case install:
		a.install(msg.content, msg.done)
	case reset:
		a.replace(topology.New(a.m.cfg.Shards))
	}
}

// beat does the periodic work of the actor, 20 times a second. The reports of the replicas, which come at least that
// often, call it. So its messages leave together with the heartbeats of the replicas.
func (a *memberActor) beat() {
	if a.cloneCheck != nil {
		a.beginCloneCheck()
		return
	}
	if a.now() < a.nextBeat || a.m.logs.host.Load() == nil {
		return
	}
	a.nextBeat = a.now() + beatPeriod*9/10
	a.renewed()
	a.keepTexts()
	a.employ()
	a.compareClocks()
	a.compareOrigins()
	a.pulse(false)
	a.found()
	a.proposeDoorTexts()
	a.keepRestore()
	a.passwordMark.keep(a.m, &a.door.Texts)
	a.databasesOnDisk.keep(a.m, a.topo.Databases)
	a.keepSettings()
	a.comparison.compare(a)
	a.rivals.search(a)
	a.register()
	a.findLost()
	a.replaceTwins()
	a.reports.retireParents(a.m.logs.host.Load(), &a.topo)
	a.endSplits()
	a.splitLargeShards()
	a.plan()
	a.sealMarked()
	a.raise()
	a.checkQuorumLoss()
	a.catchUps.watch(a.m, a.shown.Present(), a.reports)
	if a.leaving || a.outsider() {
		a.m.logs.host.Load().Peer(raft.PeerEvent{Kind: raft.PeerLeaves, Node: a.self()})
	}
	if a.leaving {
		a.keepLeaving()
	} else {
		a.step()
	}
	if a.beats++; a.beats%4 == 0 { // every 200 ms; news is published at once
		a.publish()
	}
}

// note records the reports of this node's replicas. If a leader has changed, it informs the other nodes and the
// clients. It also does so when this node may serve a shard that it has led for some milliseconds: clients wait for that.
func (a *memberActor) note(all []replica.Report, serves []serving) {
	a.extend(len(serves))
	serves = padded(serves, len(a.serves))
	now, news := a.now(), !slices.Equal(a.serves, serves)
	a.serves = serves
	self := a.self()
	for i := range all {
		r := &all[i]
		news = news || r.View.Odd != a.reports[r.Group].View.Odd
		news = news || r.View.Loading != a.reports[r.Group].View.Loading
		a.reports[r.Group] = *r
		if r.View.Self != 0 {
			news = a.noteBegun(r.Group) || news
		}
		v, l := &r.View, &a.leaders[r.Group]
		switch {
		case leads(v):
			news = a.leaders.heard(r.Group, v.Term, self, now) || news
		case v.Term > l.term && v.Leader != 0 && v.Leader != v.Self: // the pulse of the next leader comes later
			news = a.leaders.heard(r.Group, v.Term, v.Node, now) || news
		case v.Term > l.term: // an election has begun
			news = a.leaders.resigned(r.Group, l.node) || news
		default:
			news = a.leaders.resigned(r.Group, self) || news
		}
	}
	if news {
		a.pulse(true)
		a.publish()
	}
}

func (a *memberActor) self() raft.NodeID { return a.m.self.Load().Node }

// member returns this node as a member of the topology.
func (a *memberActor) member() topology.Member {
	me := memberOf(a.m.self.Load())
	me.Traits, me.Highest = a.m.traits(&a.topo), a.join.announcedLevel(a.topo.Level, me.Highest)
	return me
}

func memberOf(who *peer.Identity) topology.Member {
	return topology.Member{ID: who.Node, Life: who.Life, Highest: who.Level, Client: who.Client, Peer: who.Peer}
}

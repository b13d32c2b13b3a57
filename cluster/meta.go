package cluster

import (
	"errors"
	"io"
	"slices"
	"strconv"
	"time"

	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// council is the state of the meta group, and the requests to this node's replicas.
//
// Sometimes the group removes the replica of a member, and adds another one: a voter becomes a learner in this way. So this
// node keeps its topology when it loses its replica, and considers itself removed only if other members confirm that.
type council struct {
	meta    topology.Topology             // as this node's replica has applied it; version 0: the replica is new
	topo    topology.Topology             // the latest that this node knows
	since   time.Duration                 // when meta became older than topo, or the last checkRemoval; 0: it is not older
	refused map[raft.Index]string         // reasons for which recent entries had no effect
	settled time.Duration                 // when the members or their properties last changed
	watched raft.Index                    // the version of the topology that Member.watch has
	waiting map[uint64]func(raft.Outcome) // requests under way, by id

	busyProposing bool // an entry of this actor's own is under way
}

// metaState is the state machine of the meta group: the topology, which the member actor owns.
type metaState struct{ m *Member }

// tell passes the work of a method to the member actor. It panics if the mailbox is full, because the state would miss
// an entry.
func (s metaState) tell(msg memberMessage) {
	if !s.m.ref.Tell(msg) && !s.m.sys.Stopped() {
		panic("cluster: no room for the meta group in the member actor's mailbox")
	}
}

// content returns the topology as a snapshot.
func content(t *topology.Topology) replica.Part {
	return replica.Part{Data: t.Encode(), Last: true, State: t.Hash()}
}

// Apply implements replica.StateMachine, as do the methods below.
func (s metaState) Apply(entries []raft.Entry, done func()) {
	s.tell(applied{slices.Clone(entries), done}) // see replica.Options.LendEntries
}

func (s metaState) Cut(to func(replica.Part, func())) { s.tell(cut{to}) }

func (s metaState) Install(content io.Reader, done func(error)) { s.tell(install{content, done}) }

func (s metaState) Reset() { s.tell(reset{}) }

// apply applies committed entries of the meta group. It calls done unless they need a newer release.
func (a *memberActor) apply(entries []raft.Entry, done func()) {
	next := a.meta
	for i := range entries {
		e := &entries[i]
		delete(a.refused, e.Index-1000) // no request waits for so long
		if e.Kind != raft.Command {
			continue
		}
		change, err := topology.ParseEntry(e.Data)
		if err != nil { // all members would refuse it: the proposer runs another version
			a.log.Error("cannot read an entry of the meta group: another node runs a different version", "index", e.Index, "error", err)
			continue
		}
		if reason := next.Apply(e.Index, &change); reason != "" {
			a.refused[e.Index] = reason
		} else if change.Kind == topology.SplitEntry || change.Kind == topology.SplitDoneEntry {
			a.splitting.next, a.splitting.moved = 0, a.now()
		} else if next.Version == e.Index && change.Kind != topology.PlaceEntry {
			a.settled = a.now()
		} else {
			latest := max(next.Users.Version, next.Libraries.Version, next.Door.Version, next.Indexes.Version,
				next.Settings.Version)
			a.settleOffer(&change, latest == e.Index)
		}
		if !a.m.levels.Admits(next.Level) {
			return
		}
	}
	a.replace(&next)
	done()
}

// install replaces the topology by a snapshot. It calls done unless that needs a newer release.
func (a *memberActor) install(content io.Reader, done func(error)) {
	b, err := io.ReadAll(io.LimitReader(content, 16<<20))
	if err != nil {
		done(err)
		return
	}
	if !a.m.levels.Admits(topology.LevelOf(b)) {
		return
	}
	t, err := topology.Decode(b)
	if err == nil {
		a.replace(t)
	}
	done(err)
}

// renewTime is the time within which a new replica of the meta group should receive the topology.
const renewTime = time.Second

// replace replaces the state of the meta group.
func (a *memberActor) replace(t *topology.Topology) {
	a.meta = *t
	a.learnUsers(t.Users)
	a.learnLibraries(t.Libraries)
	a.learnDoor(t.Door)
	a.learnIndexes(t.Indexes)
	a.learnSettings(t.Settings)
	switch {
	case t.Version >= a.topo.Version:
		a.since = 0
		a.learn(t)
	case a.since == 0:
		a.since = a.now()
	}
}

// renewed accepts an older topology if the latest one has not come within renewTime, and will not come. Either the
// cluster has removed this node, or the meta group has lost entries under a weak fsync policy.
func (a *memberActor) renewed() {
	leader := &a.elsewhere[metaGroup]
	final := a.meta.Version == 0 || a.leadsMeta() || a.now() < leader.until && leader.topo == a.meta.Version
	if a.m.cfg.InMemory() && !a.metaLed() { // the check for a lost majority needs the members
		return
	}
	switch {
	case a.since == 0 || a.now()-a.since < renewTime:
	case a.meta.Version == 0 && a.topo.Member(a.self()) != nil:
		a.since = a.now()
		checkRemoval(a)
	case final:
		a.since = 0
		a.learn(&a.meta)
	}
}

// checkRemoval asks the other nodes whether this one is still a member, and drops the topology if it is not.
func checkRemoval(a *memberActor) {
	version := a.topo.Version
	gather(a.ask, a.kept, question{Kind: askWho}, func(all []response) {
		if a.meta.Version == 0 && a.topo.Version == version && a.facts().RemovedBy(contactsOf(all)) {
			a.since = 0
			a.learn(&a.meta)
		}
	})
}

// learn replaces the known topology, and notes whether the cluster has removed this node.
func (a *memberActor) learn(t *topology.Topology) {
	was, version := a.topo.Member(a.self()) != nil, a.topo.Version
	a.m.emptied.compare(a.m, &a.topo, t)
	a.topo = *t
	a.recordMembers()
	a.showTopology()
	if t.Version != version {
		a.m.Node.Publish(versionChannel, strconv.AppendUint(nil, uint64(t.Version), 10))
	}
	if is := a.topo.Member(a.self()) != nil; is {
		if a.forgotten {
			a.log.Info("this node is a member of the cluster again")
		}
		a.forgotten = false
	} else if was {
		a.forgotten = true
		a.log.Warn("the cluster has removed this node, and it serves no keys any more; CLUSTER MEET takes it back")
	}
	a.publish()
}

// propose proposes an entry of the meta group. then gets the reason why it had no effect, or an error.
func (a *memberActor) propose(e *topology.Entry, then func(refusal string, err error)) {
	e.Time = a.m.sys.NowMillis()
	hideTraits(e, a.topo.Level)
	data := topology.AppendEntry(nil, e)
	id := a.await(func(o raft.Outcome) {
		switch o.Result {
		case raft.Committed:
			then(a.refused[o.Index], nil)
		case raft.Unknown:
			then("", errUnknown)
		default:
			then("", errors.New(o.Why.String()))
		}
	})
	host := a.m.logs.host.Load() // nil: the node belongs to no cluster yet
	if host == nil || !host.Propose(metaGroup, raft.Proposal{ID: id, Data: data, Sum: replica.Sum(data)}) {
		delete(a.waiting, id)
		then("", errBusy)
	}
}

var (
	errUnknown = errors.New("no answer from the meta group; the change may still happen")
	errBusy    = errors.New("too many requests wait")
)

// await registers a function for the outcome of a request, and returns the request's id.
func (a *memberActor) await(f func(raft.Outcome)) (id uint64) {
	id = a.m.sys.Uint64()
	a.waiting[id] = f
	return id
}

// refreshTime is the longest wait for the outcome of a read of the meta group. A replica that is shut down gives none.
const refreshTime = time.Second

var errNoRefresh = errors.New("the leader of the cluster does not answer")

// readMeta calls done when this node has every acknowledged entry of the meta group, or with errNoRefresh.
func (a *memberActor) readMeta(done func(error)) {
	id := a.await(func(o raft.Outcome) {
		if o.Result != raft.Committed || a.meta.Version == 0 { // without a version, the cluster is being founded
			done(errNoRefresh)
			return
		}
		done(nil)
	})
	giveUp := func(a *memberActor) {
		if a.waiting[id] != nil {
			delete(a.waiting, id)
			done(errNoRefresh)
		}
	}
	if host := a.m.logs.host.Load(); host == nil || !host.Read(metaGroup, raft.Read{ID: id}) {
		giveUp(a)
		return
	}
	a.later(refreshTime, giveUp)
}

// leadsMeta reports whether this node leads the meta group.
func (a *memberActor) leadsMeta() bool { return leads(&a.reports[metaGroup].View) }

// proposeOwn proposes an entry for which no client waits. Only one of them is under way at a time: see busyProposing.
func (a *memberActor) proposeOwn(e *topology.Entry) {
	a.busyProposing = true
	a.propose(e, func(refusal string, err error) {
		a.busyProposing = false
		if e.Kind == topology.PlaceEntry && (refusal != "" || err != nil) {
			a.log.Debug("new places for replicas were not accepted", "reason", refusal, "error", err)
		}
	})
}

// found proposes the first entry of the meta group, which creates the topology.
func (a *memberActor) found() {
	if a.topo.Version == 0 && a.leadsMeta() && !a.busyProposing {
		a.proposeOwn(&topology.Entry{Kind: topology.CreateEntry, Node: a.founder(), Number: a.m.cfg.FirstFactor(a.founders)})
	}
}

// metaLed reports whether this node knows a leader of the meta group.
func (a *memberActor) metaLed() bool {
	_, known := a.leaders.of(metaGroup, a.now())
	return known
}

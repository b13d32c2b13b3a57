package cluster

import (
	"slices"
	"time"

	"duva/cluster/internal/crossnode/settings"
	"duva/cluster/internal/level"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/memberstate/shareddefs"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// sharedSettings are the settings that the nodes of a replicated cluster share: see package settings. Clients see one
// server there, so a CONFIG SET on one node must hold on all, also after a failover. The meta group therefore stores
// the values as texts. A cluster that began sharded shares only settings.Values.Sharded.
type sharedSettings struct {
	view    *settings.Node // nil: see values
	settled bool           // the cluster has stored all that this node has to tell it
}

// values returns this node's values and those of its cluster. It begins with those with which the node has started.
func (s *sharedSettings) values(m *Member) *settings.Node {
	if s.view == nil {
		start := settings.Of(m.cfg)
		if !m.cfg.Replicated {
			start = start.Sharded()
		}
		s.view = settings.NewNode(start)
	}
	return s.view
}

// changes returns the texts that a cluster with these members has to store for this node and for some new values.
func (s *sharedSettings) changes(m *Member, members []topology.Member, values settings.Values) []topology.TextChange {
	names := sliceutil.Map(members, m.lastingName)
	return s.values(m).Changes(m.ownLastingName(), names, values)
}

// show passes the values to the server. done is called on any goroutine when they are in force.
func (s *sharedSettings) show(m *Member, done func()) {
	m.Node.AdoptSettings(s.values(m).InForce(m.ownLastingName()), done)
}

// learn puts the values of the cluster in force.
func (s *sharedSettings) learn(m *Member, stored []topology.Text) {
	s.settled = false
	s.values(m).Learn(stored)
	s.show(m, func() {})
}

// leave returns to the values with which this node has started.
func (s *sharedSettings) leave(m *Member) {
	if s.view != nil {
		s.view = nil
		s.show(m, func() {})
	}
}

// lastingName returns a name of a member that outlasts its restart. A node in memory gets a new id then.
func (m *Member) lastingName(member topology.Member) string {
	if m.cfg.InMemory() {
		return member.Client
	}
	return idText(member.ID)
}

func (m *Member) ownLastingName() string {
	return m.lastingName(topology.Member{ID: m.self.Load().Node, Client: m.ports.Client})
}

// settingsTime is the time for which CONFIG SET waits until another node has a stored value.
const settingsTime = time.Second

// settingsPort implements settings.Cluster.
type settingsPort struct{ m *Member }

// Share implements settings.Cluster.
func (p settingsPort) Share(values settings.Values, done func(stored bool)) {
	p.m.certainly(answered{func(a *memberActor) { a.shareSettings(values, done) }})
}

func (a *memberActor) shareSettings(values settings.Values, done func(stored bool)) {
	keep := func() {
		a.settings.values(a.m).Set(values)
		a.settings.settled = false
		a.afterSettings(func() { done(false) })
	}
	if !a.storesSettings() {
		keep()
		return
	}
	// The server has the values already, and another change must not take them back meanwhile.
	a.settings.values(a.m).Set(values)
	a.storeSettings(values, func(err error) {
		if err != nil {
			keep()
			return
		}
		a.awaitOthersSettings(func() { a.afterSettings(func() { done(true) }) })
	})
}

// storesSettings reports whether the meta group can store settings, at the latest after its election. A leader of the
// shard shows that there is a majority, and after a restart the shard may well have its leader first.
func (a *memberActor) storesSettings() bool {
	f := a.known()
	led := f.Led(groups.Meta) || f.Led(groups.Of(0))
	least := level.Settings
	if !a.m.cfg.Replicated { // an older node would take the first text as a reason to reset all its settings
		least = level.SharedEvents
	}
	return a.topo.Level >= least && led && f.IsMember()
}

func (a *memberActor) storeSettings(values settings.Values, done func(error)) {
	changes := func() []topology.TextChange { return a.settings.changes(a.m, a.topo.Members, values) }
	a.queueEdit(ownEdit(shareddefs.Settings, changes, done))
}

// keepSettings stores the start values of this node, and the values that CONFIG SET could not store.
func (a *memberActor) keepSettings() {
	if a.settings.settled || a.edits.Busy() || !a.storesSettings() {
		return
	}
	unused := !a.m.cfg.Replicated && a.settings.values(a.m).Unused()
	a.settings.settled = unused || len(a.settings.changes(a.m, a.topo.Members, nil)) == 0
	if !a.settings.settled {
		a.storeSettings(nil, func(error) {}) // after an error, the next beat tries again
	}
}

// awaitOthersSettings calls then when the members that answer have this node's version of the settings in force.
// A missing answer is no error: the settings are stored, and such a member gets them from the meta group.
func (a *memberActor) awaitOthersSettings(then func()) {
	absent := func(id raft.NodeID) bool { return !slices.Contains(a.routes.Peers, a.topo.Member(id).Peer) }
	q := question{Kind: askSettings, Version: a.texts.Of(shareddefs.Settings).Version}
	gather(a.ask, a.neighbours.Others(a.known(), absent), q, func([]response) { then() })
}

// answerSettings answers askSettings.
func (a *memberActor) answerSettings(q *question, reply func([]byte)) {
	a.awaitTexts(shareddefs.Settings, q.Version, a.now()+settingsTime, func(error) {
		a.afterSettings(func() { reply(encode(answer{})) })
	})
}

// afterSettings calls done when the values are in force, and the replies about the cluster follow redirect.
func (a *memberActor) afterSettings(done func()) {
	shown := answered{func(a *memberActor) {
		if a.m.view.Load().Replicated != a.looksStandalone() {
			a.publish()
		}
		a.afterSettingsFile(a.now()+settingsTime/2, done)
	}}
	a.settings.show(a.m, func() { a.m.certainly(shown) })
}

// afterSettingsFile calls done when a restart would begin with the present values, or at a deadline if the disk is slow.
func (a *memberActor) afterSettingsFile(deadline time.Duration, done func()) {
	if !a.texts.Writing(shareddefs.Settings) || a.now() >= deadline {
		done()
		return
	}
	a.later(time.Millisecond, func(a *memberActor) { a.afterSettingsFile(deadline, done) })
}

// compareSettings sends the settings of this node to the other members, and compares them with theirs, if that is due.
// It does so in any kind of cluster.
func (a *memberActor) compareSettings() {
	if !a.neighbours.ComparisonDue(a.now()) {
		return
	}
	stored := func(member topology.Member) settings.Values {
		_, values := settings.Stored(a.texts.Of(shareddefs.Settings).List, a.m.lastingName(member))
		return values
	}
	own := settings.Compared(a.m.Node.Config())
	c := a.neighbours.CompareSettings(a.known(), settings.Parse(own), stored)
	if a.m.self.Load().Level >= level.ComparedSettings {
		for _, to := range c.Receivers {
			a.m.links.Send(to, peer.Settings, []byte(own))
		}
	}
	a.m.differences.Store(&c.Differences)
}

// hearSettings handles a frame of compareSettings.
func (m *Member) hearSettings(from raft.NodeID, body []byte) {
	values := settings.Parse(string(body))
	m.fromOutside(answered{func(a *memberActor) { a.neighbours.HearSettings(from, values, a.now()) }})
}

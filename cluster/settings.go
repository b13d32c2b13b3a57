package cluster

import (
	"slices"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/crossnode/settings"
	"duva/cluster/internal/level"
	"duva/cluster/internal/lists"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// settingTexts are the settings that the nodes of a replicated cluster share: see package settings. Clients see one
// server there, so a CONFIG SET on one node must hold on all, also after a failover. The meta group therefore stores
// the values as texts.
type settingTexts struct {
	texts
	view    *settings.Node // nil: see values
	settled bool           // the cluster has stored all that this node has to tell it
}

// values returns this node's values and those of its cluster. It begins with those with which the node has started.
func (s *settingTexts) values(m *Member) *settings.Node {
	if s.view == nil {
		s.view = settings.NewNode(settings.Of(m.cfg))
	}
	return s.view
}

// changes returns the texts that a cluster with these members has to store for this node and for some new values.
func (s *settingTexts) changes(m *Member, members []topology.Member, values settings.Values) []topology.TextChange {
	names := lists.Map(members, m.lastingName)
	return s.values(m).Changes(m.ownLastingName(), names, values)
}

// show passes the values to the server. done is called on any goroutine when they are in force.
func (s *settingTexts) show(m *Member, done func()) {
	m.Node.AdoptSettings(s.values(m).InForce(m.ownLastingName()), done)
}

// leave returns to the values with which this node has started.
func (s *settingTexts) leave(m *Member) {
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
	_, shardLed := a.leaders.of(group(0), a.now())
	return a.m.cfg.Replicated && a.topo.Level >= level.Settings && (a.metaLed() || shardLed) &&
		a.topo.Member(a.self()) != nil
}

func (a *memberActor) storeSettings(values settings.Values, done func(error)) {
	changes := func(a *memberActor) ([]topology.TextChange, error) {
		return a.settings.changes(a.m, a.topo.Members, values), nil
	}
	a.queueEdit(&edit{kind: topology.SettingsEntry, changes: changes, done: done})
}

// keepSettings stores the start values of this node, and the values that CONFIG SET could not store.
func (a *memberActor) keepSettings() {
	if a.settings.settled || len(a.edits) > 0 || !a.storesSettings() {
		return
	}
	a.settings.settled = len(a.settings.changes(a.m, a.topo.Members, nil)) == 0
	if !a.settings.settled {
		a.storeSettings(nil, func(error) {}) // after an error, the next beat tries again
	}
}

// awaitOthersSettings calls then when the members that answer have this node's version of the settings in force.
// A missing answer is no error: the settings are stored, and such a member gets them from the meta group.
func (a *memberActor) awaitOthersSettings(then func()) {
	absent := func(id raft.NodeID) bool { return !slices.Contains(a.routes.Peers, a.topo.Member(id).Peer) }
	q := question{Kind: askSettings, Version: a.settings.Version}
	gather(a.ask, a.otherMembers(absent), q, func([]response) { then() })
}

// answerSettings answers askSettings.
func (a *memberActor) answerSettings(q *question, reply func([]byte)) {
	a.awaitTexts(topology.SettingsEntry, q.Version, a.now()+settingsTime, func(error) {
		a.afterSettings(func() { reply(encode(answer{})) })
	})
}

// learnSettings puts the settings of a topology in force, unless this node knows newer ones.
func (a *memberActor) learnSettings(next topology.Texts) {
	if next.Version <= a.settings.Version {
		return
	}
	a.settings.Texts, a.settings.settled = next, false
	a.keepTexts()
	a.settings.values(a.m).Learn(next.List)
	a.settings.show(a.m, func() {})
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
	if !a.settings.file.writing || a.now() >= deadline {
		done()
		return
	}
	a.later(time.Millisecond, func(a *memberActor) { a.afterSettingsFile(deadline, done) })
}

const (
	settingsPeriod = 3 * time.Second    // between two frames with the settings of a node
	heardTerm      = 3 * settingsPeriod // after which the values in such a frame no longer count
)

// settingsComparison finds the settings in which other members differ from this node, in any kind of cluster.
type settingsComparison struct{ next time.Duration }

// heardSettings are the last values that another node has sent.
type heardSettings struct {
	values settings.Values
	until  time.Duration
}

// hearSettings handles a frame of settingsComparison.compare.
func (m *Member) hearSettings(from raft.NodeID, body []byte) {
	values := settings.Parse(string(body))
	m.fromOutside(answered{func(a *memberActor) {
		if n := a.known[from]; n != nil {
			n.settings = heardSettings{values, a.now() + heardTerm}
		}
	}})
}

// compare sends the values of this node to the other members, and compares them with theirs, once in a settingsPeriod.
// An older release sends none, but a replicated cluster has stored the shared ones for it.
func (c *settingsComparison) compare(a *memberActor) {
	if a.now() < c.next {
		return
	}
	c.next = a.now() + settingsPeriod
	text := settings.Compared(a.m.Node.Config())
	own := settings.Parse(text)
	var all []findings.Difference
	for _, member := range a.topo.Members {
		n := a.known[member.ID]
		if member.ID == a.self() || n == nil || !n.linked {
			continue
		}
		var other settings.Values
		if member.Highest < level.ComparedSettings {
			_, other = settings.Stored(a.settings.List, a.m.lastingName(member))
		} else if a.m.self.Load().Level >= level.ComparedSettings {
			a.m.links.Send(member.ID, peer.Settings, []byte(text))
		}
		if a.now() < n.settings.until {
			other = n.settings.values
		}
		for _, name := range own.Differing(other) {
			i := slices.IndexFunc(all, func(d findings.Difference) bool { return d.Setting == name })
			if i < 0 {
				i, all = len(all), append(all, findings.Difference{Setting: name, Own: own[name], Other: other[name]})
			}
			all[i].Nodes = append(all[i].Nodes, member.Client)
		}
	}
	a.m.differences.Store(&all)
}

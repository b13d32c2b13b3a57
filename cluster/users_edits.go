package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cluster/acl"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/level"
	"duva/cluster/member/groups"
	"duva/cluster/member/shareddefs"
	"duva/cluster/member/useredits"
	"duva/cluster/topology"
	"duva/config"
	"duva/raft"
)

// Package useredits decides which edits of this node's configuration change the cluster's users. This file proposes
// those changes, and keeps the node unready until they are in effect.

const (
	// editsTimeout is how long a node that is otherwise ready waits for the meta group to accept its edits. The shards
	// can be available while that group is not. The node keeps trying afterward.
	editsTimeout = 10 * time.Second
	editsPause   = 200 * time.Millisecond // between a failed attempt and the next
	adoptTimeout = time.Second            // how long ACL LOAD and ACL SAVE wait for the record
)

const keptUsersRemedy = "Apply the configuration with ACL LOAD, ACL SETUSER or ACL DELUSER, or edit it to match " +
	"ACL LIST"

// userEdits is the state of this node's configured users.
type userEdits struct {
	config  useredits.Config  // from startup, or from the last ACL LOAD or ACL SAVE in the record
	adopted *useredits.Config // from an ACL LOAD or ACL SAVE that the record lacks; may be nil
	file    userEditsFile     // this node's own record, until the cluster's includes it

	previewed []string // the users that this node has changed ahead of its cluster: see previewEdits
	started   bool     // the record has the configuration from startup
	joined    bool     // the cluster's record has included this node in this run
	reviewed  review
	busy      bool
	retryAt   time.Duration
	giveUpAt  time.Duration // see holdBack; 0 until the node is otherwise ready
}

// review identifies the inputs to useredits.Facts.Review.
type review struct {
	record   string
	topology raft.Index
}

// usersRecord is what UsersAfterRestart needs from the member actor.
type usersRecord struct {
	facts       useredits.Facts // without the users
	shared, own useredits.Record
}

// configuredUsers describes a configuration, which defines the given users.
func configuredUsers(cfg *config.Config, users *acl.Users) useredits.Config {
	c := useredits.Config{Users: users, Password: cfg.RequirePass}
	if cfg.ACLFile != "" {
		c.Source = useredits.File
	} else if len(cfg.Users) > 0 {
		c.Source = useredits.Lines
	}
	return c
}

// sharesRecord reports whether the meta group stores the record.
func (a *memberActor) sharesRecord() bool {
	users := a.texts.Of(shareddefs.Users)
	return users.Record != "" || users.Version != 0 && a.topo.Level >= level.ConfiguredUsers
}

// editFacts returns the facts for package useredits, and the record that applies to this node.
func (a *memberActor) editFacts() (useredits.Facts, useredits.Record) {
	f := a.nodeFacts()
	f.Users, f.Members = a.clusterUsers(), sliceutil.Map(a.topo.Members, a.m.stableName)
	return f, f.Merge(useredits.Record(a.texts.Of(shareddefs.Users).Record), a.userEdits.file.record)
}

func (a *memberActor) nodeFacts() useredits.Facts {
	return useredits.Facts{Cluster: a.m.self.Load().Repl, Self: a.m.ownStableName(), OwnsDefault: a.m.OwnsDefault()}
}

// clusterUsers returns the users in effect, without the changes of previewEdits.
func (a *memberActor) clusterUsers() *acl.Users {
	return a.withoutPreview(a.m.Node.Users(), a.texts.Of(shareddefs.Users).List)
}

// withoutPreview replaces the users that previewEdits has changed with their stored versions.
func (a *memberActor) withoutPreview(users *acl.Users, stored []topology.Text) *acl.Users {
	if len(a.userEdits.previewed) == 0 {
		return users
	}
	var undo []topology.TextChange
	for _, name := range a.userEdits.previewed {
		c := topology.TextChange{Name: name}
		switch at := slices.IndexFunc(stored, func(t topology.Text) bool { return t.Name == name }); {
		case at >= 0:
			c.Text = stored[at]
		case name == acl.Default:
			c.Body = a.m.Node.BareUsers().Default().Rules()
		default:
			c.Delete = true
		}
		undo = append(undo, c)
	}
	return withChanges(users, undo)
}

// withChanges applies changes that are sorted by name.
func withChanges(users *acl.Users, changes []topology.TextChange) *acl.Users {
	users, _ = users.Restore(shareddefs.StoredUsers(changes)) // applyUsers reports unreadable rules
	return users
}

// previewEdits applies the edits to this node alone, before it accepts clients. A revoked password is then rejected,
// and a new one accepted, even while the other nodes are down. own is the record in this node's file.
func (a *memberActor) previewEdits(own useredits.Record) {
	e := &a.userEdits
	e.file.record, e.file.written = own, own
	a.showRecord()
	if !a.m.OwnsUsers() {
		return
	}
	f, record := a.editFacts()
	f.Members = nil
	changes := f.Start(record, e.config).Changes
	if len(changes) > 0 {
		e.previewed = namesOf(changes)
		_ = a.m.Node.UpdateUsers(func(us *acl.Users) (*acl.Users, error) { return withChanges(us, changes), nil })
	}
}

func namesOf(changes []topology.TextChange) []string {
	return sliceutil.Map(changes, func(c topology.TextChange) string { return c.Name })
}

// learnUsers puts the cluster's users into effect. before has those that it had.
func (a *memberActor) learnUsers(before, next *topology.Texts) {
	e, f := &a.userEdits, a.nodeFacts()
	f.Users = a.withoutPreview(a.m.Node.Users(), before.List)
	a.m.applyUsers(before, next)
	if before.Version != 0 && next.Record == "" { // otherwise, see withRevocations
		e.file.record = f.Revoke(e.file.record, a.clusterUsers())
	}
	a.showRecord()
}

// withRevocations adds the record to a command's changes, if these revoke a configured password.
func (a *memberActor) withRevocations(changes []topology.TextChange, next *acl.Users) []topology.TextChange {
	f := a.nodeFacts()
	f.Users = a.clusterUsers()
	record := f.Revoke(useredits.Record(a.texts.Of(shareddefs.Users).Record), next)
	if len(record) > topology.MaxRecordBytes { // the command must not fail because of the record
		return changes
	}
	return a.withRecord(changes, record)
}

// withRecord adds a record to some changes, unless the meta group already has it.
func (a *memberActor) withRecord(changes []topology.TextChange, record useredits.Record) []topology.TextChange {
	if string(record) == a.texts.Of(shareddefs.Users).Record {
		return changes
	}
	text := topology.Text{Name: topology.RecordName, Body: string(record)}
	return append(slices.Clip(changes), topology.TextChange{Text: text})
}

// keepUserEdits brings the record and the users up to date with this node's configuration.
func (a *memberActor) keepUserEdits() {
	e := &a.userEdits
	e.file.keep(a.m)
	a.holdBack()
	now := review{a.texts.Of(shareddefs.Users).Record, a.topo.Version}
	due := !e.started || e.adopted != nil || a.sharesRecord() && (!e.joined || now != e.reviewed)
	idle := e.config.Empty() && e.file.record == "" && !a.m.OwnsUsers()
	if f := a.known(); !due || idle || e.busy || a.now() < e.retryAt || a.edits.Busy() || !f.IsMember() ||
		!f.Led(groups.Meta) {
		return
	}
	e.busy = true
	var step editStep
	changes := func() []topology.TextChange {
		step = a.planEdits()
		if step.shared {
			return a.withRecord(step.Changes, step.Record)
		}
		return step.Changes
	}
	a.queueEdit(ownEdit(shareddefs.Users, changes, func(err error) { a.endEdits(&step, err) }))
}

// holdBack keeps a starting node unready until its edits are in effect and would survive a restart.
func (a *memberActor) holdBack() {
	e := &a.userEdits
	if !a.m.editsUsers.Load() {
		return
	}
	if *a.m.obstacle.Load() == "" {
		e.giveUpAt = cmp.Or(e.giveUpAt, a.now()+editsTimeout)
	}
	switch {
	case e.started && !e.file.writing:
		a.m.editsUsers.Store(false)
	case e.giveUpAt != 0 && a.now() >= e.giveUpAt:
		a.log.Warn("this node is ready, but edits of its configured users will only reach the other nodes once the " +
			"meta group has a quorum")
		a.m.editsUsers.Store(false)
	}
}

// editStep is one attempt of keepUserEdits.
type editStep struct {
	useredits.Outcome
	shared  bool              // the Record is for the meta group
	adopted *useredits.Config // the configuration that the step adopts, or nil
	inputs  review
	before  *acl.Users // in effect on this node
}

// planEdits computes the next step from the cluster's current users.
func (a *memberActor) planEdits() editStep {
	e := &a.userEdits
	f, record := a.editFacts()
	step := editStep{shared: a.sharesRecord(), before: a.m.Node.Users(),
		inputs: review{a.texts.Of(shareddefs.Users).Record, a.topo.Version}}
	switch {
	case !e.started && a.m.OwnsUsers():
		step.Outcome = f.Start(record, e.config)
	case !e.started:
		step.Record = f.Adopt(record, e.config)
	case e.adopted != nil:
		step.Record, step.adopted = f.Adopt(record, *e.adopted), e.adopted
	default:
		step.Outcome = f.Review(record, e.config)
	}
	return step
}

// endEdits handles the result of a step.
func (a *memberActor) endEdits(step *editStep, err error) {
	e := &a.userEdits
	e.busy = false
	if err != nil {
		e.retryAt = a.now() + editsPause
		if exceedsLimit(err) {
			a.log.Error("cannot apply the edits of this node's configured users: use ACL LOAD or ACL SETUSER",
				"error", err)
			e.retryAt = a.now() + time.Hour
			a.endPreview(nil)
			a.m.editsUsers.Store(false)
		}
		return
	}
	e.reviewed, e.joined, e.file.record = step.inputs, step.shared, step.Record
	if step.shared {
		e.file.record = ""
	}
	if step.adopted != nil {
		e.config = *step.adopted
		if e.adopted == step.adopted {
			e.adopted = nil
		}
	}
	if len(step.Changes) > 0 {
		a.log.Info("applied the edits of the configured users to the cluster", "users", quoted(namesOf(step.Changes)))
	}
	if !e.started {
		e.started = true
		a.endPreview(step)
		a.warnOfUsers(&step.Outcome, step.shared)
	}
	a.showRecord()
	e.file.keep(a.m)
	a.holdBack()
}

// exceedsLimit reports whether the meta group has refused a step because of its size, so that a retry is futile.
func exceedsLimit(err error) bool { return strings.Contains(err.Error(), "the limit is") }

// endPreview returns to the cluster's users. A restart must lock out everybody who only knows a password that the edit
// has removed, so it disconnects the clients that may have used one since this node started. step may be nil.
func (a *memberActor) endPreview(step *editStep) {
	e := &a.userEdits
	earlier, names := []*acl.Users{a.m.Node.Users()}, e.previewed
	if step != nil {
		earlier, names = append(earlier, step.before), slices.Concat(names, namesOf(step.Changes))
	}
	if len(names) == 0 {
		return
	}
	stored := a.texts.Of(shareddefs.Users).List
	_ = a.m.Node.UpdateUsers(func(us *acl.Users) (*acl.Users, error) { return a.withoutPreview(us, stored), nil })
	e.previewed = nil
	now := a.m.Node.Users()
	a.m.Node.DisconnectUsers(slices.DeleteFunc(names, func(name string) bool {
		lost := func(us *acl.Users) bool { return useredits.Withdraws(us.Get(name), now.Get(name)) }
		return !slices.ContainsFunc(earlier, lost)
	}))
}

// warnOfUsers logs the parts of the configuration that have not taken effect at startup. It names all users that
// differ, because an edit that is older than the record looks the same as a change made by a command.
func (a *memberActor) warnOfUsers(o *useredits.Outcome, shared bool) {
	const remedy = "apply it with ACL LOAD, ACL SETUSER or ACL DELUSER"
	if !a.m.OwnsUsers() {
		return
	}
	f, _ := a.editFacts()
	waits := func(name string) bool { return slices.Contains(o.Waiting, name) }
	if names := slices.DeleteFunc(f.Differing(a.userEdits.config), waits); len(names) > 0 {
		a.log.Warn("the cluster keeps its own version of some users that differ from this node's configuration, "+
			"because of an ACL command or an edit that the cluster could not track. "+keptUsersRemedy,
			"users", quoted(names))
	}
	if names := slices.DeleteFunc(f.Unlisted(a.userEdits.config), waits); len(names) > 0 {
		a.log.Info("the cluster has users that this node's configuration lacks. If you have deleted their lines, "+
			"send ACL DELUSER", "users", quoted(names))
	}
	if len(o.Waiting) > 0 {
		when := "restart every node with it"
		if !shared {
			when += fmt.Sprintf(" and raise the feature level to %d", level.ConfiguredUsers)
		}
		a.log.Warn("the cluster keeps its own version of some users, because this node's configuration may be out of "+
			"date. If it is the right one, "+when+", or "+remedy, "users", quoted(o.Waiting))
	}
	if o.KeepsDefault {
		a.log.Warn("this node's configuration has lost its password or its line for the default user, so the cluster " +
			"keeps that user as it is. To open the cluster to all clients, send ACL SETUSER default on nopass")
	}
}

// quoted formats up to 20 names for a message.
func quoted(names []string) string {
	const limit = 20
	quote := func(name string) string { return fmt.Sprintf("%.100q", name) }
	list := sliceutil.Map(names[:min(len(names), limit)], quote)
	if len(names) > limit {
		list = append(list, fmt.Sprintf("and %d more", len(names)-limit))
	}
	return strings.Join(list, ", ")
}

// AdoptUsers implements node.Cluster.
func (m *Member) AdoptUsers(users *acl.Users, done func()) {
	m.certainly(answered{func(a *memberActor) {
		c := configuredUsers(m.Node.Config(), users)
		a.userEdits.adopted = &c
		if a.cloneCheck == nil {
			a.keepUserEdits()
		}
		recorded := func() bool { return a.userEdits.adopted == nil && !a.userEdits.file.writing }
		a.when(recorded, a.now()+adoptTimeout, done)
	}})
}

// showRecord publishes the record for UsersAfterRestart.
func (a *memberActor) showRecord() {
	r := &usersRecord{facts: a.nodeFacts(), shared: useredits.Record(a.texts.Of(shareddefs.Users).Record)}
	if !a.m.cfg.InMemory() { // an in-memory node loses its own record when it stops
		r.own = a.userEdits.file.record
	}
	a.m.usersRecord.Store(r)
}

// UsersAfterRestart implements node.Cluster.
func (m *Member) UsersAfterRestart(cfg *config.Config, own *acl.Users) (users *acl.Users, err error) {
	r := m.usersRecord.Load()
	if r == nil || !m.OwnsUsers() {
		return own, nil
	}
	f := r.facts
	f.Users = m.Node.Users()
	if !f.OwnsDefault {
		if f.Users, err = acl.RequirePassword(f.Users, cfg.RequirePass); err != nil {
			return nil, err
		}
	}
	return withChanges(f.Users, f.Start(f.Merge(r.shared, r.own), configuredUsers(cfg, own)).Changes), nil
}

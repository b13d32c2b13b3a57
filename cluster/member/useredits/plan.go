package useredits

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"duva/cluster/acl"
	"duva/cluster/topology"
)

// Facts describes a node and its cluster.
type Facts struct {
	Cluster     [20]byte
	Self        string     // a name that survives a restart
	Members     []string   // likewise; nil if they are unknown
	Users       *acl.Users // the cluster's
	OwnsDefault bool       // the cluster stores the default user, so requirepass has no direct effect
}

// Outcome holds the changes that a configuration causes. They must be stored together with the Record, or before it.
type Outcome struct {
	Record  Record
	Changes []topology.TextChange // sorted by name

	Waiting      []string // the users whose configuration is held back by rule 3 or 5
	KeepsDefault bool     // rule 6 has applied
}

// plan is an Outcome in the making.
type plan struct {
	Facts
	r       *record
	config  Config
	now     edition           // of config
	applied edition           // becomes record.Applied
	names   map[digest]string // of the users in the cluster or in config
	changes map[string]topology.TextChange
}

func (f Facts) newPlan(stored Record, c Config) *plan {
	p := &plan{Facts: f, r: stored.parse(), config: c, now: f.edition(c), names: map[digest]string{},
		changes: map[string]topology.TextChange{}}
	if p.now.Source == NoSource && p.r.Editions[p.r.Nodes[f.Self].Edition].Source == Lines { // rule 4
		p.now.Source = Lines
	}
	p.applied = edition{Source: p.r.Editions[p.r.Applied].Source, Users: map[digest]definition{}}
	maps.Copy(p.applied.Users, p.r.Editions[p.r.Applied].Users)
	for _, u := range slices.Concat(f.Users.All(), c.Users.All()) {
		p.names[f.digest(u.Name())] = u.Name()
	}
	return p
}

// Start compares the configuration that this node has started with to its previous one.
func (f Facts) Start(stored Record, c Config) Outcome {
	p := f.newPlan(stored, c)
	r := p.r
	if r.Applied == "" {
		return Outcome{Record: f.Adopt(stored, c)}
	}
	last, known := r.Nodes[f.Self]
	before := r.Editions[last.Edition]
	me := node{Edition: f.add(r, p.now)}
	replaced := slices.Contains(r.Replaced, me.Edition)
	switch {
	case !known:
		me.Changed = !replaced
	case me.Edition == last.Edition:
		me.Changed = last.Changed
	case p.now.Source == NoSource && before.Source == File: // rule 4
	case replaced || before.hasUsers() && !p.now.hasUsers():
		me.Changed = true
	default:
		me.Changed = true
		p.applyEdits(before)
		r.Replaced = remember(r.Replaced, last.Edition)
	}
	me.Epoch = r.Epoch
	r.Nodes[f.Self] = me
	o := p.finish()
	key := f.digest(acl.Default)
	o.KeepsDefault = before.Users[key] != "" && p.now.Users[key] == "" && f.OwnsDefault &&
		f.Users.Default().Rules() != c.Users.Default().Rules()
	return o
}

// Review applies the parts of this node's configuration that all members have come to agree on since it started.
func (f Facts) Review(stored Record, c Config) Outcome {
	p := f.newPlan(stored, c)
	if p.r.Nodes[f.Self].Edition != f.digest(marshal(p.now)) { // see store
		return Outcome{Record: stored}
	}
	return p.finish()
}

// applyEdits applies the differences between this node's previous configuration and its current one. If the current one
// brings back a password, it probably stems from an old copy, so the users that it lacks remain for now (rule 3).
func (p *plan) applyEdits(before edition) {
	outdated := slices.ContainsFunc(keys(p.now.Users), func(key digest) bool {
		added := without(p.now.Users[key].parts().passwords, p.applied.Users[key].parts().passwords)
		return overlap(added, p.r.Retired)
	})
	for _, key := range keys(before.Users, p.now.Users) {
		if old, next := before.Users[key], p.now.Users[key]; old != next && (next != "" || !outdated) {
			p.edit(key, cmp.Or(old, p.applied.Users[key]), false)
		}
	}
	p.commit()
}

// commit stores the applied edition, if a user in it has changed.
func (p *plan) commit() {
	if !maps.Equal(p.applied.Users, p.r.Editions[p.r.Applied].Users) {
		if p.now.Source != NoSource {
			p.applied.Source = p.now.Source
		}
		p.advance(p.r, edition{Source: p.applied.Source, Users: maps.Clone(p.applied.Users)})
	}
}

// finish applies the users that all members agree on, and returns the outcome.
func (p *plan) finish() (o Outcome) {
	for _, key := range keys(p.applied.Users, p.now.Users) {
		if p.pending(key) && p.agreed(key) {
			p.edit(key, p.applied.Users[key], true)
		}
		name, exists := p.names[key]
		if _, edited := p.changes[name]; exists && !edited && p.pending(key) && p.differs(p.now, key, name) {
			o.Waiting = append(o.Waiting, name)
		}
	}
	p.commit()
	if me := p.r.Nodes[p.Self]; maps.Equal(p.now.Users, p.applied.Users) {
		me.Changed = false
		p.r.Nodes[p.Self] = me
	}
	for _, name := range slices.Sorted(maps.Keys(p.changes)) {
		o.Changes = append(o.Changes, p.changes[name])
	}
	slices.Sort(o.Waiting)
	o.Record = p.store(p.r)
	return o
}

// pending reports whether this node's configuration has a version of a user other than the applied one.
func (p *plan) pending(key digest) bool {
	return p.speaksOf(p.now, key) && p.now.Users[key] != p.applied.Users[key]
}

// speaksOf reports whether an edition says anything about a user (rules 4 and 6).
func (p *plan) speaksOf(e edition, key digest) bool {
	if p.names[key] != acl.Default {
		return e.Source != NoSource
	}
	applied := p.applied.Users[key]
	return e.Users[key] != "" && (e.Source != NoSource || applied == "" || applied.parts().state == plain)
}

// agreed reports whether every member has started with this node's version of a user since the last edit (rule 3).
func (p *plan) agreed(key digest) bool {
	changed := false
	for _, name := range p.Members {
		n, known := p.r.Nodes[name]
		e := p.r.Editions[n.Edition]
		if !known || n.Epoch != p.r.Epoch || !p.speaksOf(e, key) || e.Users[key] != p.now.Users[key] {
			return false
		}
		changed = changed || n.Changed
	}
	return changed
}

// edit applies the change of a user from an old definition to the one in this node's configuration.
func (p *plan) edit(key digest, old definition, agreed bool) {
	name, next, applied := p.names[key], p.now.Users[key], p.applied.Users[key]
	isPlain := next.parts().state == plain
	switch {
	case name == acl.Default && next == "": // rule 6
		return
	case name == acl.Default && isPlain && !p.OwnsDefault: // requirepass already applies to this node
		p.applied.Users[key] = next
	case next == "":
		present := p.describe(p.Users.Get(name))
		if present != "" && (applied != "" || present == old) { // otherwise, a command has created the user since
			p.changes[name] = topology.TextChange{Name: name, Delete: true}
		}
		p.r.retire(applied, "")
		delete(p.applied.Users, key)
	default:
		if isPlain && old == "" { // requirepass says nothing about permissions
			old = define(plain, next.parts().permissions, nil)
		}
		if name == acl.Default && !p.OwnsDefault { // no part of the line is in effect yet
			old, applied = "", ""
		}
		if !p.change(key, old.parts(), applied.parts(), agreed) {
			return
		}
	}
	p.r.retire(old, next)
}

// change applies the parts of a user that an edit has changed. It returns false if the edit must wait.
func (p *plan) change(key digest, old, applied parts, agreed bool) bool {
	name := p.names[key]
	user, configured := p.Users.Get(name), p.config.Users.Get(name)
	present, next := p.describe(user).parts(), p.now.Users[key].parts()
	if applied.state == "" {
		applied = old
	}

	// A part that another node has already applied is left alone, unless the user still has the old one (rule 2).
	due := func(old, next, applied, present string) bool {
		return old != next && (applied != next || present == old)
	}
	removed := without(old.passwords, next.passwords)
	state := due(old.switched(), next.switched(), applied.switched(), present.switched())
	permissions := due(string(old.permissions), string(next.permissions), string(applied.permissions),
		string(present.permissions))
	passwords := !slices.Equal(old.passwords, next.passwords) && (!slices.Equal(applied.passwords, next.passwords) ||
		slices.Equal(present.passwords, old.passwords) || overlap(removed, present.passwords))
	passwords = passwords || old.state == "" // a new line defines the whole user

	added := without(without(next.passwords, old.passwords), present.passwords)
	if passwords && (overlap(added, p.r.Revoked) || !agreed && overlap(added, p.r.Retired)) {
		return false
	}

	base := user
	if user == nil { // if a command has deleted the user, only a new password brings it back
		if old.state != "" && (!passwords || len(added) == 0) {
			p.noteApplied(key, old, applied)
			return true
		}
		base = configured
	}
	flag, logins, rights := base.Flags()[0], credentials(base), base.Permissions()
	if state {
		flag = next.switched()
	}
	if permissions {
		rights = configured.Permissions()
	}
	if passwords {
		logins = p.credentialsIn(configured, slices.Concat(added, present.passwords)) // rule 5
		if len(logins) == 0 && len(next.passwords) > 0 {
			logins = p.credentialsIn(user, without(present.passwords, removed))
		}
	}
	rules := strings.Join(slices.Concat([]string{flag}, logins, []string{rights}), " ")
	if user == nil || rules != user.Rules() {
		p.changes[name] = topology.TextChange{Name: name, Body: rules}
	}
	p.noteApplied(key, old, applied)
	return true
}

// credentialsIn returns those of a user's credentials whose digests are in a list.
func (p *plan) credentialsIn(u *acl.User, list []digest) []string {
	return slices.DeleteFunc(credentials(u), func(rule string) bool {
		return !slices.Contains(list, p.digest(u.Name(), rule))
	})
}

// noteApplied copies the edited parts of a user to the applied edition.
func (p *plan) noteApplied(key digest, old, applied parts) {
	next := p.now.Users[key].parts()
	if old.state != next.state {
		applied.state = next.state
	}
	if old.permissions != next.permissions {
		applied.permissions = next.permissions
	}
	if !slices.Equal(old.passwords, next.passwords) {
		p.r.retire(p.applied.Users[key], p.now.Users[key])
		applied.passwords = next.passwords
	}
	p.applied.Users[key] = define(applied.state, applied.permissions, applied.passwords)
}

// differs reports whether the cluster's version of a user differs from the one in an edition.
func (f Facts) differs(e edition, key digest, name string) bool {
	configured, present := e.Users[key].parts(), f.describe(f.Users.Get(name)).parts()
	if configured.state == plain {
		return f.OwnsDefault && !slices.Equal(configured.passwords, present.passwords)
	}
	return configured.state != present.state || configured.permissions != present.permissions ||
		!slices.Equal(configured.passwords, present.passwords)
}

// Differing returns the names of the configured users that the cluster lacks, or has in another version.
func (f Facts) Differing(c Config) (names []string) {
	e := f.edition(c)
	for _, u := range c.Users.All() {
		if key := f.digest(u.Name()); e.Users[key] != "" && f.differs(e, key, u.Name()) {
			names = append(names, u.Name())
		}
	}
	return names
}

// Unlisted returns the names of the cluster's users that are missing from a configuration's aclfile or user lines.
func (f Facts) Unlisted(c Config) (names []string) {
	for _, u := range f.Users.All() {
		if c.Source != NoSource && c.Users.Get(u.Name()) == nil {
			names = append(names, u.Name())
		}
	}
	return names
}

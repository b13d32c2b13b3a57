package cluster

import (
	"fmt"
	"slices"

	"duva/cluster/acl"
	"duva/cluster/internal/level"
	"duva/cluster/topology"
)

// The topology has the users of the cluster. Until it has any, each node uses those of its own settings. The first change
// takes over all users of the node that is asked, and from then on the settings of the nodes have no effect. Only the user
// "default" stays as each node's requirepass demands, until somebody changes it.

// ChangeUsers implements node.Cluster.
func (m *Member) ChangeUsers(change func(*acl.Users) (*acl.Users, error), done func(error)) {
	onlyTakesOver := false
	then := func(err error) {
		if err == nil && onlyTakesOver {
			m.ChangeUsers(change, done)
		} else {
			done(err)
		}
	}
	m.certainly(&edit{kind: topology.UsersEntry, done: then, changes: func(a *memberActor) ([]topology.TextChange, error) {
		present := a.m.Node.Users()
		next, err := change(present)
		if err != nil {
			return nil, err
		}
		if a.topo.Level < level.DatabaseRules && slices.ContainsFunc(next.All(), (*acl.User).LimitsDatabases) {
			return nil, fmt.Errorf("the rules db= and resetdbs need level %d, the cluster has %d", level.DatabaseRules, a.topo.Level)
		}
		stored := present
		if a.users.Version == 0 {
			stored = a.m.Node.BareUsers()
		}
		changes := userChanges(stored, next)
		// A first change that leaves no user to store would have no effect, so the cluster takes them over before it.
		if onlyTakesOver = len(changes) == 0 && len(userChanges(stored, present)) > 0; onlyTakesOver {
			changes = userChanges(stored, present)
		}
		return changes, nil
	}})
}

// leaveUsers returns to the users of this node's settings.
func (a *memberActor) leaveUsers() {
	if a.users.Version != 0 {
		a.m.ownsDefault.Store(false)
		a.m.ownsUsers.Store(false)
		a.m.Node.UpdateUsers(func(*acl.Users) (*acl.Users, error) { return a.m.ownUsers, nil })
	}
}

// OwnsDefault implements node.Cluster.
func (m *Member) OwnsDefault() bool { return m.ownsDefault.Load() }

// OwnsUsers reports whether the cluster has users, so that those in the settings have no effect.
func (m *Member) OwnsUsers() bool { return m.ownsUsers.Load() }

// learnUsers puts the users of a topology in force, unless this node knows newer ones.
func (a *memberActor) learnUsers(next topology.Texts) {
	if next.Version <= a.users.Version {
		return
	}
	first, changes := a.users.Version == 0, next.Since(&a.users.Texts)
	a.users.Texts = next
	a.m.ownsDefault.Store(next.Has(acl.Default))
	a.m.ownsUsers.Store(true)
	a.keepTexts()
	stored := storedUsers(changes)
	var faults []error
	a.m.Node.UpdateUsers(func(present *acl.Users) (next *acl.Users, err error) {
		if first {
			present = a.m.Node.BareUsers()
		}
		next, faults = present.Restore(stored)
		return next, nil
	})
	for _, err := range faults {
		a.log.Error("this version cannot read the rules of a user, who may do nothing on this node", "error", err)
	}
}

// storedUsers converts changes of texts to changes of users.
func storedUsers(changes []topology.TextChange) []acl.Stored {
	stored := make([]acl.Stored, len(changes))
	for i, c := range changes {
		stored[i] = acl.Stored{Name: c.Name, Rules: acl.Words(c.Body), Deleted: c.Delete}
	}
	return stored
}

// userChanges returns the changes that turn the users old into next. Rules contain no passwords, but their hashes.
func userChanges(old, next *acl.Users) (changes []topology.TextChange) {
	for _, u := range next.All() {
		if before := old.Get(u.Name()); before != u && (before == nil || before.Rules() != u.Rules()) {
			changes = append(changes, topology.TextChange{Text: topology.Text{Name: u.Name(), Body: u.Rules()}})
		}
	}
	for _, u := range old.All() {
		if next.Get(u.Name()) == nil {
			changes = append(changes, topology.TextChange{Text: topology.Text{Name: u.Name()}, Delete: true})
		}
	}
	return changes
}

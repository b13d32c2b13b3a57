package shareddefs

import (
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/cluster/node/indexset"
	"duva/cluster/topology"
)

// This file converts between stored definitions and the users, libraries and indexes that they represent.

// UserChanges returns the changes that turn the first set of users into the second. The ACL rules in them contain
// password hashes, never passwords.
func UserChanges(old, next *acl.Users) (changes []topology.TextChange) {
	for _, u := range next.All() {
		if before := old.Get(u.Name()); before != u && (before == nil || before.Rules() != u.Rules()) {
			changes = append(changes, topology.TextChange{Name: u.Name(), Body: u.Rules()})
		}
	}
	for _, u := range old.All() {
		if next.Get(u.Name()) == nil {
			changes = append(changes, topology.TextChange{Name: u.Name(), Delete: true})
		}
	}
	return changes
}

// StoredUsers converts definition changes into the form that package acl expects.
func StoredUsers(changes []topology.TextChange) []acl.Stored {
	stored := make([]acl.Stored, len(changes))
	for i, c := range changes {
		stored[i] = acl.Stored{Name: c.Name, Rules: acl.Words(c.Body), Deleted: c.Delete}
	}
	return stored
}

// OfLibraries returns the stored definitions for a set of function libraries.
func OfLibraries(libraries *script.Libraries) *topology.Texts {
	var t topology.Texts
	for _, library := range libraries.All() {
		t.List = append(t.List, topology.Text{Name: library.Name, Body: library.Text})
	}
	return &t
}

// OfIndexes returns the stored definitions for a set of indexes.
func OfIndexes(set *indexset.Set) *topology.Texts {
	var t topology.Texts
	for _, d := range set.All() {
		t.List = append(t.List, topology.Text{Name: d.Name(), Body: d.Text})
	}
	return &t
}

// UpdateIndexes returns the index definitions in next, and an error for each one that this release cannot parse. It
// reuses the definitions in set that have not changed.
func UpdateIndexes(set *indexset.Set, next *topology.Texts) (_ *indexset.Set, errs []error) {
	for _, c := range next.Since(OfIndexes(set)) {
		if rest, err := set.Without(c.Name); err == nil {
			set = rest
		}
		if c.Delete {
			continue
		}
		more, err := set.WithText([]byte(c.Body))
		if err != nil {
			errs = append(errs, err)
			continue
		}
		set = more
	}
	return set, errs
}

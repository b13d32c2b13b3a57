package backup

import (
	"cmp"
	"fmt"
	"slices"
)

// Choice is the backup that a new server starts from.
type Choice struct {
	Manifest        // zero if the store has no backup
	Doubt    string `json:"doubt,omitempty"` // why the operator may prefer another backup, if there is a reason
}

// Choose returns the backup to restore, which is normally the newest. It returns an error if the operator has to
// decide.
//
// A supervisor may restart a server without its disk before anyone can restore it, and that server then takes empty
// backups. So Choose skips each owner (a cluster or standalone server) whose last backup is empty, unless all are. If a
// skipped owner's BeforeLoss backup has more than half as many keys as the backup found this way, Choose returns the
// BeforeLoss backup instead.
func (c Catalog) Choose(read func(Name) (Manifest, error)) (Choice, error) {
	var empty Manifest // the newest empty backup
	var lost []Content // the skipped owners' backups from before their loss, newest first
	all, strays := c, c.strays
	for {
		file, err := c.Newest()
		if err != nil || file == "" {
			return Choice{
				Manifest: empty,
				Doubt:    cmp.Or(empty.doubt(empty.BeforeLoss), empty.lostSuccessor(strays)),
			}, err
		}
		name, _ := ParseName(file)
		m, err := read(name)
		if err != nil {
			return Choice{}, err
		}
		c = c.without(name.Owner)
		if m.Keys > 0 {
			if newer, ok := all.firstAbove(m.Keys/2, lost); ok {
				if m, err = read(newer); err != nil {
					return Choice{}, err
				}
			}
			doubt := m.doubt(m.BeforeLoss, empty.BeforeLoss, c.lastContent(read))
			return Choice{m, cmp.Or(doubt, m.lostSuccessor(strays))}, nil
		}
		lost = append(lost, m.BeforeLoss)
		if empty.File == "" {
			empty = m
		}
	}
}

// firstAbove returns the first of the given backups that still exists and has more than the given number of keys.
func (c Catalog) firstAbove(keys int64, backups []Content) (Name, bool) {
	for _, b := range backups {
		at := slices.IndexFunc(c.complete, func(n Name) bool { return n.Data() == b.File })
		if at >= 0 && b.Keys > keys {
			return c.complete[at], true
		}
	}
	return Name{}, false
}

// without returns a catalog of the complete backups of all other owners.
func (c Catalog) without(owner string) Catalog {
	return Catalog{complete: slices.DeleteFunc(slices.Clone(c.complete), func(n Name) bool { return n.Owner == owner })}
}

// lastContent returns the newest backup, or zero if it cannot be read. It is only used for comparison.
func (c Catalog) lastContent(read func(Name) (Manifest, error)) Content {
	if len(c.complete) == 0 {
		return Content{}
	}
	m, _ := read(c.Of(c.lastOwner())[0])
	return m.Content
}

// lostSuccessor returns a warning if a newer backup has only its manifest left. An interruption cannot cause that,
// because the manifest is written last and deleted first.
func (c Content) lostSuccessor(strays []string) string {
	for _, file := range slices.Backward(strays) {
		name, ok := ParseName(file)
		if ok && file == name.Manifest() && name.Time.After(c.Time()) {
			return fmt.Sprintf("the backup %s is not the newest, but %s is missing", c.File, name.Data())
		}
	}
	return ""
}

// doubt returns a warning about the first of the other backups that has at least twice as many keys as c, or that is
// newer and has more than half as many. It returns "" if there is none.
func (c Content) doubt(others ...Content) string {
	for _, o := range others {
		if o.Keys > 0 && c.Keys <= o.Keys/2 || o.Keys > c.Keys/2 && o.Time().After(c.Time()) {
			return fmt.Sprintf("the backup %s has %d keys, but %s has %d", c.File, c.Keys, o.File, o.Keys)
		}
	}
	return ""
}

package backup

import (
	"cmp"
	"fmt"
	"slices"
)

// Choice is the backup from which a new server starts.
type Choice struct {
	Manifest        // zero: the store has no backup
	Doubt    string `json:"doubt,omitempty"` // why a person may want another backup; "": there is no reason
}

// Choose returns the newest backup, but skips the owners whose last one is empty: a supervisor starts a server without
// its disk before anybody can restore it. If such an owner once had about as many keys as its predecessor, its backup
// from before the loss wins. Choose returns an error if a person has to choose.
func (c Catalog) Choose(read func(Name) (Manifest, error)) (Choice, error) {
	var empty Manifest // the newest one
	var lost []Content // what the skipped owners had, the newest first
	all, strays := c, c.strays
	for {
		file, err := c.Newest()
		if err != nil || file == "" {
			return Choice{Manifest: empty, Doubt: cmp.Or(empty.doubt(empty.BeforeLoss), empty.lostSuccessor(strays))}, err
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

// firstAbove returns the first of some backups that still exists and has more than a number of keys.
func (c Catalog) firstAbove(keys int64, backups []Content) (Name, bool) {
	for _, b := range backups {
		at := slices.IndexFunc(c.complete, func(n Name) bool { return n.Data() == b.File })
		if at >= 0 && b.Keys > keys {
			return c.complete[at], true
		}
	}
	return Name{}, false
}

// without returns the complete backups of all other owners.
func (c Catalog) without(owner string) Catalog {
	return Catalog{complete: slices.DeleteFunc(slices.Clone(c.complete), func(n Name) bool { return n.Owner == owner })}
}

// lastContent returns the newest backup, or zero if it cannot be read: it only serves for a comparison.
func (c Catalog) lastContent(read func(Name) (Manifest, error)) Content {
	if len(c.complete) == 0 {
		return Content{}
	}
	m, _ := read(c.Of(c.lastOwner())[0])
	return m.Content
}

// lostSuccessor names a newer backup of which only the manifest is left. No interruption causes that, because a
// manifest is written last and deleted first.
func (c Content) lostSuccessor(strays []string) string {
	for _, file := range slices.Backward(strays) {
		name, ok := ParseName(file)
		if ok && file == name.Manifest() && name.Time.After(c.Time()) {
			return fmt.Sprintf("the backup %s is not the newest, but %s is missing", c.File, name.Data())
		}
	}
	return ""
}

// doubt names the first of some other backups that has twice the keys, or is newer and not much smaller.
func (c Content) doubt(others ...Content) string {
	for _, o := range others {
		if o.Keys > 0 && c.Keys <= o.Keys/2 || o.Keys > c.Keys/2 && o.Time().After(c.Time()) {
			return fmt.Sprintf("the backup %s has %d keys, but %s has %d", c.File, c.Keys, o.File, o.Keys)
		}
	}
	return ""
}

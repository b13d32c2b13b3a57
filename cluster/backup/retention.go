package backup

import "time"

const day = 24 * time.Hour

// Retention specifies which backups to keep.
type Retention struct {
	Newest int // keep this many of the newest backups; at least 1
	Days   int // also keep the last backup of this many earlier UTC days, not counting days without one
}

// Expired returns the backups to delete after a new one, whose manifest is last. It considers only backups with the
// same owner (cluster or standalone server), and spares last.BeforeLoss. It returns nothing unless the new backup is
// that owner's newest in the catalog.
func (c Catalog) Expired(last Manifest, keep Retention) (expired []Name) {
	name, _ := ParseName(last.File)
	own, days := c.Of(name.Owner), 0
	if len(own) == 0 || own[0].Data() != last.File {
		return nil
	}
	for i, n := range own {
		endsDay := i > 0 && !n.Time.Truncate(day).Equal(own[i-1].Time.Truncate(day))
		if endsDay {
			days++
		}
		if i >= keep.Newest && !(endsDay && days <= keep.Days) && n.Data() != last.BeforeLoss.File {
			expired = append(expired, n)
		}
	}
	return expired
}

// Leftovers returns the files left by an owner's interrupted backups and deletions. It spares a file that is less than
// a day old and is numbered no lower than the newest backup, because another node may still be verifying it.
func (c Catalog) Leftovers(owner string, now time.Time) (files []string) {
	last := c.lastNumber(owner)
	for _, file := range c.strays {
		n, ok := ParseName(file)
		if ok && n.Owner == owner && (n.Number < last || now.Sub(n.Time) > day) {
			files = append(files, file)
		}
	}
	return files
}

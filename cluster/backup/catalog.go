package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Catalog is the listing of a store.
type Catalog struct {
	complete []Name   // sorted by number, highest first
	strays   []string // RDB files and manifests that are not part of a complete backup
}

// NewCatalog returns the catalog of a store that contains the given files.
func NewCatalog(files []string) (c Catalog) {
	files = slices.Compact(slices.Sorted(slices.Values(files)))
	has := func(file string) bool {
		_, found := slices.BinarySearch(files, file)
		return found
	}
	for _, file := range files {
		name, ok := ParseName(file)
		complete := ok && has(name.Data()) && has(name.Manifest())
		switch {
		case complete && file == name.Data():
			c.complete = append(c.complete, name)
		case !complete && (ok || strings.HasSuffix(file, DataSuffix)):
			c.strays = append(c.strays, file)
		}
	}
	slices.SortStableFunc(c.complete, func(a, b Name) int {
		return cmp.Or(cmp.Compare(b.Number, a.Number), b.Time.Compare(a.Time))
	})
	return c
}

// Of returns the backups of an owner (the cluster or standalone server that took them), newest first.
func (c Catalog) Of(owner string) []Name {
	return slices.DeleteFunc(slices.Clone(c.complete), func(n Name) bool { return n.Owner != owner })
}

// Next returns the name for an owner's next backup.
func (c Catalog) Next(owner string, now time.Time, random uint32) Name {
	return Name{now.UTC().Truncate(time.Millisecond), owner, c.lastNumber(owner) + 1, random}
}

func (c Catalog) lastNumber(owner string) int64 {
	own := c.Of(owner)
	if len(own) == 0 {
		return 0
	}
	return own[0].Number
}

// Rival returns a backup that another owner took after this owner's oldest backup, or "". An owner that stopped before
// then is a predecessor, not a rival.
func (c Catalog) Rival(owner string) (file string) {
	own := c.Of(owner)
	for _, n := range c.complete {
		if len(own) > 0 && n.Owner != owner && n.Time.After(own[len(own)-1].Time) {
			return n.Data()
		}
	}
	return ""
}

// Newest returns the most recent owner's latest RDB file, or "" if the store has none. It returns an error if the
// choice is ambiguous and must be left to the operator.
func (c Catalog) Newest() (file string, err error) {
	const choose = "add the name of the right RDB file to the setting"
	switch {
	case len(c.complete) == 0 && len(c.strays) == 0:
		return "", nil
	case len(c.complete) == 0:
		return "", fmt.Errorf(
			"no backup has both its RDB file and its manifest, but there is %.200s: %s, or move it away",
			c.strays[0], choose)
	}
	owner := c.lastOwner()
	file, rival := c.Of(owner)[0].Data(), c.Rival(owner)
	if rival != "" {
		return "", fmt.Errorf("%s and %s are from two clusters or servers that ran at the same time: %s",
			file, rival, choose)
	}
	return file, nil
}

func (c Catalog) lastOwner() string {
	return slices.MaxFunc(c.complete, func(a, b Name) int { return a.Time.Compare(b.Time) }).Owner
}

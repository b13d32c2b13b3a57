package topology

import (
	"fmt"
	"slices"
	"strings"

	"duva/cluster/level"
	"duva/raft"
)

const (
	// MaxUsers is the largest number of users.
	MaxUsers = 10_000
	// MaxUserBytes is the largest size of a user: its name and its rules together.
	MaxUserBytes = 64 << 10
	// maxTextsBytes is the largest size of all users together, and of all libraries together. So any change fits into a question to
	// another node.
	maxTextsBytes = 2 << 20

	// MaxRecordBytes is the largest size of Texts.Record. It fits into a question together with all users.
	MaxRecordBytes = 960 << 10
	// RecordName is the name under which a UsersEntry sets Texts.Record. A user's name cannot contain a space.
	RecordName = "configured users"

	// UsersLevel is the lowest level on which a cluster has users. The releases before would lose them.
	UsersLevel = level.Users
	// LibrariesLevel is the same for libraries of functions.
	LibrariesLevel = level.Libraries
	// DoorLevel is the same for the protection of the cluster port.
	DoorLevel = level.Door
	// indexesLevel is the same for search indexes.
	indexesLevel = level.Indexes
	// settingsLevel is the same for shared settings.
	settingsLevel = level.Settings
)

// Texts are texts with names that all nodes have: the rules of the users, or the libraries of functions. A copy is a snapshot: entries
// replace the list and never change it.
type Texts struct {
	Version raft.Index // of the last entry that changed them; 0: none has
	List    []Text     // by name

	// Record describes the users in the members' configurations (see package useredits). Only Topology.Users has one,
	// from level.ConfiguredUsers on.
	Record string
}

// Text is a text with a name. This package does not know its syntax.
type Text struct{ Name, Body string }

// TextChange sets a text, or deletes it.
type TextChange struct {
	Text
	Delete bool
}

// limits are the limits of the texts that entries of one kind change.
type limits struct {
	one, all, body string // words for refusals
	level          int    // the lowest level that has them
	count, bytes   int    // the largest number of texts, and the largest size of one
}

var (
	userLimits    = limits{"user", "users", "rules", UsersLevel, MaxUsers, MaxUserBytes}
	libraryLimits = limits{"library", "libraries", "text", LibrariesLevel, MaxUsers, maxTextsBytes}
	doorLimits    = limits{"demand", "demands", "text", DoorLevel, 16, 1 << 10}
	indexLimits   = limits{"search index", "indexes", "definition", indexesLevel, MaxUsers, maxTextsBytes}
	settingLimits = limits{"setting", "settings", "value", settingsLevel, MaxUsers, MaxUserBytes}
)

// of returns the texts that an entry of a kind changes, or nil.
func (t *Topology) of(kind Kind) (*Texts, *limits) {
	switch kind {
	case UsersEntry:
		return &t.Users, &userLimits
	case LibrariesEntry:
		return &t.Libraries, &libraryLimits
	case DoorEntry:
		return &t.Door, &doorLimits
	case IndexesEntry:
		return &t.Indexes, &indexLimits
	case SettingsEntry:
		return &t.Settings, &settingLimits
	}
	return nil, nil
}

// with returns the list after the changes, or the reason why they are impossible.
func (u *Texts) with(changes []TextChange, l *limits) (next []Text, refusal string) {
	changes = slices.Clone(changes)
	slices.SortFunc(changes, func(a, b TextChange) int { return strings.Compare(a.Name, b.Name) })
	rest := u.List
	next = make([]Text, 0, len(rest)+len(changes))
	for i, c := range changes {
		if i > 0 && changes[i-1].Name == c.Name {
			return nil, fmt.Sprintf("%s %q is changed twice", l.one, c.Name)
		}
		at, found := findText(rest, c.Name)
		next, rest = append(next, rest[:at]...), rest[at:]
		if found {
			rest = rest[1:]
		}
		if !c.Delete {
			next = append(next, c.Text)
		}
	}
	next = append(next, rest...)
	return next, l.check(next)
}

// Since returns the changes that turn older texts into u, by name.
func (u *Texts) Since(older *Texts) (changes []TextChange) {
	old, next := older.List, u.List
	for len(old)+len(next) > 0 {
		switch {
		case len(next) == 0 || len(old) > 0 && old[0].Name < next[0].Name:
			changes, old = append(changes, TextChange{Text{Name: old[0].Name}, true}), old[1:]
		case len(old) == 0 || next[0].Name < old[0].Name:
			changes, next = append(changes, TextChange{next[0], false}), next[1:]
		default:
			if old[0] != next[0] {
				changes = append(changes, TextChange{next[0], false})
			}
			old, next = old[1:], next[1:]
		}
	}
	return changes
}

// Has reports whether there is a text with the name.
func (u *Texts) Has(name string) bool {
	_, found := findText(u.List, name)
	return found
}

func findText(all []Text, name string) (at int, found bool) {
	return slices.BinarySearchFunc(all, name, func(u Text, name string) int { return strings.Compare(u.Name, name) })
}

// check returns the reason why a list is impossible, or "".
func (l *limits) check(all []Text) string {
	if len(all) > l.count {
		return fmt.Sprintf("there would be %d %s; the limit is %d", len(all), l.all, l.count)
	}
	sum := 0
	for i := range all {
		u := &all[i]
		size := len(u.Name) + len(u.Body)
		switch {
		case u.Name == "":
			return "a " + l.one + " needs a name"
		case i > 0 && all[i-1].Name >= u.Name:
			return "the " + l.all + " are not in the order of their names"
		case size > l.bytes:
			return fmt.Sprintf("the name and the %s of a %s have %d bytes; the limit is %d", l.body, l.one, size, l.bytes)
		}
		sum += size
	}
	if sum > maxTextsBytes {
		return fmt.Sprintf("all %s together would have %d bytes; the limit is %d", l.all, sum, maxTextsBytes)
	}
	return ""
}

// CheckTexts returns the reason why no topology can have the texts that a UsersEntry or a LibrariesEntry sets, or "". Such an
// entry must not be proposed, because ParseEntry may reject it.
func (e *Entry) CheckTexts() (refusal string) {
	none, l := new(Topology).of(e.Kind)
	changes, record := e.splitRecord("")
	if len(record) > MaxRecordBytes {
		return fmt.Sprintf("the record of the configured users would have %d bytes; the limit is %d", len(record),
			MaxRecordBytes)
	}
	_, refusal = none.with(changes, l)
	return refusal
}

// splitRecord returns an entry's changes to a list, and the record that replaces the present one.
func (e *Entry) splitRecord(present string) (changes []TextChange, record string) {
	at := slices.IndexFunc(e.Texts, func(c TextChange) bool { return c.Name == RecordName })
	if e.Kind != UsersEntry || at < 0 {
		return e.Texts, present
	}
	return slices.Delete(slices.Clone(e.Texts), at, at+1), e.Texts[at].Body
}

// changeTexts carries out a UsersEntry or a LibrariesEntry.
func (t *Topology) changeTexts(e *Entry) (refusal string) {
	texts, l := t.of(e.Kind)
	if t.Level < l.level {
		return fmt.Sprintf("%s need level %d, and the cluster has level %d: upgrade all nodes, then send CLUSTER LEVEL %d", l.all, l.level, t.Level, l.level)
	}
	if e.Base != texts.Version {
		return fmt.Sprintf("the %s have changed from version %d to %d", l.all, e.Base, texts.Version)
	}
	changes, record := e.Texts, texts.Record
	if t.Level >= level.ConfiguredUsers {
		changes, record = e.splitRecord(record)
	}
	next, refusal := texts.with(changes, l)
	if refusal == "" {
		texts.List, texts.Record = next, record
	}
	return refusal
}

package backup

import (
	"maps"
	"slices"
	"strconv"
)

// Setup is the state of a server or cluster that no RDB file has. Only manifests carry it, so no download reveals it.
type Setup struct {
	Users    []Item `json:"users,omitempty"`    // their rules have the hashes of the passwords
	Settings []Item `json:"settings,omitempty"` // the shared ones; a name may repeat with the Start of each node

	// The cluster kept its users itself, so those in the settings had no effect, and their Start is not known. Only
	// --recover sets this. The user default followed requirepass, unless StoredDefault is set, too.
	StoredUsers   bool `json:"stored_users,omitempty"`
	StoredDefault bool `json:"stored_default,omitempty"`

	Split       bool `json:"split,omitempty"`        // a replicated cluster has become sharded
	Factor      int  `json:"factor,omitempty"`       // the replication factor; 0: the keys were not sharded
	StartFactor int  `json:"start_factor,omitempty"` // the setting replication-factor

	SpreadKeys string `json:"spread_keys,omitempty"` // the list by which the keys were divided
}

// Item is a user or a setting. A user who does not exist has an empty text.
type Item struct {
	Name  Text `json:"name"`
	Start Text `json:"start"` // by the settings with which the server has started
	Value Text `json:"value"` // at the time of the backup
}

// Items returns an Item for each name in either map, in the order of the names.
func Items(start, now map[string]string) (all []Item) {
	names := slices.Concat(slices.Sorted(maps.Keys(start)), slices.Sorted(maps.Keys(now)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		all = append(all, Item{Text(name), Text(start[name]), Text(now[name])})
	}
	return all
}

// Lacking returns the items that a new server with these start values has to set. If it starts with another value than
// its predecessor, somebody has edited the settings, and these win. So a backup never undoes a new password.
// Settings without any user but default count as lost with the disk, and not as edited.
func Lacking(items []Item, start map[string]string) []Item {
	return slices.DeleteFunc(slices.Clone(items), func(item Item) bool {
		own, has := start[string(item.Name)]
		return Text(own) == item.Value || (has || len(start) > 1) && Text(own) != item.Start
	})
}

// Text is stored with the escapes of Go, because JSON would replace bytes that are not UTF-8.
type Text string

// MarshalText implements encoding.TextMarshaler.
func (t Text) MarshalText() ([]byte, error) {
	quoted := strconv.AppendQuote(nil, string(t))
	return quoted[1 : len(quoted)-1], nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *Text) UnmarshalText(escaped []byte) error {
	text, err := strconv.Unquote(`"` + string(escaped) + `"`)
	*t = Text(text)
	return err
}

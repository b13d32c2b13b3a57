package backup

import (
	"maps"
	"slices"
	"strconv"
)

// Setup is the state of a server or cluster that is not in an RDB file. It is stored only in manifests, so downloading
// an RDB file never reveals it.
type Setup struct {
	Users []Item `json:"users,omitempty"` // their rules include password hashes
	// Settings holds the shared settings. --recover may list a setting several times, with each node's Start.
	Settings []Item `json:"settings,omitempty"`

	// StoredUsers means that the cluster stored its own users, so the configured users had no effect and their Start is
	// unknown. Only --recover sets it. The default user followed requirepass, unless StoredDefault is also set.
	StoredUsers   bool `json:"stored_users,omitempty"`
	StoredDefault bool `json:"stored_default,omitempty"`

	Split       bool `json:"split,omitempty"`        // a replicated cluster was split into shards
	Factor      int  `json:"factor,omitempty"`       // the replication factor; 0 if the keys were not sharded
	StartFactor int  `json:"start_factor,omitempty"` // the replication-factor setting

	SpreadKeys string `json:"spread_keys,omitempty"` // the spread-keys list used to distribute the keys
}

// Item is a user or a setting. An empty value means that the user does not exist.
type Item struct {
	Name  Text `json:"name"`
	Start Text `json:"start"` // the value in the configuration that the server started with
	Value Text `json:"value"` // the value at the time of the backup
}

// Items returns an Item for each name in either map, sorted by name.
func Items(start, now map[string]string) (all []Item) {
	names := slices.Concat(slices.Sorted(maps.Keys(start)), slices.Sorted(maps.Keys(now)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		all = append(all, Item{Text(name), Text(start[name]), Text(now[name])})
	}
	return all
}

// ItemsToRestore returns the items that a new server with the given startup values must restore.
//
// If an item's startup value differs from its Start, someone has edited the configuration. The edit wins, so that a
// backup doesn't revert a new password. However, if the configuration has no user except default, the other users are
// assumed to have been lost with the disk, and are restored.
func ItemsToRestore(items []Item, start map[string]string) []Item {
	return slices.DeleteFunc(slices.Clone(items), func(item Item) bool {
		own, has := start[string(item.Name)]
		return Text(own) == item.Value || (has || len(start) > 1) && Text(own) != item.Start
	})
}

// Text is a string that is stored with Go escapes, because JSON would replace bytes that are not valid UTF-8.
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

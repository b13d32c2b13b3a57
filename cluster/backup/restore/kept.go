package restore

import (
	"fmt"
	"slices"

	"duva/cluster/backup"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// keptItems is a file with the users or settings that a standalone server got from a backup, and that its configuration
// is missing. The server cannot add them to its configuration, which may come from flags or be read-only, so it
// reapplies them on every startup. Commands such as ACL SAVE and CONFIG REWRITE delete the file.
type keptItems struct {
	disk vfs.Disk
	name string
	own  map[string]string // the values in the server's own configuration
}

func (r *Restorer) keptUsers() keptItems {
	return keptItems{vfs.OS(r.Config.Dir), r.Config.DBFilename + datadir.UsersSuffix, rulesOf(r.Users)}
}

func (r *Restorer) keptSettings() keptItems {
	return keptItems{vfs.OS(r.Config.Dir), r.Config.DBFilename + datadir.SettingsSuffix, r.Config.Shared()}
}

// keep replaces the file's contents with the items that the server's configuration is missing.
func (k keptItems) keep(items []backup.Item) error {
	items = backup.ItemsToRestore(items, k.own)
	if len(items) == 0 {
		return vfs.Erase(k.disk, k.name)
	}
	for i := range items {
		items[i].Start = backup.Text(k.own[string(items[i].Name)])
	}
	return writeJSON(k.disk, k.name, items)
}

// load returns the items in the file, after deleting any that have since been edited in the server's configuration.
func (k keptItems) load() (items []backup.Item, err error) {
	items, err = readJSON[[]backup.Item](k.disk, k.name)
	if err != nil {
		return nil, fmt.Errorf("%w; delete the file to start with only the server's own configuration", err)
	}
	edited := func(item backup.Item) bool { return string(item.Start) != k.own[string(item.Name)] }
	if !slices.ContainsFunc(items, edited) {
		return items, nil
	}
	items = slices.DeleteFunc(items, edited)
	return items, k.keep(items)
}

package restore

import (
	"fmt"
	"slices"

	"duva/cluster/internal/storage/backup"
	"duva/cluster/internal/storage/datadir"
	"duva/persist/vfs"
)

// keptItems is a file with the users or the settings that a standalone server has only from a backup. The server sets
// them at each start, because its own settings may be flags or read-only. The commands that store the present users or
// settings delete the file.
type keptItems struct {
	disk vfs.Disk
	name string
	own  map[string]string // the values with which the server has started
}

func (r *Restorer) keptUsers() keptItems {
	return keptItems{vfs.OS(r.Config.Dir), r.Config.DBFilename + datadir.UsersSuffix, rulesOf(r.Users)}
}

func (r *Restorer) keptSettings() keptItems {
	return keptItems{vfs.OS(r.Config.Dir), r.Config.DBFilename + datadir.SettingsSuffix, r.Config.Shared()}
}

// keep replaces the file by those items that the server lacks.
func (k keptItems) keep(items []backup.Item) error {
	items = backup.Lacking(items, k.own)
	if len(items) == 0 {
		return vfs.Erase(k.disk, k.name)
	}
	for i := range items {
		items[i].Start = backup.Text(k.own[string(items[i].Name)])
	}
	return writeNote(k.disk, k.name, items)
}

// load returns the items of the file. It deletes those that somebody has edited in the server's own settings since.
func (k keptItems) load() (items []backup.Item, err error) {
	items, err = readNote[[]backup.Item](k.disk, k.name)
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

package cluster

import (
	"errors"
	"io"

	"duva/cluster/acl"
	"duva/cluster/internal/storage/recovery"
	"duva/cluster/node"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// Recover carries out --recover. users are those of the settings. complete is false if the file lacks slots, or if
// there are damaged files. After an error there is no new file.
func Recover(cfg *config.Config, users *acl.Users, report, progress io.Writer) (complete bool, err error) {
	return recovery.Run(recovery.Job{Config: cfg, Users: users, Member: readMember, CheckLevel: CheckLevel,
		Report: report, Progress: progress})
}

// readMember reads the files that a member has beside its log.
func readMember(disk vfs.Disk, id persist.Identity) (m recovery.Member, err error) {
	m.Shape = node.Shape{Shards: id.Shards, Databases: readDatabases(disk, id.Repl).number}
	if id.Shards == replicatedShards {
		m.Shards, m.Replicated = 1, true
	}
	read := func(name string, kind topology.Kind) topology.Texts {
		texts, fault := readTexts(disk, id.Repl, name, kind)
		if fault != nil {
			err = errors.Join(err, fault)
			return topology.Texts{}
		}
		return texts
	}
	m.Texts = topology.Topology{
		Users:     read(usersFile, topology.UsersEntry),
		Libraries: read(librariesFile, topology.LibrariesEntry),
		Indexes:   read(indexesFile, topology.IndexesEntry),
		Settings:  read(settingsFile, topology.SettingsEntry),
	}
	for _, text := range read(doorFile, topology.DoorEntry).List {
		m.Restoring = m.Restoring || text.Name == restoreText && parseRestoreMark(text.Body).Running()
	}
	return m, err
}

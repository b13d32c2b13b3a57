package cluster

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"duva/actor"
	"duva/cluster/acl"
	"duva/cluster/level"
	"duva/cluster/member/shareddefs"
	"duva/cluster/member/useredits"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// Until the meta group stores the record of the configured users, each node keeps its own in datadir.UserEdits, after
// the cluster's ID. Release 1.1.0 ignores that file, so a rollback is still possible.

// maxUserEditsBytes limits the size of datadir.UserEdits and datadir.HadUsers.
const maxUserEditsBytes = 16 << 20

// userEditsFile tracks the state of datadir.UserEdits.
type userEditsFile struct {
	record  useredits.Record // what the file should contain; if empty, it should not exist
	written useredits.Record
	writing bool
	retryAt time.Duration // the earliest time to retry after an error
	writer  *actor.Ref[userEditsContent]
}

// readUserEdits returns the record in datadir.UserEdits, or none if the file is unreadable or another cluster's.
func readUserEdits(disk vfs.Disk, repl [20]byte) useredits.Record {
	content, _ := vfs.ReadFile(disk, datadir.UserEdits, maxUserEditsBytes)
	if record, own := bytes.CutPrefix(content, repl[:]); own {
		return useredits.Record(record)
	}
	return ""
}

// keep writes the file if it is out of date.
func (f *userEditsFile) keep(m *Member) {
	if m.cfg.InMemory() || f.record == f.written || f.writing || m.sys.Elapsed() < f.retryAt {
		return
	}
	if f.writer == nil { // spawned lazily, because a node without users never writes the file
		f.writer = new(actor.Spawn[userEditsContent](m.sys, "user edits", 1, userEditsWriter{m}))
	}
	f.writing = f.writer.Tell(userEditsContent{m.self.Load().Repl, f.record})
}

// userEditsWriter writes datadir.UserEdits, so that the member actor never blocks on the disk.
//
// Mailbox: one message, since the member actor starts no new write until the previous one has finished.
type userEditsWriter struct{ m *Member }

type userEditsContent struct {
	repl   [20]byte
	record useredits.Record
}

// Receive implements actor.Receiver.
func (w userEditsWriter) Receive(c userEditsContent) {
	var err error
	if disk := w.m.ports.Disk; c.record == "" {
		err = vfs.Erase(disk, datadir.UserEdits)
	} else {
		err = vfs.WriteFile(vfs.Private(disk), datadir.UserEdits, append(c.repl[:], c.record...))
	}
	w.m.certainly(answered{func(a *memberActor) {
		f := &a.userEdits.file
		f.writing = false
		if err != nil {
			a.log.Error("cannot update the file "+datadir.UserEdits+"; will retry", "error", err)
			f.retryAt = a.now() + time.Second
			return
		}
		f.written = c.record
		f.keep(a.m)
		a.holdBack()
	}})
}

// NoteUserChanges makes --check report the users whose configuration a restart will not apply, or may not. users are
// those in the configuration, and may be nil. list returns the running server's reply to ACL LIST, or "". It is safe to
// call while the server is running.
func NoteUserChanges(cfg *config.Config, users *acl.Users, disk vfs.Disk, list func() string) {
	switch {
	case users == nil:
	case cfg.InMemory():
		noteRunningUsers(cfg, configuredUsers(cfg, users), list)
	default:
		noteStoredUsers(cfg, configuredUsers(cfg, users), disk)
	}
}

// noteRunningUsers compares an in-memory node's configuration with the running server. It cannot read the record, so
// it also names the users that a restart will change.
func noteRunningUsers(cfg *config.Config, c useredits.Config, list func() string) {
	if c.Source == useredits.NoSource {
		return
	}
	cfg.NoteChange("with storage memory, a restart applies an edit of aclfile or the user lines to the whole cluster, "+
		"unless a node has already started with that edit below feature level %d. Until you raise the level, use ACL "+
		"LOAD or ACL SETUSER", level.ConfiguredUsers)
	reply := list()
	present, err := c.Users.Fresh().Load("", reply)
	if reply == "" || err != nil {
		cfg.Notes = append(cfg.Notes, "the configured users were not compared with the cluster's, because the server "+
			"did not answer ACL LIST. Its log names those that differ at each startup")
		return
	}
	f := useredits.Facts{Users: present, OwnsDefault: true}
	if names := slices.Concat(f.Differing(c), f.Unlisted(c)); len(names) > 0 {
		cfg.Notes = append(cfg.Notes, "these users differ between the configuration and the running server, and a "+
			"restart may keep the cluster's version: "+quoted(names)+". "+keptUsersRemedy)
	}
}

// noteStoredUsers compares a configuration with the users that a node with a disk would have after a restart.
func noteStoredUsers(cfg *config.Config, c useredits.Config, disk vfs.Disk) {
	id, err := persist.Owner(disk)
	if err != nil || id.Shards == 0 {
		return
	}
	stored, err := readTexts(disk, id.Repl, shareddefs.Users)
	if err != nil || stored.Version == 0 {
		return
	}
	bare, err := acl.RequirePassword(c.Users.Fresh(), cfg.RequirePass)
	if err != nil {
		return
	}
	f := useredits.Facts{Cluster: id.Repl, Self: idText(id.Node), OwnsDefault: stored.Has(acl.Default),
		Users: withChanges(bare, stored.Since(new(topology.Texts)))}
	record := f.Merge(useredits.Record(stored.Record), readUserEdits(disk, id.Repl))
	f.Users = withChanges(f.Users, f.Start(record, c).Changes)
	names := f.Differing(c)
	had, _ := vfs.ReadFile(disk, datadir.HadUsers, maxUserEditsBytes)
	for name := range strings.SplitSeq(string(had), "\n") {
		if c.Users.Get(name) == nil && f.Users.Get(name) != nil {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return
	}
	slices.Sort(names)
	kept := "differ from the configuration, and keep the cluster's version: " + quoted(names) + ". " + keptUsersRemedy
	if record == "" {
		cfg.NoteChange("a restart applies the edits of aclfile and the user lines to the whole cluster, but only "+
			"those made after the upgrade. These users already %s", kept)
	} else {
		cfg.Notes = append(cfg.Notes, "after a restart, these users still "+kept)
	}
}

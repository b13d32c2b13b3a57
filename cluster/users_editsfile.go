package cluster

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"duva/actor"
	"duva/cluster/acl"
	"duva/cluster/internal/level"
	"duva/cluster/internal/memberstate/shareddefs"
	"duva/cluster/internal/memberstate/useredits"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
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

// NoteUserChanges makes --check report the users whose configuration the first startup after an upgrade from 1.1.0
// will not apply, although it applies all later edits. users are those in the configuration, and may be nil. It is safe
// to call while the server is running.
func NoteUserChanges(cfg *config.Config, users *acl.Users, disk vfs.Disk) {
	if users == nil {
		return
	}
	c := configuredUsers(cfg, users)
	if cfg.InMemory() {
		if c.Source != useredits.NoSource {
			cfg.NoteChange("a restart applies the edits of aclfile or the user lines to the whole cluster, once it is "+
				"at feature level %d. Until then, use ACL LOAD or ACL SETUSER, and clear the finding users-ignored "+
				"before you upgrade", level.ConfiguredUsers)
		}
		return
	}
	id, err := persist.Owner(disk)
	if err != nil || id.Shards == 0 {
		return
	}
	stored, err := readTexts(disk, id.Repl, shareddefs.Users)
	if err != nil || stored.Version == 0 || stored.Record != "" || readUserEdits(disk, id.Repl) != "" {
		return
	}
	bare, err := acl.RequirePassword(users.Fresh(), cfg.RequirePass)
	if err != nil {
		return
	}
	present := withChanges(bare, stored.Since(new(topology.Texts)))
	names := useredits.Facts{Users: present, OwnsDefault: stored.Has(acl.Default)}.Differing(c)
	had, _ := vfs.ReadFile(disk, datadir.HadUsers, maxUserEditsBytes)
	for name := range strings.SplitSeq(string(had), "\n") {
		if users.Get(name) == nil && stored.Has(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	if len(names) > 0 {
		cfg.NoteChange("a restart applies the edits of aclfile, the user lines and requirepass to the whole cluster, "+
			"but only those made after the upgrade. These users already differ from the configuration, and keep the "+
			"cluster's version: %s. Apply the configuration with ACL LOAD, ACL SETUSER or ACL DELUSER, or edit it "+
			"to match ACL LIST", quoted(names))
	}
}

package importio

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"duva/cluster/importer"
)

// The connections that write imported data (the lanes) have all permissions. The user who starts an import or restore
// must be allowed to run RESTORE on all keys, which covers any change to a key. This file checks the permissions for
// everything else: functions, indexes and pub/sub messages.

// ErrRights reports a missing permission. It ends an import or restore before anything has changed.
var ErrRights = errors.New("NOPERM the user lacks a right")

// checkRights returns an error if the user may not create the libraries and indexes in a dump. indexed says whether the
// source has indexes in addition to those in the dump.
func (m *importing) checkRights(dump *io.SectionReader, indexed bool) error {
	ofLibraries, ofIndexes := m.checkPermission("FUNCTION LOAD"), m.checkPermission("FT.CREATE")
	// Replacing an index drops it first. A retry needs no such permission, because it replaces only what the first
	// attempt created.
	if m.source.Replace && !m.wroteKeys {
		ofIndexes = cmp.Or(ofIndexes, m.checkPermission("FT.DROPINDEX"))
	}
	if ofIndexes == nil && ofLibraries == nil || ofIndexes != nil && indexed {
		return ofIndexes
	}
	// Scan the whole dump, because definitions may come after the keys.
	for d := smallCommandsOf(dump).For(m.target); ; {
		switch _, args, err := d.Next(); {
		case err == io.EOF:
			return nil
		case errors.Is(err, importer.ErrBinaryJSON):
		case err != nil:
			return err
		case string(args[0]) == "FUNCTION" && ofLibraries != nil:
			return ofLibraries
		case string(args[0]) == "FT.CREATE" && ofIndexes != nil:
			return ofIndexes
		}
	}
}

// checkPermission returns an error unless the user may run command, which takes no keys.
func (m *importing) checkPermission(command string) error {
	if m.rights(bytes.Fields([]byte(command + " name"))) {
		return nil
	}
	return fmt.Errorf("%w: the data has definitions that need %s", ErrRights, command)
}

// forbids reports whether a job from the stream must be dropped because the user lacks permission. Dropping a library
// or index definition makes FINISH fail unless it has FORCE, but dropping a message does not. The caller must hold
// m.mu.
func (m *importing) forbids(job importer.Job) bool {
	if m.rights(job.Args) {
		return false
	}
	cmd := m.srv.Node.Commands().Find(job.Args)
	defines := cmd.Group == "scripting" || cmd.Group == "search"
	if defines {
		m.plan.Leave(cmd.Name + " (NOPERM)")
	}
	return defines || cmd.Group == "pubsub"
}

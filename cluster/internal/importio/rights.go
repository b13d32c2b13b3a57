package importio

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"duva/cluster/importer"
)

// The lanes have all rights. The user who begins an import or a restore may run RESTORE for all keys, which covers any
// change of a key. This file checks the rest: functions, indexes and messages.

// ErrRights ends an import or a restore before it changes anything.
var ErrRights = errors.New("NOPERM the user lacks a right")

// checkRights returns an error if the user may not create the libraries and indexes of a dump. indexed reports whether
// the source has indexes beside those in the dump.
func (m *importing) checkRights(dump *io.SectionReader, indexed bool) error {
	ofLibraries, ofIndexes := m.needs("FUNCTION LOAD"), m.needs("FT.CREATE")
	if m.source.Replace && !m.changes { // a further attempt replaces only what the first one has created
		ofIndexes = cmp.Or(ofIndexes, m.needs("FT.DROPINDEX"))
	}
	if ofIndexes == nil && ofLibraries == nil || ofIndexes != nil && indexed {
		return ofIndexes
	}
	// They may follow the keys.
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

// needs returns an error unless the user may run a command without keys.
func (m *importing) needs(command string) error {
	if m.rights(bytes.Fields([]byte(command + " name"))) {
		return nil
	}
	return fmt.Errorf("%w: the data has definitions that need %s", ErrRights, command)
}

// forbids reports whether a job of the stream exceeds the user's rights. A lost definition keeps FINISH from
// succeeding, and a lost message does not. The caller holds m.mu.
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

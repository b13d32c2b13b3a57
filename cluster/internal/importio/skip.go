package importio

import (
	"strings"

	"duva/cluster/internal/indexset"
	"duva/resp"
)

// Existing says what a restore does if a key, a library or an index exists already.
type Existing uint8

// The choices.
const (
	Refuse  Existing = iota // nothing changes
	Replace                 // the dump wins
	Skip                    // the server wins, even if a client creates the key during the restore
)

// skipping is the state of a restore with Skip. It creates each key at once, and only if it is missing. So it can
// be repeated, and it deletes nothing after a failure.
type skipping struct {
	created int64 // keys, in all attempts; importing.mu guards it

	names liveNames // before the first attempt; only the goroutine of load uses this
}

// settles counts the reply to a command, and reports whether the command has done all that it should.
func (s *skipping) settles(command []byte, fault string) bool {
	if fault != "" {
		return strings.HasPrefix(fault, "BUSYKEY ") || fault == string(indexset.ErrExists) || libraryExists.MatchString(fault)
	}
	var room [5][]byte
	args, _, _ := resp.CutCommand(room[:0], command)
	if string(args[0]) == "RESTORE" {
		s.created++
	}
	return true
}

// restored returns the counts of a restore that has succeeded.
func (m *importing) restored() Restored {
	m.mu.Lock()
	defer m.mu.Unlock()
	done := Restored{Keys: m.keys - m.skipped, Skipped: m.skipped}
	if m.skips != nil {
		done.Existing = max(0, done.Keys-m.skips.created) // a key that expires may be created in each attempt
		done.Keys -= done.Existing
	}
	return done
}

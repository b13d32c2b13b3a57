package importio

import (
	"strings"

	"duva/cluster/node/indexset"
	"duva/resp"
)

// Existing selects what a restore does if a key, library or index already exists.
type Existing uint8

// The values of Existing.
const (
	Refuse  Existing = iota // fail without changing anything; libraries, however, are not checked in advance
	Replace                 // overwrite it
	Skip                    // keep it, even if a client creates the key during the restore
)

// skipping is the state of a restore with Skip. Such a restore creates each key atomically, and only if it does not
// exist. It is therefore safe to repeat, and deletes nothing after a failure.
type skipping struct {
	created int64 // keys created across all attempts; guarded by importing.mu

	names liveNames // names in use before the first attempt; used only by load's goroutine
}

// handleReply counts a created key, and reports whether the command needs no retry, because it succeeded or its target
// already exists.
func (s *skipping) handleReply(command []byte, errText string) bool {
	if errText != "" {
		return strings.HasPrefix(errText, "BUSYKEY ") || errText == string(indexset.ErrExists) ||
			libraryExists.MatchString(errText)
	}
	var room [5][]byte
	args, _, _ := resp.CutCommand(room[:0], command)
	if string(args[0]) == "RESTORE" {
		s.created++
	}
	return true
}

// restored returns the counts for a successful restore.
func (m *importing) restored() Restored {
	m.mu.Lock()
	defer m.mu.Unlock()
	done := Restored{Keys: m.keys - m.skipped, Skipped: m.skipped, Unsupported: m.plan.Losses.Skipped()}
	if m.skips != nil {
		// The difference can be negative, because a key that expires between attempts is created more than once.
		done.Existing = max(0, done.Keys-m.skips.created)
		done.Keys -= done.Existing
	}
	return done
}

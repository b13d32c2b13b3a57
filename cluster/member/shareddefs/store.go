package shareddefs

import (
	"fmt"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// Store holds this node's copy of the cluster's shared definitions. The zero value is empty.
type Store struct {
	latest [Kinds]topology.Texts
	files  [Kinds]file
}

// file is the state of one kind's file.
type file struct {
	version raft.Index // the version that the file contains
	writing bool
	retryAt time.Duration // the earliest time to retry after an error
}

// writePause is the delay after a failed write.
const writePause = time.Second

// Of returns the latest definitions of a kind. The caller must not modify them.
func (s *Store) Of(k Kind) *topology.Texts { return &s.latest[k] }

// Learn replaces the definitions of a kind if next is newer (rule 4 in doc.go). It returns the previous definitions.
func (s *Store) Learn(k Kind, next topology.Texts) (before topology.Texts, newer bool) {
	before = s.latest[k]
	if next.Version <= before.Version {
		return before, false
	}
	s.latest[k] = next
	return before, true
}

// WriteDue reports whether a kind's file should be written now.
func (s *Store) WriteDue(k Kind, now time.Duration) bool {
	f := &s.files[k]
	return s.latest[k].Version > f.version && !f.writing && now >= f.retryAt
}

// WriteBegun records that a file is being written. Written or WriteFailed must follow.
func (s *Store) WriteBegun(k Kind) { s.files[k].writing = true }

// Written records that a kind's file now contains the given version.
func (s *Store) Written(k Kind, version raft.Index) { s.files[k] = file{version: version} }

// WriteFailed records that a file could not be written.
func (s *Store) WriteFailed(k Kind, now time.Duration) {
	s.files[k].writing = false
	s.files[k].retryAt = now + writePause
}

// Writing reports whether a kind's file is being written.
func (s *Store) Writing(k Kind) bool { return s.files[k].writing }

// AtRest reports whether no file is being written.
func (s *Store) AtRest() bool {
	return !slices.ContainsFunc(s.files[:], func(f file) bool { return f.writing })
}

// Durable reports whether a restart would begin with at least this version.
func (s *Store) Durable(k Kind, version raft.Index) bool { return s.files[k].version >= version }

// Check returns an error if this node doesn't have the given version yet. The error is meant for the client whose
// change produced that version.
func (s *Store) Check(k Kind, version raft.Index) error {
	if s.latest[k].Version >= version {
		return nil
	}
	return fmt.Errorf("UNKNOWN the cluster has changed the %s, but this node does not know it yet", k)
}

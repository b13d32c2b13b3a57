package shareddefs

import (
	"fmt"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// Store has the texts of the cluster on this node. The zero value has none.
type Store struct {
	latest [Kinds]topology.Texts
	files  [Kinds]file
}

// file is the state of the file of one kind.
type file struct {
	version raft.Index // of the texts in it
	writing bool
	again   time.Duration // the earliest time of the next attempt after an error
}

// writePause is the time after a write that has failed.
const writePause = time.Second

// Of returns the latest texts of a kind. The caller must not change them.
func (s *Store) Of(k Kind) *topology.Texts { return &s.latest[k] }

// Learn replaces the texts of a kind if next is newer (rule 4). It returns the ones that it had.
func (s *Store) Learn(k Kind, next topology.Texts) (before topology.Texts, newer bool) {
	before = s.latest[k]
	if next.Version <= before.Version {
		return before, false
	}
	s.latest[k] = next
	return before, true
}

// WriteDue reports whether the file of a kind should be written now.
func (s *Store) WriteDue(k Kind, now time.Duration) bool {
	f := &s.files[k]
	return s.latest[k].Version > f.version && !f.writing && now >= f.again
}

// WriteBegun records that a file is being written. Written or WriteFailed must follow.
func (s *Store) WriteBegun(k Kind) { s.files[k].writing = true }

// Written records that a file has a version.
func (s *Store) Written(k Kind, version raft.Index) { s.files[k] = file{version: version} }

// WriteFailed records that a file could not be written.
func (s *Store) WriteFailed(k Kind, now time.Duration) {
	s.files[k].writing = false
	s.files[k].again = now + writePause
}

// Writing reports whether the file of a kind is being written.
func (s *Store) Writing(k Kind) bool { return s.files[k].writing }

// AtRest reports whether no file is being written.
func (s *Store) AtRest() bool {
	return !slices.ContainsFunc(s.files[:], func(f file) bool { return f.writing })
}

// Durable reports whether a restart would begin with at least this version.
func (s *Store) Durable(k Kind, version raft.Index) bool { return s.files[k].version >= version }

// Check returns the error for a client whose change has made a version that this node still lacks, or nil.
func (s *Store) Check(k Kind, version raft.Index) error {
	if s.latest[k].Version >= version {
		return nil
	}
	return fmt.Errorf("UNKNOWN the cluster has changed the %s, but this node does not know it yet", k)
}

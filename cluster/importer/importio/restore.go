package importio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/cluster/node"
)

// Restored holds the key counts of a restore.
type Restored struct {
	Keys    int64
	Skipped int64 // keys not restored because origins own them

	Existing int64 // keys left unchanged because of Skip

	Unsupported int64 // keys left out because of skip-unknown-types
}

// Restore writes the keys in a dump, and returns their counts. It changes nothing until the entire dump has been
// received and checked. If a restore with Refuse then fails to write all keys, it deletes the ones that it created.
func (s *Server) Restore(
	ctx context.Context, dump io.Reader, how Existing, may node.Rights,
) (done Restored, err error) {
	file, err := NewTempFile(s.Node.Config().Dir)
	if err != nil {
		return done, err
	}
	defer file.Remove()
	size, err := io.Copy(file, io.TeeReader(dump, outbound.NewProgress(s.Log, "still receiving a backup")))
	if err != nil {
		return done, fmt.Errorf("no key has changed: the dump has not arrived completely: %w", err)
	}
	m, err := s.newRestore(how)
	if err != nil {
		return done, err
	}
	defer context.AfterFunc(ctx, m.cancel)()
	// If a server does not answer now, all of its past evictions will count against this restore.
	before, _ := m.askTargetStats()
	m.rights, err = may, before.otherOrigins
	if err == nil {
		err = m.loadAll(m.watch(file, size))
	}
	if err == nil {
		err = m.checkNoEvictions(before)
	}
	if err == nil {
		m.end(importFinished, nil)
		return m.restored(), nil
	}
	_ = m.waitIdleUntil(time.Now().Add(undoTimeout)) // so that no in-flight write lands after the deletions
	m.fail(err)
	err = unpunctuated{err}
	switch {
	case how == Replace && errors.Is(err, errDefinitions):
		return done, fmt.Errorf("%w. Indexes that were being replaced may be lost", err)
	case !m.wroteKeys || errors.Is(err, errRestored):
		return done, err
	case how == Replace:
		return done, fmt.Errorf("%w. Only a part of the keys is restored, and %s: remove the cause, and restore again",
			err, mayBeLost)
	case how == Skip:
		return done, fmt.Errorf("%w. Only a part of the keys is restored: remove the cause, and restore again", err)
	}
	if undoErr := s.undoRestore(io.NewSectionReader(file, 0, size)); undoErr != nil {
		return done, fmt.Errorf("%w. A part of the keys is restored and could not be deleted (%v): remove the cause, and restore again with ?replace", err, undoErr)
	}
	return done, fmt.Errorf("%w. The restored keys were deleted again: remove the cause, and restore again", err)
}

// errRestored is wrapped by the errors of a restore that did write all keys.
var errRestored = errors.New("the keys are restored")

var errDefinitions = fmt.Errorf("%w, but not all functions or indexes", errRestored)

// unpunctuated wraps an error and strips its trailing period, which some replies have, so that more text can follow.
type unpunctuated struct{ error }

func (c unpunctuated) Error() string { return strings.TrimSuffix(c.error.Error(), ".") }
func (c unpunctuated) Unwrap() error { return c.error }

func (s *Server) newRestore(how Existing) (*importing, error) {
	m, err := s.newImport(
		importer.Source{Replace: how == Replace}, &outbound.RedisServer{Address: "a backup"}, importChecks)
	if err == nil && how == Skip {
		m.skips = new(skipping)
	}
	if err == nil {
		m.keepsLibraries = how == Refuse
		m.openLanes()
	}
	return m, err
}

// checkNoEvictions returns an error if a shard leader has evicted keys since the given statistics were collected.
func (m *importing) checkNoEvictions(before targetStats) error {
	// Ignore a server that does not answer now, because it has already acknowledged all of its keys.
	now, _ := m.askTargetStats()
	if n := now.evictions.since(before.evictions); n > 0 {
		return fmt.Errorf("%w, but %d or more were evicted meanwhile: if you need all of them, raise maxmemory and restore again with ?skip", errRestored, n)
	}
	return nil
}

// undoTimeout limits each wait during the cleanup after a failed restore.
const undoTimeout = 10 * time.Second

// undoRestore deletes the keys and indexes in a dump. None of them existed before the restore.
func (s *Server) undoRestore(dump *io.SectionReader) error {
	m, err := s.newRestore(Replace)
	if err != nil {
		return err
	}
	defer m.end(importFinished, nil)
	stalled := time.AfterFunc(undoTimeout, m.cancel)
	defer stalled.Stop()
	_, _, err = importer.Check(rewound(dump), dump.Size(), m.target, func(db int, key []byte) error {
		stalled.Reset(undoTimeout)
		if m.target.Origins.Owns(db, key) {
			return nil
		}
		return m.put(db, [][]byte{[]byte("UNLINK"), key})
	})
	for _, create := range dumpIndexes(dump, m.target) {
		err = cmp.Or(err, m.dropIndex(create[1]))
	}
	if err == nil {
		err = m.waitIdle()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.plan.Count() > 0:
		return errors.New(m.plan.LastError())
	case errors.Is(err, context.Canceled):
		return errors.New("a shard does not answer, or the server stops")
	}
	return err
}

// loadAll loads a dump, and retries the keys whose commands failed.
func (m *importing) loadAll(dump *io.SectionReader) error {
	// plan.Left accumulates the skipped libraries and indexes of all passes. Comparing it before and after the last
	// pass shows whether that pass skipped any.
	var leftBefore, left, last string
	err := m.repeat(dump, func() error {
		err := m.load(dump)
		m.mu.Lock()
		defer m.mu.Unlock()
		leftBefore, left, last = left, m.plan.Left(), m.plan.LastError()
		return err
	})
	switch {
	case err != nil:
		return err
	case left != leftBefore:
		return fmt.Errorf("%w: %s", errDefinitions, cmp.Or(last, left))
	}
	return nil
}

package importio

import (
	"context"
	"errors"
	"fmt"
	"io"

	"duva/cluster/importer"
)

// restoreTries is the number of passes after which a restore fails, unless they halve the number of failed keys.
const restoreTries = 3

// repeat runs a pass over a dump until no key fails. Keys fail because leaders change or nodes die, which a long
// restore must expect. So a further pass writes only them, unless the keys of earlier passes turn out to be lost.
func (m *importing) repeat(dump *io.SectionReader, pass func() error) error {
	fewest, whole := 0, false
	for tries := restoreTries; ; {
		err := pass()
		failed, last := m.takeFailed()
		switch {
		case errors.Is(err, context.Canceled) && len(failed) > 0: // too many have failed
			tries = 0
		case errors.Is(err, context.Canceled):
			return errors.New("the restore was interrupted")
		case err != nil:
			return err
		case len(failed) == 0 && (m.only == nil || whole || !m.lacksKeys(dump)):
			return nil
		case len(failed) == 0:
			m.srv.Log.Warn("restarting the restore, because a node failure lost some of its keys")
			m.only, fewest, whole = nil, 0, true
			continue
		case fewest == 0 || len(failed) <= fewest/2:
			fewest, tries = len(failed), restoreTries-1
		default:
			tries--
		}
		if tries == 0 {
			return fmt.Errorf("some keys could not be written: %s", last)
		}
		m.only, m.source.Replace = failed, m.skips == nil // the keys may have been written in part
		m.srv.Log.Warn("retrying keys that failed to restore", "keys", len(failed), "error", last)
	}
}

// takeFailed returns the keys whose commands have failed since the last call, and the last error.
func (m *importing) takeFailed() (failed map[importer.Key]bool, last string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	failed = map[importer.Key]bool{}
	for _, key := range m.plan.Aside() {
		failed[key] = true
		m.plan.Copied(key)
	}
	return failed, m.plan.LastError()
}

// lacksKeys reports whether the servers may have fewer keys than a dump, as after the restart of a cluster in memory.
func (m *importing) lacksKeys(dump *io.SectionReader) bool {
	here, _ := m.askTargetStats() // the keys of a server that does not answer are missing
	keys, err := m.liveKeys(dump, nil)
	return err != nil || here.keys.All < keys
}

// written reports whether an earlier pass has written the key of a command of a dump.
func (m *importing) written(db int, args [][]byte) bool {
	return m.only != nil && !isDefinition(args) && !m.only[importer.Key{DB: db, Name: string(args[1])}]
}

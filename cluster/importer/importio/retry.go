package importio

import (
	"context"
	"errors"
	"fmt"
	"io"

	"duva/cluster/importer"
)

// restoreTries is the number of passes after which a restore gives up. The count restarts whenever the number of failed
// keys halves.
const restoreTries = 3

// repeat calls the pass function, which loads the dump, until no key fails or the retries run out (see restoreTries).
// Keys fail when leaders change or nodes die, which is to be expected during a long restore. A retry writes only the
// failed keys, unless keys from earlier passes turn out to have been lost.
func (m *importing) repeat(dump *io.SectionReader, pass func() error) error {
	fewest, whole := 0, false
	for tries := restoreTries; ; {
		err := pass()
		failed, last := m.takeFailed()
		switch {
		case errors.Is(err, context.Canceled) && len(failed) > 0: // canceled because too many keys failed
			tries = 0
		case errors.Is(err, context.Canceled):
			return errors.New("the restore was interrupted")
		case err != nil:
			return err
		case len(failed) == 0 && (m.retryKeys == nil || whole || !m.mayLackKeys(dump)):
			return nil
		case len(failed) == 0:
			m.srv.Log.Warn("restarting the restore, because a node failure lost some of its keys")
			m.retryKeys, fewest, whole = nil, 0, true
			continue
		case fewest == 0 || len(failed) <= fewest/2:
			fewest, tries = len(failed), restoreTries-1
		default:
			tries--
		}
		if tries == 0 {
			return fmt.Errorf("some keys could not be written: %s", last)
		}
		// The failed keys may be partially written, so the retry replaces them. With Skip, each key is created
		// atomically.
		m.retryKeys, m.source.Replace = failed, m.skips == nil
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

// mayLackKeys reports whether the servers may have fewer keys than the dump, as happens when an in-memory cluster
// restarts.
func (m *importing) mayLackKeys(dump *io.SectionReader) bool {
	here, _ := m.askTargetStats() // keys on a server that does not answer count as missing
	keys, err := m.liveKeys(dump, nil)
	return err != nil || here.keys.All < keys
}

// written reports whether an earlier pass has already written the key of a dump's command.
func (m *importing) written(db int, args [][]byte) bool {
	return m.retryKeys != nil && !isDefinition(args) && !m.retryKeys[importer.Key{DB: db, Name: string(args[1])}]
}

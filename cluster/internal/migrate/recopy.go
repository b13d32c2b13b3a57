package migrate

import (
	"slices"
	"time"

	"duva/cluster/importer"
)

// recopier copies late keys while the source accepts writes: see importer.Plan.NextCopies. It belongs to apply.
type recopier struct {
	m      *importing
	source *sourceConn // nil between two passes
	failed time.Time   // of the last batch; zero: it has succeeded
}

// run copies batches until the stream, which is handled up to an offset, has to catch up with them. After a failure
// nobody waits for further batches: FINISH copies the keys, or tells why it cannot. An error ends the import.
func (r *recopier) run(handled int64) error {
	m := r.m
	for {
		m.mu.Lock()
		if handled >= m.early {
			m.plan.PassedEarlyCopies()
		}
		needed := m.plan.NeedsCopies()
		m.mu.Unlock()
		if needed && handled < m.early {
			m.recopies.Store(true)
			return nil
		}
		if !needed || time.Since(r.failed) < ReconnectPause || !m.copier.TryLock() {
			break
		}
		m.recopies.Store(true)
		err := r.next()
		m.copier.Unlock()
		if err != nil {
			return err
		}
		if !r.failed.IsZero() {
			break
		}
	}
	m.recopies.Store(false)
	r.close()
	return nil
}

// next copies one batch. An error ends the import.
func (r *recopier) next() error {
	m := r.m
	if err := m.idle(); err != nil {
		return err
	}
	m.mu.Lock()
	keys := m.plan.NextCopies()
	m.mu.Unlock()
	offset, err := r.copy(keys)
	if err == nil {
		m.early, r.failed = offset, time.Time{}
		return nil
	}
	if r.failed.IsZero() && m.running.Err() == nil {
		m.srv.Log.Warn("import cannot copy keys again that have expired here, and keeps trying", "error", err)
	}
	r.close()
	r.failed = time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.plan.CopiesFailed()
}

// copy returns the offset up to which the copies may have the effects of the stream.
func (r *recopier) copy(keys []importer.Key) (offset int64, err error) {
	if r.source == nil {
		if r.source, err = r.m.dial(); err != nil {
			return 0, err
		}
	}
	for part := range slices.Chunk(keys, copiedAtOnce) {
		if err := r.m.copyKeys(r.source, readDump, part, time.Time{}, false); err != nil {
			return 0, err
		}
	}
	offset, _, err = r.m.position(r.source)
	return offset, err
}

func (r *recopier) close() {
	if r.source != nil {
		_ = r.source.Close()
		r.source = nil
	}
}

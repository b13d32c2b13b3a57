package importio

import (
	"sync/atomic"
	"time"

	"duva/cluster/importer"
)

// If a key's command cannot run locally, the key is set aside. recopier fetches the current values of such keys from
// the source, and keeps the copies in order with the replication stream (see importer.Plan.NextCopies). It is used only
// by importing.apply.
type recopier struct {
	m      *importing
	source *sourceConn // opened on demand; see endPass
	failed time.Time   // time of the last failed batch; cleared by a success or a new request

	request *copyRequest // the request in progress, or nil
}

// copyRequest is FINISH's request to copy all keys that are set aside. The recopier owns it until answered is set.
type copyRequest struct {
	force    bool                  // see copyKeys
	vectors  importer.VectorWrites // see importer.Plan.RecopyVectorSets
	copied   int64
	err      error
	answered atomic.Bool
}

// run copies batches of keys. The argument is the offset up to which the stream has been processed. A copy may be ahead
// of that, so run returns whenever the stream has to catch up first.
//
// A failed batch ends the pass over the keys, so that nobody waits for more batches. FINISH will request a new pass and
// report any failure. An error from run ends the import.
func (r *recopier) run(handled int64) error {
	m := r.m
	for {
		m.mu.Lock()
		if handled >= m.early {
			m.plan.PassedEarlyCopies()
		}
		var err error
		if request := m.copyRequest.Swap(nil); request != nil {
			r.request, r.failed = request, time.Time{}
			err = m.plan.RecopyVectorSets(request.vectors)
			m.plan.CopyAll()
		}
		needed := m.plan.NeedsCopies()
		m.mu.Unlock()
		if err != nil {
			return err
		}
		if needed && handled < m.early {
			m.recopies.Store(true)
			return nil
		}
		if !needed || time.Since(r.failed) < ReconnectPause {
			break
		}
		m.recopies.Store(true)
		if err := r.next(); err != nil {
			return err
		}
		if !r.failed.IsZero() {
			break
		}
	}
	return r.endPass()
}

// endPass completes a pass and answers any request. An error ends the import.
func (r *recopier) endPass() error {
	m := r.m
	if r.request != nil {
		if err := m.waitIdle(); err != nil { // wait, because a failed copy sets its key aside again
			return err
		}
		r.request.answered.Store(true)
		r.request = nil
	}
	m.recopies.Store(false)
	m.mu.Lock()
	// During FINISH, keep the connection, because reconnecting would lengthen the write pause.
	pauseFollows := m.state == importFinishes
	m.mu.Unlock()
	if !pauseFollows {
		r.close()
	}
	return nil
}

// next copies one batch. An error ends the import.
func (r *recopier) next() error {
	m := r.m
	if err := m.waitIdle(); err != nil {
		return err
	}
	m.mu.Lock()
	keys := m.plan.NextCopies()
	m.mu.Unlock()
	offset, err := r.copy(keys)
	if r.request != nil {
		r.request.copied += int64(len(keys))
		r.request.err = err
	}
	if err == nil {
		m.early, r.failed = offset, time.Time{}
		return nil
	}
	if r.failed.IsZero() && m.running.Err() == nil {
		m.srv.Log.Warn("import failed to recopy some keys", "error", err)
	}
	r.close()
	r.failed = time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.plan.CopiesFailed()
}

// copy copies keys from the source, and returns the offset up to which the copies may already reflect the stream.
func (r *recopier) copy(keys []importer.Key) (offset int64, err error) {
	if r.source == nil {
		if r.source, err = r.m.dial(); err != nil {
			return 0, err
		}
	}
	force := r.request != nil && r.request.force
	for len(keys) > 0 {
		r.m.mu.Lock()
		n := r.m.plan.FitInRequest(keys[:min(len(keys), copyBatchSize)])
		r.m.mu.Unlock()
		if err := r.m.copyKeys(r.source, readDump, keys[:n], force); err != nil {
			return 0, err
		}
		keys = keys[n:]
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

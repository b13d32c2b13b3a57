package netio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"duva/cluster/importer"
)

// restoreTries is the number of times that a restore writes the keys, if some commands fail because leaders change or nodes die.
const restoreTries = 3

// restore serves PUT /api/restore. The body is a backup, or another dump. Its keys must not exist yet, unless the query has "replace". The
// keys are written like those of an import: nothing changes before the whole dump has been received and checked.
func (h *HTTP) restore(w http.ResponseWriter, r *http.Request, v *visitor) {
	reason := v.mayReachAll(r.Context(), "DEL")
	if v.left == 0 {
		reason = "changes need a login: send a name and a password, as in curl -u default:s3cret. If the server has no password, any one will do"
	}
	if reason != "" {
		http.Error(w, reason, http.StatusForbidden)
		return
	}
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Time{}) // a restore may take long
	began := time.Now()
	keys, err := h.server.restore(r.Context(), &patient{r.Body, control}, r.URL.Query().Has("replace"))
	if err != nil {
		h.log.Warn("restore failed", "address", r.RemoteAddr, "error", err)
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	h.log.Info("restored", "address", r.RemoteAddr, "keys", keys, "took", time.Since(began))
	fmt.Fprintf(w, "restored %d keys\n", keys)
}

// patient reads the body of a request, and waits for each part up to backupStall.
type patient struct {
	io.Reader
	control *http.ResponseController
}

// Read implements io.Reader.
func (p *patient) Read(b []byte) (int, error) {
	_ = p.control.SetReadDeadline(time.Now().Add(backupStall))
	return p.Reader.Read(b)
}

// restore writes the keys of a dump, and returns their number.
func (s *Server) restore(ctx context.Context, dump io.Reader, replace bool) (keys int64, err error) {
	file, err := newSpoolFile(s.node.Config().Dir)
	if err != nil {
		return 0, err
	}
	defer file.close()
	size, err := io.Copy(file, dump)
	if err != nil {
		return 0, fmt.Errorf("no key has changed: the dump has not arrived completely: %w", err)
	}
	m, err := s.newImport(importer.Source{Replace: replace}, &redisServer{address: "a backup"}, importChecks)
	if err != nil {
		return 0, err
	}
	defer context.AfterFunc(ctx, m.cancel)()
	m.openLanes()
	if err = m.loadAll(file, size); err != nil {
		m.fail(err)
		return 0, err
	}
	m.end(importFinished, nil)
	return m.keys, nil
}

// loadAll loads a dump, and again if some commands have failed: their keys may have been changed or not.
func (m *importing) loadAll(file spoolFile, size int64) error {
	leftBefore := "" // the plan counts the libraries that any attempt has left out
	for range restoreTries {
		err := m.load(file, size)
		m.mu.Lock()
		failed, left, last := m.plan.Aside(), m.plan.Left(), m.plan.LastError()
		for _, key := range failed {
			m.plan.Copied(key)
		}
		m.mu.Unlock()
		switch {
		case errors.Is(err, context.Canceled):
			return errors.New("the restore was interrupted: some keys may be missing")
		case err != nil:
			return err
		case len(failed) == 0 && left != leftBefore:
			return fmt.Errorf("the keys are restored, but not all functions: %s", last)
		case len(failed) == 0:
			return nil
		}
		leftBefore = left
		m.source.Replace = true // the keys of the last time exist
		m.srv.log.Warn("the restore begins again, because some keys could not be written", "keys", len(failed), "error", last)
	}
	return fmt.Errorf("some keys could not be written: %s", m.plan.LastError())
}

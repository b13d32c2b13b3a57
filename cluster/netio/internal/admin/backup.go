package admin

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// StallTime ends a backup or a restore whose other side makes no progress for so long.
const StallTime = time.Minute

// backup serves GET /api/backup. If anything fails after the beginning, the connection ends without the end of the response. The file
// then lacks its end and its checksum, so no server loads it.
func (h *Handler) backup(w http.ResponseWriter, r *http.Request, v *localClient) {
	if reason := v.mayReachAll(r.Context(), "DUMP"); reason != "" {
		http.Error(w, reason, http.StatusForbidden)
		return
	}
	if !h.backups.TryLock() {
		http.Error(w, "another backup is under way", http.StatusConflict)
		return
	}
	defer h.backups.Unlock()
	began := time.Now()
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", `attachment; filename="`+began.UTC().Format("duva-20060102-150405.rdb")+`"`)
	to := &transfer{w: w, r: r}
	size, err := h.backend.Backup(r.Context(), to)
	switch {
	case err == nil:
		h.log.Info("backup sent", "address", r.RemoteAddr, "bytes", size, "took", time.Since(began))
		return
	case !to.began:
		w.Header().Del("Content-Disposition")
		http.Error(w, "no backup: "+err.Error(), http.StatusServiceUnavailable)
	default:
		h.log.Warn("the backup is incomplete", "address", r.RemoteAddr, "bytes", size, "error", err)
		panic(http.ErrAbortHandler)
	}
}

// mayReachAll returns the reason why the user may not run a command for all keys, or "". It also runs two harmless commands: one for
// administrators, and the given one for a key that does not exist.
func (v *localClient) mayReachAll(ctx context.Context, name string) string {
	needs := "this needs the right to run LASTSAVE, and " + name + " for all keys"
	for _, command := range [][]string{{"LASTSAVE"}, {name, "\x00" + rand.Text()}} {
		if err := succeed(ctx, v, command...); err != nil && strings.HasPrefix(err.Error(), "NOPERM") {
			return needs + ": " + err.Error()
		} else if err != nil {
			return err.Error()
		}
	}
	if !v.client.AllowsAllKeys(name) {
		return needs
	}
	return ""
}

// restore serves PUT /api/restore. The body is a backup, or another dump. Its keys must not exist yet, unless the query has "replace".
func (h *Handler) restore(w http.ResponseWriter, r *http.Request, v *localClient) {
	reason := v.mayReachAll(r.Context(), "DEL")
	if v.left == 0 {
		reason = "changes need a login: send a name and a password, as in curl -u default:s3cret. If the server has no password, any one will do"
	}
	if reason != "" {
		http.Error(w, reason, http.StatusForbidden)
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // a restore may take long
	began := time.Now()
	keys, err := h.backend.Restore(r.Context(), &transfer{w: w, r: r}, r.URL.Query().Has("replace"))
	if err != nil {
		h.log.Warn("restore failed", "address", r.RemoteAddr, "error", err)
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	h.log.Info("restored", "address", r.RemoteAddr, "keys", keys, "took", time.Since(began))
	fmt.Fprintf(w, "restored %d keys\n", keys)
}

// transfer reads a request and writes its response, and gives each part StallTime.
type transfer struct {
	w     http.ResponseWriter
	r     *http.Request
	began bool // to write
}

// Write implements io.Writer.
func (t *transfer) Write(b []byte) (int, error) {
	t.began = true
	_ = http.NewResponseController(t.w).SetWriteDeadline(time.Now().Add(StallTime))
	return t.w.Write(b)
}

// Read implements io.Reader.
func (t *transfer) Read(b []byte) (int, error) {
	_ = http.NewResponseController(t.w).SetReadDeadline(time.Now().Add(StallTime))
	return t.r.Body.Read(b)
}

package netio

import (
	"fmt"
	"io"
	"net/http"
	"time"
)

// restore serves PUT /api/restore. The body is a backup, or another dump. Its keys must not exist yet, unless the query has "replace".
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
	keys, err := h.server.imports.Restore(r.Context(), &patient{r.Body, control}, r.URL.Query().Has("replace"))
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

package console

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"duva/cluster/importer/importio"
	"duva/cluster/netio/outbound"
)

// StallTime is how long the other side of a backup or restore may make no progress before the transfer is aborted.
const StallTime = time.Minute

// backup serves GET /api/backup. If anything fails after the response has started, the connection is aborted. The file
// then has no end marker or checksum, so no server will load it.
func (h *Handler) backup(w *auditedReply, r *http.Request, v *localClient) {
	if reason := v.checkAllKeys(r.Context(), "DUMP", "\x00"+rand.Text()); reason != "" {
		refuse(w, reason)
		return
	}
	if !h.backups.TryLock() {
		http.Error(w, "another backup is in progress; try again when it has finished", http.StatusConflict)
		return
	}
	defer h.backups.Unlock()
	w.accept("")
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
		h.log.Warn("backup download failed", "address", r.RemoteAddr, "bytes", size, "error", err)
		w.logError(http.StatusServiceUnavailable)
		panic(http.ErrAbortHandler)
	}
}

// checkAllKeys checks that the user may run LASTSAVE, a harmless admin command, and may run the named command on all
// keys. It returns the reason if not, and otherwise "". It tries LASTSAVE and, if args are given, the named command.
// Any error from these is returned as the reason, unless it comes from an origin (a backing database).
func (v *localClient) checkAllKeys(ctx context.Context, name string, args ...string) string {
	needs := "this requires permission to run LASTSAVE, and " + name + " for all keys"
	commands := [][]string{{"LASTSAVE"}}
	if len(args) > 0 {
		commands = append(commands, append([]string{name}, args...))
	}
	for _, command := range commands {
		if err := succeed(ctx, v, command...); err != nil && strings.HasPrefix(err.Error(), "NOPERM") {
			return needs + ": " + err.Error()
		} else if err != nil && !strings.HasPrefix(err.Error(), "ORIGIN") {
			return err.Error()
		}
	}
	if !v.client.AllowsAllKeys(name) {
		return needs
	}
	return ""
}

// restore serves PUT /api/restore. The body is a backup or any other RDB file. Its keys must not exist yet, unless the
// query is "replace" or "skip".
func (h *Handler) restore(w *auditedReply, r *http.Request, v *localClient) {
	reason := v.checkAllKeys(r.Context(), "RESTORE")
	if v.unlockedSeconds == 0 {
		reason = "a restore requires authentication: send a user name and password, as in curl -u default:s3cret. If " +
			"the server has no password, any password works"
	}
	if reason != "" {
		refuse(w, reason)
		return
	}
	existing, err := parseExisting(r.URL.RawQuery)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.accept(r.URL.RawQuery)
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // a restore may take a long time
	began := time.Now()
	done, err := h.backend.Restore(r.Context(), &transfer{w: w, r: r}, existing, v.client.Rights())
	if err != nil {
		h.log.Warn("restore failed", "address", r.RemoteAddr, "error", err)
		status := http.StatusConflict
		if errors.Is(err, importio.ErrRights) {
			status = http.StatusForbidden
		}
		http.Error(w, err.Error(), status)
		return
	}
	h.log.Info("restore finished",
		"address", r.RemoteAddr, "keys", done.Keys, "skipped", done.Skipped+done.Existing, "took", time.Since(began))
	fmt.Fprintf(w, "restored %d keys\n", done.Keys)
	if done.Existing > 0 {
		fmt.Fprintf(w, "skipped %d keys, because they exist\n", done.Existing)
	}
	if done.Unsupported > 0 {
		fmt.Fprintf(w, "skipped %d keys, because their types are not supported\n", done.Unsupported)
	}
	if done.Skipped > 0 {
		fmt.Fprintf(w, "skipped %d keys, because their origins have the current values\n", done.Skipped)
	}
}

// restoreNeedsPut replaces the mux's bare 405, because curl --data-binary sends POST.
func restoreNeedsPut(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Allow", http.MethodPut)
	http.Error(w, "nothing was restored, because /api/restore requires PUT, not "+r.Method+
		": upload the file with curl -T FILE", http.StatusMethodNotAllowed)
}

// parseExisting parses a restore's only option. It rejects any other one, because someone who sends an option such as
// dry-run does not expect a real restore.
func parseExisting(query string) (importio.Existing, error) {
	name, value, _ := strings.Cut(strings.ToLower(query), "=")
	option, known := map[string]importio.Existing{"replace": importio.Replace, "skip": importio.Skip}[name]
	switch {
	case known && outbound.IsYes(value):
		return option, nil
	case known && slices.Contains([]string{"false", "no", "off", "0"}, value), query == "":
		return importio.Refuse, nil
	}
	return 0, fmt.Errorf("no key has changed: the query %.100q is invalid; use replace or skip, optionally with "+
		"=true or =false",
		query)
}

// transfer reads a request body and writes its response, with a deadline of StallTime for each read or write.
type transfer struct {
	w     http.ResponseWriter
	r     *http.Request
	began bool // part of the response has been written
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

// refuse responds with a reason from checkAllKeys. The status is 403, or 503 if the cluster is down or loading, so that
// a backup job retries.
func refuse(w http.ResponseWriter, reason string) {
	status := http.StatusForbidden
	if strings.HasPrefix(reason, "CLUSTERDOWN") || strings.HasPrefix(reason, "LOADING") {
		status = http.StatusServiceUnavailable
	}
	http.Error(w, reason, status)
}

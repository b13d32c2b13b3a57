package console

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"math"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"duva/resp"
)

const (
	maxCommands = 128             // maximum commands per request
	runTime     = 5 * time.Second // timeout for all of them; a command that is still waiting is aborted
	bodyBytes   = 1 << 20         // maximum size of a JSON request body
	// answerBytes limits the total size of one node's replies in /api/run and /api/look, and is the default limit for
	// one reply or pipeline elsewhere. For a reply that does not fit, only its length is returned.
	answerBytes = 1 << 20
	exactBelow  = int64(1) << 53 // JavaScript rounds larger numbers, so they are sent as strings
)

// api registers the operator routes. See the package comment.
func (h *Handler) api(m *http.ServeMux) {
	m.HandleFunc("GET /api/backup", ownPage(h.authenticate(audited(h.backup))))
	m.HandleFunc("GET /api/bundle", ownPage(h.authenticate(h.bundle)))
	protection := http.NewCrossOriginProtection() // rejects requests from other sites' pages
	for pattern, f := range map[string]http.HandlerFunc{
		"POST /api/login": h.login, "POST /api/logout": h.logout,
		"POST /api/unlock": h.authenticate(h.unlock), "POST /api/lock": h.lock,
		"POST /api/run": h.authenticate(h.run), "POST /api/look": h.authenticate(h.fanOut),
		"POST /api/edit": h.authenticate(h.edit), "POST /api/shared": h.authenticate(h.sharedSettings),
		"POST /api/copy": h.authenticate(h.copyKey), "POST /api/delete": h.authenticate(h.deleteKeys),
		"PUT /api/restore": h.authenticate(audited(h.restore)),
	} {
		m.Handle(pattern, protection.Handler(f))
	}
	m.HandleFunc("/api/restore", restoreNeedsPut)
}

// ownPage rejects GET requests triggered by other sites' pages, for example through an image. Those pages cannot read
// the response, but it is expensive for the server to produce.
func ownPage(f http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if site := r.Header.Get("Sec-Fetch-Site"); site == "cross-site" || site == "same-site" {
			http.Error(w, "cross-site requests are not allowed", http.StatusForbidden)
			return
		}
		f(w, r)
	}
}

// login checks a user name and password, and gives the browser a cookie that contains them. See type cookie.
func (h *Handler) login(w http.ResponseWriter, r *http.Request) {
	var in struct{ User, Password string }
	if !readJSON(w, r, &in) {
		return
	}
	if len(in.User)+len(in.Password) > maxCredentials {
		http.Error(w, "the password is too long for a cookie", http.StatusBadRequest)
		return
	}
	in.User = cmp.Or(in.User, "default")
	v := h.admit(w, r, in.User, in.Password, false)
	if v == nil {
		return
	}
	defer v.close()
	h.cookies.set(w, r, cookie{login: h.newLogin(), User: in.User, Password: in.Password}, h.now())
	w.WriteHeader(http.StatusNoContent)
}

func (h *Handler) logout(w http.ResponseWriter, r *http.Request) {
	// Anybody can get a cookie without a user from /api/lock. It grants no rights, so it must not fill the list.
	if p, ok := h.cookieOf(r); ok && p.User != "" {
		h.endLogin(p.login)
	}
	h.cookies.remove(w, r)
	w.WriteHeader(http.StatusNoContent)
}

// unlock allows the browser to make changes for unlockTime.
func (h *Handler) unlock(w http.ResponseWriter, r *http.Request, v *localClient) {
	if v.readOnly {
		http.Error(w, "changes are disabled by the http-console setting", http.StatusForbidden)
		return
	}
	h.allowChanges(w, r, h.now().Add(unlockTime).Unix())
}

// lock ends the effect of unlock.
func (h *Handler) lock(w http.ResponseWriter, r *http.Request) { h.allowChanges(w, r, 0) }

// allowChanges gives the browser a new cookie, which allows changes until the given Unix time.
func (h *Handler) allowChanges(w http.ResponseWriter, r *http.Request, until int64) {
	p, ok := h.cookieOf(r)
	if !ok { // not logged in, for example because the server requires no password
		p.login = h.newLogin()
	}
	p.WritesUntil = until
	h.cookies.set(w, r, p, h.now())
	w.WriteHeader(http.StatusNoContent)
}

// result is the outcome of one command in /api/run.
type result struct {
	Reply  any   `json:"reply"`
	Micros int64 `json:"us"` // time spent in the server, including any round trip to another node

	Verbatim bool `json:"verbatim,omitzero"` // the reply is a report
}

// report is a text for people, such as the reply to INFO, rather than stored data.
type report string

// run runs commands in order and returns a result for each. It continues after a command fails.
func (h *Handler) run(w http.ResponseWriter, r *http.Request, v *localClient) {
	var in struct {
		Node     string // ID of the node to run the commands on, or "" for this one
		DB       int
		Confirm  string // the server's name, required for destructive commands
		Commands [][]argument
	}
	if !readJSON(w, r, &in) {
		return
	}
	if len(in.Commands) > maxCommands {
		http.Error(w, "more than "+strconv.Itoa(maxCommands)+" commands", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), runTime)
	defer cancel()
	to := asker(v)
	if in.Node != "" {
		e, err := v.dial(ctx, h.backend, in.Node)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer e.close()
		to = e
	}
	if !selectDB(ctx, w, to, in.DB) {
		return
	}
	v.confirmed = v.confirmed || in.Confirm == r.Host
	results := h.runAll(ctx, v, to, in.Commands)
	h.describe(w.Header(), v)
	_ = json.NewEncoder(w).Encode(results)
}

// runAll runs commands one after the other.
func (h *Handler) runAll(ctx context.Context, v *localClient, to asker, commands [][]argument) []result {
	results, left := make([]result, len(commands)), answerBytes
	for i, command := range commands {
		began := time.Now()
		results[i].Reply = h.runOne(ctx, v, to, command, &left)
		results[i].Micros = time.Since(began).Microseconds()
		_, results[i].Verbatim = results[i].Reply.(report)
	}
	return results
}

// destructive lists the commands that a browser must confirm with the server's name, in case the user is looking at the
// wrong server.
var destructive = map[string]bool{
	"flushall": true, "flushdb": true, "shutdown": true,
	"cluster|forget": true, "cluster|reset": true, "cluster|flushslots": true,
}

// asker is a localClient or a remoteClient.
type asker interface {
	ask(ctx context.Context, limit int, args ...[]byte) (reply []byte, size int, err error)
}

// selectDB selects a database. On failure it writes an error response and returns false.
func selectDB(ctx context.Context, w http.ResponseWriter, to asker, db int) bool {
	if db == 0 {
		return true
	}
	err := succeed(ctx, to, "SELECT", strconv.Itoa(db))
	if err != nil {
		http.Error(w, "cannot select the database: "+err.Error(), http.StatusBadRequest)
	}
	return err == nil
}

// runOne runs a command as v's user, on this node or another one, and returns the reply in a form for JSON encoding.
// *left is the remaining byte budget for replies, which runOne reduces.
func (h *Handler) runOne(ctx context.Context, v *localClient, to asker, command []argument, left *int) any {
	args := make([][]byte, len(command))
	for i := range command {
		args[i] = command[i]
	}
	if len(args) == 0 {
		return failure("ERR the command is empty")
	}
	if v.node.Converses(args) {
		return failure("ERR this command needs a connection of its own, for example that of redis-cli")
	}
	if refusal := h.permit(v, args); refusal != "" {
		return failure(refusal)
	}
	reply, size, err := to.ask(ctx, *left, args...)
	switch {
	case err != nil:
		return failure("ERR there was no reply, so the command may or may not take effect: " + err.Error())
	case size > *left:
		return map[string]int{"cut": size}
	}
	*left -= size
	value, _, err := resp.Decode(reply)
	if err != nil {
		return failure("ERR " + err.Error())
	}
	return jsonValue(value)
}

// permit returns an error message for a change that the user has not unlocked or confirmed. It logs each permitted
// change, along with any extra attributes given.
func (h *Handler) permit(v *localClient, args [][]byte, more ...slog.Attr) (refusal string) {
	switch change := v.node.Changes(args); {
	case change == "":
	case v.unlockedSeconds == 0:
		return "LOCKED the console is read-only until changes are allowed"
	case destructive[change] && !v.confirmed:
		return "CONFIRM this command needs the name of the server, as in the address of the console"
	default:
		all := []slog.Attr{
			slog.String("user", v.user), slog.String("address", v.remote), slog.String("command", change),
		}
		h.log.LogAttrs(context.Background(), slog.LevelInfo, "console command", append(all, more...)...)
	}
	return ""
}

// readJSON decodes the request body. On failure it writes an error response and returns false.
func readJSON(w http.ResponseWriter, r *http.Request, to any) bool {
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, bodyBytes)).Decode(to); err != nil {
		http.Error(w, "the request is not valid: "+err.Error(), http.StatusBadRequest)
		return false
	}
	return true
}

// encoded represents a string that is not valid UTF-8.
type encoded struct {
	Bytes []byte `json:"bytes"` // base64 in JSON
}

// argument is a command argument. In JSON it is a string, or {"bytes": base64}.
type argument []byte

// UnmarshalJSON implements json.Unmarshaler.
func (a *argument) UnmarshalJSON(b []byte) error {
	if len(b) > 0 && b[0] == '{' {
		var e encoded
		err := json.Unmarshal(b, &e)
		*a = e.Bytes
		return err
	}
	var text string
	err := json.Unmarshal(b, &text)
	*a = argument(text)
	return err
}

func failure(text string) any { return map[string]string{"error": text} }

// jsonValue converts a reply to a value for package json:
//
//	string           "text", or {"bytes": base64} if it is not UTF-8
//	integer          12, or "9007199254740993" if JavaScript would round it
//	double           1.5, or a string if it is not finite
//	boolean          true or false
//	error            {"error": "ERR text"}
//	map              {"map": [[key, value], ...]}
//	array, set       [...]
//	null             null
//	too long         {"cut": its length}, which runOne substitutes for the reply
func jsonValue(v resp.Value) any {
	switch {
	case v.Null:
		return nil
	case v.Err() != "":
		return failure(v.Err())
	}
	switch v.Kind {
	case resp.KindInt:
		if v.Int >= exactBelow || v.Int <= -exactBelow {
			return strconv.FormatInt(v.Int, 10)
		}
		return v.Int
	case resp.KindBool:
		return v.Int != 0
	case resp.KindDouble:
		if f := v.Double(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return f
		}
	case resp.KindVerbatim:
		v.Text = v.Text[min(4, len(v.Text)):] // strip the format prefix, such as "txt:"
		if utf8.Valid(v.Text) {
			return report(v.Text)
		}
	case resp.KindMap:
		pairs := make([][2]any, len(v.List)/2)
		for i := range pairs {
			pairs[i] = [2]any{jsonValue(v.List[2*i]), jsonValue(v.List[2*i+1])}
		}
		return map[string]any{"map": pairs}
	case resp.KindArray, resp.KindSet, resp.KindPush:
		list := make([]any, len(v.List))
		for i := range list {
			list[i] = jsonValue(v.List[i])
		}
		return list
	}
	if !utf8.Valid(v.Text) {
		return encoded{v.Text}
	}
	return string(v.Text)
}

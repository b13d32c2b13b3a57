package console

import (
	"cmp"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"duva/config"
)

// authenticate returns a handler that calls serve with a client that has the permissions of the request's user. If the
// request is not allowed, the handler responds with an error itself.
//
// The user comes from Basic authentication or the login cookie. A request with neither runs as the default user, if
// that user needs no password.
//
// While the default user needs no password, two more checks apply to every request. Protected mode admits only requests
// from this host. And the request's Host must be a known name of this server, to prevent DNS rebinding: otherwise any
// web page could point its own host name at this server and read the responses.
func (h *Handler) authenticate(serve func(http.ResponseWriter, *http.Request, *localClient)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		user, password, basic := r.BasicAuth()
		var p cookie
		known := false // the cookie proves that the password was once correct
		if !basic {
			p, known = h.cookieOf(r)
			user, password = p.User, p.Password
		}
		v := h.admit(w, r, user, password, known)
		if v == nil {
			return
		}
		defer v.close()
		switch {
		case h.node.Config().HTTPConsole == config.ConsoleReadOnly:
			v.readOnly = true
		case basic: // tools such as curl need no unlocking or confirmation
			v.unlockedSeconds, v.confirmed = int64(unlockTime/time.Second), true
		default:
			v.unlockedSeconds = max(0, p.WritesUntil-h.now().Unix())
		}
		serve(w, r, v)
	}
}

// admit returns an authenticated client, which the caller must close. On failure it writes an error response and
// returns nil. A known password, that is, one from a login cookie, is exempt from the rate limit on wrong passwords.
func (h *Handler) admit(w http.ResponseWriter, r *http.Request, user, password string, known bool) *localClient {
	n := h.node
	if n.Config().HTTPConsole == config.ConsoleNo {
		http.NotFound(w, r)
		return nil
	}
	if h.backend.Running().Err() != nil {
		http.Error(w, "the server is stopping", http.StatusServiceUnavailable)
		return nil
	}
	if n.Admit(r.RemoteAddr) != "" {
		http.Error(w, "protected mode is on: set a password (requirepass) to allow requests from other hosts",
			http.StatusForbidden)
		return nil
	}
	v := h.connect(r)
	open := !v.client.Locked()
	v.hello = []string{"HELLO", "3"}
	switch {
	case open && !h.knows(r.Host, n.Config()):
		v.close()
		http.Error(w, "this server does not recognize the host name "+r.Host+": use its IP address, or set a "+
			"password", http.StatusMisdirectedRequest)
		return nil
	case user != "" || password != "":
		v.hello = append(v.hello, "AUTH", cmp.Or(user, "default"), password)
		if !known && !h.failures.allow(r.RemoteAddr, time.Now().Unix()) {
			v.close()
			http.Error(w, "too many wrong passwords; wait a second", http.StatusTooManyRequests)
			return nil
		}
	case !open:
		v.close()
		unauthorized(w, "log in first")
		return nil
	}
	reply, err := answer(r.Context(), v, v.hello...)
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case reply.Err() != "":
		if !known {
			h.failures.add(r.RemoteAddr, time.Now().Unix())
		}
		unauthorized(w, reply.Err())
	default:
		v.user = user
		return v
	}
	v.close()
	return nil
}

// unauthorized responds with 401. The Cookie scheme keeps browsers from showing their own password dialog.
func unauthorized(w http.ResponseWriter, reason string) {
	w.Header().Set("WWW-Authenticate", `Cookie realm="duva"`)
	http.Error(w, reason, http.StatusUnauthorized)
}

// knows reports whether host, with or without a port, is accepted as a name of this server: any IP address, localhost
// or a subdomain of it, this machine's name, or a name in the configuration.
func (h *Handler) knows(host string, cfg *config.Config) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return true
	}
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	is := func(name string) bool { return name != "" && strings.EqualFold(host, name) }
	return host == "localhost" || strings.HasSuffix(host, ".localhost") || is(h.machine) || is(cfg.ClusterAnnounceIP) ||
		is(cfg.ClientHostname()) || slices.ContainsFunc(cfg.HTTPBind, is)
}

const (
	maxFailures = 5      // wrong passwords per address and second; further attempts are rejected
	maxGuessers = 10_000 // addresses with wrong passwords per second; at the limit, all addresses are throttled
)

// failures counts the wrong passwords from each address in the current second.
type failures struct {
	mu     sync.Mutex
	second int64 // Unix time
	byHost map[string]int
}

// allow reports whether a password from an address may be tried.
func (f *failures) allow(remote string, second int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	of := f.current(second)
	host, _, _ := net.SplitHostPort(remote)
	return of[host] < maxFailures && len(of) < maxGuessers
}

func (f *failures) add(remote string, second int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	host, _, _ := net.SplitHostPort(remote)
	f.current(second)[host]++
}

// current returns the counts for the given second. The caller holds f.mu.
func (f *failures) current(second int64) map[string]int {
	if second != f.second || f.byHost == nil {
		f.second, f.byHost = second, map[string]int{}
	}
	return f.byHost
}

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

// authenticate returns a handler that calls serve with a client of the node, which has the rights of the request's user. If the request must not
// have one, the handler answers it itself.
//
// The user is that of the login cookie or of Basic authentication. A request without any is that of the default user, if it needs no
// password. Then two more checks apply. Protected mode admits only requests of this host. And the name of the server in the request
// must be known: otherwise any web page could let the name of its own server point to this one, and read the answers.
func (h *Handler) authenticate(serve func(http.ResponseWriter, *http.Request, *localClient)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		user, password, basic := r.BasicAuth()
		var p cookie
		known := false // the cookie proves that the password was right
		if !basic {
			p, known = h.cookies.read(r)
			user, password = p.User, p.Password
		}
		v := h.admit(w, r, user, password, known)
		if v == nil {
			return
		}
		defer v.close()
		switch {
		case h.node.Config().HTTPConsole == config.ConsoleReadOnly:
			v.never = true
		case basic: // a script means what it sends
			v.left, v.confirmed = int64(unlockTime/time.Second), true
		default:
			v.left = max(0, p.WritesUntil-time.Now().Unix())
		}
		serve(w, r, v)
	}
}

// admit returns a client for a user with a password, which the caller closes. Otherwise it answers the request and returns nil. known
// reports whether the password was right before.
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

// unauthorized answers 401. The scheme keeps browsers from asking for a password in a window of their own.
func unauthorized(w http.ResponseWriter, reason string) {
	w.Header().Set("WWW-Authenticate", `Cookie realm="duva"`)
	http.Error(w, reason, http.StatusUnauthorized)
}

// knows reports whether a request to a host, with or without a port, means this server: the host is an address, localhost, the name of
// this machine or one in the settings.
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
	maxFailures = 5      // wrong passwords of an address in a second; further ones are not tried
	maxGuessers = 10_000 // addresses with a wrong password in a second; further ones are not tried, either
)

// failures counts the wrong passwords of each address in the current second.
type failures struct {
	mu     sync.Mutex
	second int64 // Unix time
	of     map[string]int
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

// current returns the counts of a second. The caller holds f.mu.
func (f *failures) current(second int64) map[string]int {
	if second != f.second || f.of == nil {
		f.second, f.of = second, map[string]int{}
	}
	return f.of
}

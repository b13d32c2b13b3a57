// Package web is the origin driver for HTTP services. net/http pools its connections, so it doesn't use package
// driver's pool.
package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/origin"
	"duva/config"
)

const (
	maxURL   = 16 << 10 // bytes; a key with a longer URL is refused
	maxValue = 64 << 20 // bytes; a longer value is refused
)

// webOrigin loads keys with GET from a web service, and changes them with PUT and DELETE.
type webOrigin struct {
	settings    config.Origin
	path, query string // URL templates, with $1, $2, ... for the key's wildcard values
	base        string // the URL before the path
	headers     http.Header
	network     network
	connections atomic.Pointer[connections]
	inUse       chan struct{}   // semaphore for requests in flight; when it is full, requests wait until they time out
	open        context.Context // canceled when the origin is closed
	close       context.CancelFunc
	pause       atomic.Pointer[pause] // nil until the first pause
	noHEAD      atomic.Bool           // the service has rejected HEAD, so checks use GET

	// Loads run on long-lived workers, at most one per connection, because a new goroutine would have to grow its stack
	// for every load.
	mu      sync.Mutex
	more    sync.Cond // signaled when a load is queued or the origin is closed
	waiting []load    // queued loads; the caller bounds their number
	workers int
	idle    int // workers waiting for a load
}

// pause is a period in which we send no requests, because the service replied with Retry-After.
type pause struct {
	until time.Time
	err   error // returned for all requests until then
}

type load struct {
	key      origin.Key
	deadline time.Time
	done     func(origin.Found, error)
}

// Open returns the origin for settings. It shares nothing with earlier origins.
func Open(settings config.Origin, _ []origin.Origin) (origin.Origin, error) {
	return open(settings, network{new(net.Dialer).DialContext, net.DefaultResolver.LookupNetIP}), nil
}

func open(settings config.Origin, n network) *webOrigin {
	o := &webOrigin{settings: settings, headers: http.Header{}, network: n}
	scheme, rest, _ := strings.Cut(settings.URL, "://")
	at := strings.IndexAny(rest, "/?")
	if at < 0 {
		at = len(rest)
	}
	o.base = scheme + "://" + rest[:at]
	o.path, o.query, _ = strings.Cut(rest[at:], "?")
	for _, h := range settings.Headers {
		name, value, _ := strings.Cut(h, ":")
		o.headers.Add(name, strings.TrimSpace(value))
	}
	if o.headers.Values("User-Agent") == nil {
		o.headers.Set("User-Agent", "duva")
	}
	if o.headers.Get("Accept-Encoding") == "" { // without the header, a service may use any coding
		o.headers.Set("Accept-Encoding", "identity")
	}
	if u, err := url.Parse(o.base); err == nil && u.User != nil && o.headers.Get("Authorization") == "" {
		password, _ := u.User.Password()
		r := http.Request{Header: o.headers}
		r.SetBasicAuth(u.User.Username(), password)
	}
	o.inUse = make(chan struct{}, settings.Connections)
	o.connections.Store(o.newConnections(time.Now()))
	o.open, o.close = context.WithCancel(context.Background())
	o.more.L = &o.mu
	go o.watch()
	return o
}

// Load implements origin.Origin.
func (o *webOrigin) Load(key origin.Key, done func(origin.Found, error)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.waiting = append(o.waiting, load{key, time.Now().Add(o.settings.Timeout), done})
	if len(o.waiting) > o.idle && o.workers < o.settings.Connections {
		o.workers++
		go o.work()
	}
	o.more.Signal()
}

// work loads keys until the origin is closed. A queued load needs no timer: the loads ahead of it have earlier
// deadlines, so a worker becomes free for it by its own deadline, or soon after.
func (o *webOrigin) work() {
	for {
		o.mu.Lock()
		for len(o.waiting) == 0 {
			if o.open.Err() != nil {
				o.workers--
				o.mu.Unlock()
				return
			}
			o.idle++
			o.more.Wait()
			o.idle--
		}
		l := o.waiting[0]
		o.waiting[0] = load{}
		o.waiting = o.waiting[1:]
		o.mu.Unlock()
		l.done(o.load(l.key, l.deadline))
	}
}

func (o *webOrigin) load(key origin.Key, deadline time.Time) (found origin.Found, err error) {
	ctx, cancel := context.WithDeadline(o.open, deadline)
	defer cancel()
	request, err := o.request(ctx, http.MethodGet, key, nil)
	if err == errNoPath {
		return origin.Found{Unasked: true}, nil
	}
	if err != nil {
		return origin.Found{Unasked: true}, err
	}
	reply, err := o.send(request)
	if err != nil {
		return found, err
	}
	defer o.finish(reply)
	ttl, firm := freshness(reply.Header, time.Now())
	if exists, err := outcome(reply); !exists {
		discard(reply)
		found.Once = err == nil && ttl < 0
		return found, err
	}
	if found.Value, err = readValue(reply); err != nil {
		return found, o.clientError(err)
	}
	found.Exists, found.TTL, found.Firm, found.Once = true, max(ttl, 0), firm, ttl < 0
	return found, nil
}

// outcome interprets the status code of a load's reply.
func outcome(reply *http.Response) (exists bool, err error) {
	switch reply.StatusCode {
	case http.StatusOK, http.StatusNonAuthoritativeInfo, http.StatusNoContent:
		return true, nil
	case http.StatusNotFound, http.StatusGone:
		return false, nil
	}
	reason := fmt.Sprintf("the service replied %q", reply.Status)
	if refusesKey(reply.StatusCode) {
		return false, origin.Refused{Reason: reason}
	}
	return false, errors.New(reason)
}

// discard drains a short body, so that the connection can be reused.
func discard(reply *http.Response) { _, _ = io.CopyN(io.Discard, reply.Body, 4<<10) }

// Check implements origin.Checker. It requests a real key, because other paths may not exist, or may be answered by a
// proxy in front of the service. It uses HEAD, and falls back to GET if the service rejects HEAD.
func (o *webOrigin) Check(key origin.Key, done func(error)) {
	go func() { done(o.check(key)) }()
}

func (o *webOrigin) check(key origin.Key) error {
	if !o.noHEAD.Load() {
		switch status, err := o.checkWith(http.MethodHead, key); status {
		case http.StatusMethodNotAllowed, http.StatusNotImplemented:
			o.noHEAD.Store(true)
			return nil
		case http.StatusUnauthorized, http.StatusForbidden: // only GET shows whether the credentials are the cause
		default:
			return err
		}
	}
	_, err := o.checkWith(http.MethodGet, key)
	if !origin.IsOutage(err) {
		o.noHEAD.Store(true)
	}
	return err
}

// checkWith sends one request for a key. The status is 0 if there is no reply.
func (o *webOrigin) checkWith(method string, key origin.Key) (status int, err error) {
	ctx, cancel := context.WithTimeout(o.open, o.settings.Timeout)
	defer cancel()
	request, err := o.request(ctx, method, key, nil)
	if err != nil {
		return 0, err
	}
	reply, err := o.send(request)
	if err != nil {
		return 0, err
	}
	defer o.finish(reply)
	discard(reply)
	_, err = outcome(reply)
	return reply.StatusCode, err
}

// send sends a request, unless a Retry-After is in effect. The caller must pass the reply to finish.
func (o *webOrigin) send(request *http.Request) (*http.Response, error) {
	if r := o.pause.Load(); r != nil && time.Now().Before(r.until) {
		return nil, r.err
	}
	reply, err := o.roundTrip(request)
	if err != nil {
		return nil, o.clientError(err)
	}
	now := time.Now()
	if delay := retryAfter(reply, now); delay > 0 {
		o.pause.Store(&pause{now.Add(delay),
			fmt.Errorf("the service replied %q and asked for a pause of %s", reply.Status, delay.Round(time.Second))})
	}
	return reply, nil
}

// request builds a request for key, with the configured headers. Any error is an origin.Refused.
func (o *webOrigin) request(ctx context.Context, method string, key origin.Key, body io.Reader) (*http.Request, error) {
	target, err := o.target(key)
	if err != nil {
		return nil, err
	}
	if len(target) > maxURL {
		return nil, origin.Refused{Reason: "the key is too long for a URL"}
	}
	request, err := http.NewRequestWithContext(ctx, method, target, body)
	if err != nil {
		return nil, origin.Refused{Reason: "the key does not make a valid URL"}
	}
	maps.Copy(request.Header, o.headers)
	if host := o.headers.Get("Host"); host != "" {
		request.Host = host
	}
	return request, nil
}

// refusesKey reports whether status rejects only the requested key. The other 4xx codes affect all keys, because they
// are about the configured credentials or about overload.
func refusesKey(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusProxyAuthRequired,
		http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return false
	}
	return status/100 == 4
}

var (
	// errNoPath is the error for a key that cannot exist because its path would lead somewhere else. For example, an
	// empty wildcard could lead to the list of all keys.
	errNoPath error = origin.Refused{Reason: "the key leads to another path"}

	// errSlash is the error for a key that would put a slash or backslash into the URL's path. Escaping it is not
	// enough, because many servers decode %2F before they route a request.
	errSlash error = origin.Refused{Reason: "a star that stands in the path of a URL cannot match a slash or backslash; give the pattern a star for each segment"}
)

// target returns the URL of a key.
func (o *webOrigin) target(key origin.Key) (string, error) {
	if slices.ContainsFunc(key.Stars, func(star []byte) bool { return len(star) == 0 }) {
		return "", errNoPath
	}
	slash := false
	path := fill(o.path, key.Stars, func(star string) string {
		slash = slash || strings.ContainsAny(star, `/\`)
		return url.PathEscape(star)
	})
	switch {
	case slash:
		return "", errSlash
	case hasDotSegment(path):
		return "", errNoPath
	case o.query != "":
		path += "?" + fill(o.query, key.Stars, url.QueryEscape)
	}
	return o.base + path, nil
}

// separators decodes the percent escapes that matter to hasDotSegment. It treats a backslash as a slash, and NUL as a
// semicolon.
var separators = strings.NewReplacer("%25", "%", "%2e", ".", "%2f", "/", "%5c", "/", "%3b", ";", "%20", " ", "%00", ";")

// hasDotSegment reports whether some server might read a segment of path as "." or "..". A proxy and the server behind
// it may each decode the path, servlet containers cut a segment at a semicolon, and Windows ignores trailing dots and
// spaces.
func hasDotSegment(path string) bool {
	if strings.Contains(path, "%") {
		path = separators.Replace(separators.Replace(strings.ToLower(path)))
	}
	for segment := range strings.SplitSeq(path, "/") {
		if name, _, _ := strings.Cut(segment, ";"); segment != "" && strings.Trim(name, ". ") == "" {
			return true
		}
	}
	return false
}

// fill replaces $1, $2, ... in template with the escaped wildcard values.
func fill(template string, stars [][]byte, escape func(string) string) string {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(template, "$")
		b.WriteString(before)
		if !found {
			return b.String()
		}
		if after != "" && '1' <= after[0] && int(after[0]-'1') < len(stars) {
			b.WriteString(escape(string(stars[after[0]-'1'])))
			after = after[1:]
		} else {
			b.WriteByte('$')
		}
		template = after
	}
}

// clientError converts err into the error that clients and the server log see.
func (o *webOrigin) clientError(err error) error {
	switch {
	case o.open.Err() != nil:
		return origin.ErrClosed
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("no answer within %s", o.settings.Timeout)
	}
	return err
}

// Follow implements origin.Origin. It is never called, because the configuration rejects follow for web origins.
func (o *webOrigin) Follow(origin.Follower) {}

// Triggers implements origin.Origin.
func (o *webOrigin) Triggers(done func(string, error)) { go done("", origin.ErrNoTriggers) }

// List implements origin.Origin.
func (o *webOrigin) List(_ string, _ []byte, done func([][]byte, []byte, error)) {
	go done(nil, nil, origin.ErrNoList)
}

// Close implements origin.Origin.
func (o *webOrigin) Close() {
	o.close()
	o.mu.Lock()
	o.more.Broadcast()
	o.mu.Unlock()
	o.connections.Load().CloseIdleConnections()
}

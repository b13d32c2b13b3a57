package netio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"duva/cluster/origin"
	"duva/config"
)

const (
	maxOriginURL   = 16 << 10 // bytes; the origin refuses a longer key
	maxOriginValue = 64 << 20 // bytes; the origin refuses a longer value
)

// httpOrigin loads keys with GET from a web service, and changes them with PUT and DELETE.
type httpOrigin struct {
	line        config.Origin
	path, query string // of the URL, with $1, $2, ...
	base        string // the URL before the path
	headers     http.Header
	transport   http.Transport
	open        context.Context // ends when the origin is closed
	close       context.CancelFunc

	// Each connection has a goroutine for loads. It stays, because a new one would have to grow its stack for each load.
	mu      sync.Mutex
	more    sync.Cond  // loads wait, or the origin is closed
	waiting []httpLoad // the node bounds their number
	workers int
	idle    int // workers that wait for a load
}

type httpLoad struct {
	key      origin.Key
	deadline time.Time
	done     func(origin.Found, error)
}

func openHTTP(line config.Origin) *httpOrigin {
	o := &httpOrigin{line: line, headers: http.Header{"User-Agent": {"duva"}}}
	scheme, rest, _ := strings.Cut(line.URL, "://")
	at := strings.IndexAny(rest, "/?")
	if at < 0 {
		at = len(rest)
	}
	o.base = scheme + "://" + rest[:at]
	o.path, o.query, _ = strings.Cut(rest[at:], "?")
	for _, h := range line.Headers {
		name, value, _ := strings.Cut(h, ":")
		o.headers.Add(name, strings.TrimSpace(value))
	}
	if u, err := url.Parse(o.base); err == nil && u.User != nil && o.headers.Get("Authorization") == "" {
		password, _ := u.User.Password()
		r := http.Request{Header: o.headers}
		r.SetBasicAuth(u.User.Username(), password)
	}
	// Without an http.Client there are no redirects. They may lead anywhere, for example to a page for people to log in.
	o.transport = http.Transport{
		MaxConnsPerHost: line.Connections, MaxIdleConnsPerHost: line.Connections, IdleConnTimeout: time.Minute,
		MaxResponseHeaderBytes: 64 << 10, DisableCompression: true,
		Protocols: new(http.Protocols),
	}
	o.transport.Protocols.SetHTTP1(true) // without HTTP/2 the number of connections limits the number of requests
	o.open, o.close = context.WithCancel(context.Background())
	o.more.L = &o.mu
	return o
}

// Load implements origin.Origin.
func (o *httpOrigin) Load(key origin.Key, done func(origin.Found, error)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.waiting = append(o.waiting, httpLoad{key, time.Now().Add(o.line.Timeout), done})
	if len(o.waiting) > o.idle && o.workers < o.line.Connections {
		o.workers++
		go o.work()
	}
	o.more.Signal()
}

// work loads keys until the origin is closed. The keys wait in the order of their deadlines, so a worker is free for each key
// before its deadline, or soon after it.
func (o *httpOrigin) work() {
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
		o.waiting[0] = httpLoad{}
		o.waiting = o.waiting[1:]
		o.mu.Unlock()
		l.done(o.load(l.key, l.deadline))
	}
}

func (o *httpOrigin) load(key origin.Key, deadline time.Time) (found origin.Found, err error) {
	target, ok := o.target(key)
	if !ok {
		return origin.Found{Unasked: true}, nil
	}
	ctx, cancel := context.WithDeadline(o.open, deadline)
	defer cancel()
	request, err := o.request(ctx, http.MethodGet, target, nil)
	if err != nil {
		return origin.Found{Unasked: true}, err
	}
	reply, err := o.transport.RoundTrip(request)
	if err != nil {
		return found, o.fault(err)
	}
	defer reply.Body.Close()
	switch reply.StatusCode {
	case http.StatusOK, http.StatusNonAuthoritativeInfo, http.StatusNoContent:
	case http.StatusNotFound, http.StatusGone:
		_, _ = io.CopyN(io.Discard, reply.Body, 4<<10) // so that the connection can be used again
		return found, nil
	default:
		_, _ = io.CopyN(io.Discard, reply.Body, 4<<10)
		reason := fmt.Sprintf("the service replied %q", reply.Status)
		if refusesKey(reply.StatusCode) {
			return found, origin.Refused{Reason: reason}
		}
		return found, errors.New(reason)
	}
	value, err := io.ReadAll(io.LimitReader(reply.Body, maxOriginValue+1))
	if err != nil {
		return found, o.fault(err)
	}
	if len(value) > maxOriginValue {
		return found, origin.Refused{Reason: fmt.Sprintf("the value has more than %d bytes", maxOriginValue)}
	}
	return origin.Found{Exists: true, Value: value, TTL: lifetime(reply.Header)}, nil
}

// request returns a request with the headers of the line.
func (o *httpOrigin) request(ctx context.Context, method, target string, body io.Reader) (*http.Request, error) {
	if len(target) > maxOriginURL {
		return nil, origin.Refused{Reason: "the key is too long for a URL"}
	}
	request, err := http.NewRequestWithContext(ctx, method, target, body)
	if err != nil {
		return nil, origin.Refused{Reason: "the key does not make a valid URL"}
	}
	for name, values := range o.headers {
		request.Header[name] = values
	}
	if host := o.headers.Get("Host"); host != "" {
		request.Host = host
	}
	return request, nil
}

// refusesKey reports whether a status refuses a single key. The others from 400 to 499 concern all keys, because they are about the
// credentials in the settings or the load of the service.
func refusesKey(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusProxyAuthRequired,
		http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return false
	}
	return status/100 == 4
}

// target returns the URL of a key. ok is false if no such key can exist, because its path would lead to another place, for
// example to the list of all keys if a star matches nothing.
func (o *httpOrigin) target(key origin.Key) (_ string, ok bool) {
	for _, star := range key.Stars {
		if len(star) == 0 {
			return "", false
		}
	}
	path := fill(o.path, key.Stars, url.PathEscape)
	for segment := range strings.SplitSeq(path, "/") {
		if segment == "." || segment == ".." {
			return "", false
		}
	}
	if o.query != "" {
		path += "?" + fill(o.query, key.Stars, url.QueryEscape)
	}
	return o.base + path, true
}

// fill replaces $1, $2, ... by the escaped texts of the stars.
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

// fault returns the error that clients and the log show.
func (o *httpOrigin) fault(err error) error {
	switch {
	case o.open.Err() != nil:
		return origin.ErrClosed
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("no answer within %s", o.line.Timeout)
	}
	return err
}

// lifetime returns the TTL of origin.Found that the headers of a reply give.
func lifetime(h http.Header) time.Duration {
	given, shared := time.Duration(0), false
	for directive := range strings.SplitSeq(strings.ToLower(strings.Join(h.Values("Cache-Control"), ",")), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(directive), "=")
		switch name {
		case "no-store", "no-cache":
			return -1
		case "max-age", "s-maxage":
			seconds, err := strconv.ParseUint(strings.Trim(value, `"`), 10, 31)
			if err != nil || shared && name == "max-age" {
				continue // s-maxage has precedence in a shared cache
			}
			age, _ := strconv.ParseUint(h.Get("Age"), 10, 31)
			shared = name == "s-maxage"
			if given = time.Duration(int64(seconds)-int64(age)) * time.Second; given <= 0 {
				given = -1
			}
		}
	}
	return given
}

// Follow implements origin.Origin. The settings exclude it.
func (o *httpOrigin) Follow(origin.Follower) {}

// Triggers implements origin.Origin.
func (o *httpOrigin) Triggers(done func(string, error)) { go done("", origin.ErrNoTriggers) }

// List implements origin.Origin.
func (o *httpOrigin) List(_ string, _ []byte, done func([][]byte, []byte, error)) {
	go done(nil, nil, origin.ErrNoList)
}

// Close implements origin.Origin.
func (o *httpOrigin) Close() {
	o.close()
	o.mu.Lock()
	o.more.Broadcast()
	o.mu.Unlock()
	o.transport.CloseIdleConnections()
}

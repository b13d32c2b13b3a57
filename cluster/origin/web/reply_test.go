package web

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config"
)

// headers parses lines of the form Name: value, with a | between them.
func headers(lines string) http.Header {
	h := http.Header{}
	for line := range strings.SplitSeq(lines, "|") {
		name, value, _ := strings.Cut(line, ": ")
		h.Add(name, value)
	}
	return h
}

func TestFreshnessIsThatOfASharedCache(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		headers string
		ttl     time.Duration
		firm    bool
	}{
		{"Age: 5", 0, false},
		{"Cache-Control: max-age=60|Age: 20", 40 * time.Second, false},
		{"Cache-Control: max-age=60|Cache-Control: Private", -1, false},
		{"Cache-Control: max-age=60|Vary: accept, *", -1, false},
		{"Cache-Control: max-age=60, must-revalidate", time.Minute, true},
		{"Cache-Control: s-maxage=5, max-age=60", 5 * time.Second, true},
		{"Cache-Control: max-age=soon", -1, false},
		{"Cache-Control: max-age=99999999999999999999", (1<<31 - 1) * time.Second, false},
		{"Cache-Control: max-age=60|Expires: 0", time.Minute, false},
		{"Expires: 0", -1, false},
		{"Expires: Thu, 01 Jan 2026 11:59:59 GMT", -1, false},
		{"Expires: Thu, 01 Jan 2026 12:01:00 GMT", time.Minute, false},
		{"Expires: Thu, 01 Jan 2026 11:01:00 GMT|Date: Thu, 01 Jan 2026 11:00:00 GMT|Age: 1", 59 * time.Second, false},
	} {
		ttl, firm := freshness(headers(tt.headers), now)
		assert.Equal(t, tt.ttl, ttl, tt.headers)
		assert.Equal(t, tt.firm, firm, tt.headers)
	}
}

func TestAValueHasNoContentCoding(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	fmt.Fprint(w, "19.90")
	require.NoError(t, w.Close())
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Encoding", r.URL.Path[1:])
		_, _ = w.Write(packed.Bytes())
	}))
	defer service.Close()
	line := "* " + service.URL + "/$1 timeout 1m"
	found, err := loadFrom(t, line, "gzip")
	require.NoError(t, err)
	assert.Equal(t, "19.90", string(found.Value))
	for _, coding := range []string{"br", "deflate", "gzip,gzip"} {
		_, err = loadFrom(t, line, coding)
		assert.ErrorContains(t, err, "refused: the value cannot be decoded", coding)
	}
}

func TestAKeyStaysOneSegmentOfThePath(t *testing.T) { // origin:O14
	o := openHTTP(config.Origin{URL: "http://h/v1/$1?q=$2"})
	defer o.Close()
	target := func(path, query string) (string, error) {
		return o.target(origin.Key{Stars: [][]byte{[]byte(path), []byte(query)}})
	}
	for _, star := range []string{"../a", "a/b", "/", `..\a`, "..", ".", "..;x", ".. ", "...", "..\x00", "%2e%2E", "a%2f..%2fb"} {
		_, err := target(star, "x")
		assert.Error(t, err, "%q", star)
	}
	got, err := target("a..b;%2F", "../c")
	require.NoError(t, err)
	assert.Equal(t, "http://h/v1/a..b%3B%252F?q=..%2Fc", got)
}

// serveOrigin returns the origin for a service, and the key a.
func serveOrigin(t *testing.T, headers []string, serve http.HandlerFunc) (*webOrigin, origin.Key) {
	service := httptest.NewServer(serve)
	t.Cleanup(service.Close)
	o := openHTTP(config.Origin{URL: service.URL + "/$1", Headers: headers, Timeout: time.Minute, Connections: 1})
	t.Cleanup(o.Close)
	return o, origin.Key{Name: []byte("a"), Stars: [][]byte{[]byte("a")}}
}

func TestAServiceGetsThePauseThatItAsksFor(t *testing.T) {
	var requests atomic.Int32
	o, key := serveOrigin(t, nil, func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Retry-After", "86400")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	assert.EqualError(t, o.check(key), `the service replied "429 Too Many Requests"`)
	_, err := o.load(key, time.Now().Add(time.Minute))
	assert.ErrorContains(t, err, "asked for a pause of 10m0s")
	assert.ErrorIs(t, o.store(&origin.Write{Key: key}, "1"), origin.ErrNotSent)
	assert.EqualValues(t, 1, requests.Load())
	o.pause.Load().until = time.Now()
	assert.Error(t, o.check(key))
	assert.EqualValues(t, 2, requests.Load())
}

func TestAServiceWithoutHEADIsCheckedWithGET(t *testing.T) {
	o, key := serveOrigin(t, nil, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(map[string]int{http.MethodHead: http.StatusNotImplemented, http.MethodGet: http.StatusBadGateway}[r.Method])
	})
	assert.NoError(t, o.check(key))
	assert.EqualError(t, o.check(key), `the service replied "502 Bad Gateway"`)
}

func TestAPUTHasAContentType(t *testing.T) {
	for _, tt := range []struct {
		headers     []string
		value, want string
	}{
		{nil, `{"a":1}`, "application/json"},
		{nil, "{19.90", "text/plain; charset=utf-8"},
		{nil, "\xff", "application/octet-stream"},
		{[]string{"content-type: image/png"}, "{}", "image/png"},
	} {
		o, key := serveOrigin(t, tt.headers, func(_ http.ResponseWriter, r *http.Request) {
			assert.Equal(t, []string{tt.want}, r.Header["Content-Type"])
		})
		assert.NoError(t, o.store(&origin.Write{Key: key, Value: []byte(tt.value)}, "1"))
	}
}

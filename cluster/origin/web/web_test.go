package web

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config"
)

// loadFrom opens an origin with the settings in a line, loads a key and returns the result.
func loadFrom(t *testing.T, line, key string) (origin.Found, error) {
	cfg, err := config.Load([]string{"--origin " + line}, nil, nil)
	require.NoError(t, err)
	o, err := Open(cfg.Origins[0], nil)
	require.NoError(t, err)
	defer o.Close()
	stars, ok := origin.NewPattern(cfg.Origins[0].Pattern).Match(nil, []byte(key))
	require.True(t, ok)
	type result struct {
		found origin.Found
		err   error
	}
	results := make(chan result, 1)
	o.Load(origin.Key{Name: []byte(key), Stars: stars}, func(f origin.Found, err error) { results <- result{f, err} })
	r := <-results
	return r.found, r.err
}

func TestHTTPReplies(t *testing.T) { // origin:O14
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/missing":
			http.NotFound(w, r)
		case "/v1/moved":
			http.Redirect(w, r, "/v1/a", http.StatusFound)
		case "/v1/broken":
			w.WriteHeader(http.StatusInternalServerError)
		case "/v1/cached":
			w.Header().Set("Cache-Control", "public, max-age=60")
			w.Header().Set("Age", "20")
		case "/v1/notyet":
			w.Header().Set("Cache-Control", "no-cache")
			w.WriteHeader(http.StatusNotFound)
		case "/v1/dynamic":
			w.Header().Set("Cache-Control", "no-store")
		}
		fmt.Fprintf(w, "%s %s %s", r.Method, r.RequestURI, r.Header.Get("Authorization"))
	}))
	defer service.Close()
	line := "price:* " + service.URL + `/v1/$1?x=$1 header "Authorization: Bearer t" timeout 1m`
	exists := func(value string, ttl time.Duration) origin.Found {
		return origin.Found{Exists: true, Value: []byte(value), TTL: ttl}
	}
	for _, tt := range []struct {
		key   string
		want  origin.Found
		fault string
	}{
		{"price:a", exists("GET /v1/a?x=a Bearer t", 0), ""},
		{"price:a b..?#%00\x00&", exists("GET /v1/a%20b..%3F%23%2500%00&?x=a+b..%3F%23%2500%00%26 Bearer t", 0), ""},
		{"price:..", origin.Found{Unasked: true}, ""},
		{"price:", origin.Found{Unasked: true}, ""},
		{"price:.", origin.Found{Unasked: true}, ""},
		{"price:missing", origin.Found{}, ""},
		{"price:cached", exists("GET /v1/cached?x=cached Bearer t", 40*time.Second), ""},
		{"price:dynamic", origin.Found{Exists: true, Value: []byte("GET /v1/dynamic?x=dynamic Bearer t"), Once: true}, ""},
		{"price:notyet", origin.Found{Once: true}, ""},
		{"price:moved", origin.Found{}, `the service replied "302 Found"`},
		{"price:broken", origin.Found{}, `the service replied "500 Internal Server Error"`},
		{"price:" + strings.Repeat("x", 1<<20), origin.Found{Unasked: true}, "refused: the key is too long for a URL"},
	} {
		found, err := loadFrom(t, line, tt.key)
		assert.Equal(t, tt.want, found, "%.30q", tt.key)
		if tt.fault != "" {
			assert.EqualError(t, err, tt.fault)
		} else {
			assert.NoError(t, err)
		}
	}
}

func TestAnHTTPServiceCanRefuseAKey(t *testing.T) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(r.URL.Path[1:])
		w.WriteHeader(status)
	}))
	defer service.Close()
	for status, outage := range map[string]bool{
		"400": false, "405": false, "414": false, "422": false, "451": false,
		"302": true, "401": true, "403": true, "407": true, "408": true, "425": true, "429": true, "500": true, "503": true,
	} {
		_, err := loadFrom(t, "* "+service.URL+"/$1 timeout 1m", status)
		assert.ErrorContains(t, err, `the service replied "`+status)
		assert.Equal(t, outage, origin.IsOutage(err), status)
	}
}

func TestAnHTTPLoadEndsAfterItsTimeout(t *testing.T) {
	ended := make(chan struct{})
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-ended }))
	defer service.Close()
	defer close(ended)
	_, err := loadFrom(t, "* "+strings.Replace(service.URL, "http://", "http://me:secret@", 1)+"/$1 timeout 20ms", "a")
	assert.EqualError(t, err, "no answer within 20ms")
	_, err = loadFrom(t, "* http://me:secret@127.0.0.1:1/$1 timeout 1m", "a")
	assert.ErrorContains(t, err, "connection refused")
	assert.NotContains(t, err.Error(), "secret")
}

func TestHTTPLoadsWaitForAConnection(t *testing.T) {
	silent, ended := make(chan struct{}), make(chan struct{})
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-silent:
			user, password, _ := r.BasicAuth()
			fmt.Fprint(w, user, " ", password)
		case <-ended:
		}
	}))
	defer service.Close()
	defer close(ended)
	load := func(timeout string, loads int) (results chan string) {
		cfg, err := config.Load([]string{"--origin * " + strings.Replace(service.URL, "http://", "http://me:secret@", 1) + "/$1 connections 2 timeout " + timeout}, nil, nil)
		require.NoError(t, err)
		o, err := Open(cfg.Origins[0], nil)
		require.NoError(t, err)
		t.Cleanup(o.Close)
		results = make(chan string, loads)
		for range loads {
			o.Load(origin.Key{Name: []byte("a"), Stars: [][]byte{[]byte("a")}}, func(f origin.Found, err error) {
				results <- fmt.Sprintf("%s %v", f.Value, err)
			})
		}
		return results
	}
	late := load("20ms", 5)
	for range 5 {
		assert.Equal(t, " no answer within 20ms", <-late)
	}
	served := load("1m", 5)
	close(silent)
	for range 5 {
		assert.Equal(t, "me secret <nil>", <-served)
	}
}

// BenchmarkWebMisses loads keys with 8 connections from a web service in the same process, while a number of clients wait for a key
// each. The metric x/loop compares the keys per second with those of 8 loops that only call http.Get. Both run in turn in short
// slices.
func BenchmarkWebMisses(b *testing.B) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("19.90")) }))
	defer service.Close()
	const connections, slice = 8, 1000
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections}}
	defer client.CloseIdleConnections()
	loops := func() {
		var wg sync.WaitGroup
		for range connections {
			wg.Go(func() {
				for i := range slice / connections {
					r, err := client.Get(service.URL + "/" + strconv.Itoa(i))
					if err != nil {
						b.Error(err)
						return
					}
					_, _ = io.Copy(io.Discard, r.Body)
					_ = r.Body.Close()
				}
			})
		}
		wg.Wait()
	}
	cfg, err := config.Load([]string{"--origin price:* " + service.URL + "/$1 timeout 1m"}, nil, nil)
	require.NoError(b, err)
	o, err := Open(cfg.Origins[0], nil)
	require.NoError(b, err)
	defer o.Close()
	for _, clients := range []int{8, 100} {
		b.Run("clients="+strconv.Itoa(clients), func(b *testing.B) {
			done := make(chan error, clients)
			loads := func() {
				for i := range slice {
					if i >= clients {
						require.NoError(b, <-done)
					}
					key := []byte(strconv.Itoa(i))
					o.Load(origin.Key{Name: key, Stars: [][]byte{key}}, func(_ origin.Found, err error) { done <- err })
				}
				for range clients {
					require.NoError(b, <-done)
				}
			}
			var ours, theirs time.Duration
			for range 1 + b.N/slice {
				began := time.Now()
				loads()
				middle := time.Now()
				loops()
				ours += middle.Sub(began)
				theirs += time.Since(middle)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(slice*(1+b.N/slice))/ours.Seconds(), "keys/s")
			b.ReportMetric(float64(theirs)/float64(ours), "x/loop")
		})
	}
}

func openHTTP(line config.Origin) *webOrigin {
	o, _ := Open(line, nil) // it has no errors
	return o.(*webOrigin)
}

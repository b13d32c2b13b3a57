package web

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config"
)

func TestHTTPStores(t *testing.T) { // origin:O14
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got := r.Method + " " + r.RequestURI + " " + r.Header.Get("Idempotency-Key") + " " + string(body)
		switch r.URL.Path {
		case "/v1/missing":
			http.NotFound(w, r)
		case "/v1/broken":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "/v1/wrong":
			http.Error(w, "want a price\nor nothing", http.StatusUnprocessableEntity)
		case "/v1/a":
			assert.Equal(t, "PUT /v1/a box-7 19.90", got)
			w.WriteHeader(http.StatusCreated)
		case "/v1/b":
			assert.Equal(t, "DELETE /v1/b box-7 ", got)
		default:
			t.Errorf("unexpected request: %s", got)
		}
	}))
	cfg, err := config.Load([]string{"--origin price:* " + service.URL + "/v1/$1 write through"}, nil, nil)
	require.NoError(t, err)
	o, err := Open(cfg.Origins[0], nil)
	require.NoError(t, err)
	defer o.Close()
	store := func(key string, w origin.Write) string {
		w.Key = origin.Key{Name: []byte("price:" + key), Stars: [][]byte{[]byte(key)}}
		done := make(chan error)
		o.Store("box", 6, 7, []origin.Write{w}, func(_ int, err error) { done <- err })
		if err := <-done; err != nil {
			return err.Error()
		}
		return ""
	}
	price := origin.Write{Value: []byte("19.90")}
	for _, tt := range []struct {
		key   string
		write origin.Write
		want  string
	}{
		{"a", price, ""},
		{"b", origin.Write{Delete: true}, ""},
		{"missing", origin.Write{Delete: true}, ""},
		{"missing", price, "refused: 404 Not Found 404 page not found"},
		{"wrong", price, "refused: 422 Unprocessable Entity want a price"},
		{"broken", price, `the service replied "503 Service Unavailable"`},
		{"..", origin.Write{Delete: true}, ""},
		{"..", price, "refused: the key leads to another path"},
		{"a", origin.Write{Fields: [][]byte{nil, nil}}, "refused: a web service can have strings only"},
	} {
		assert.Equal(t, tt.want, store(tt.key, tt.write), tt.key)
	}
	service.Close()
	cfg, err = config.Load([]string{"--origin price:* http://127.0.0.1:1/$1 write through"}, nil, nil)
	require.NoError(t, err)
	down, err := Open(cfg.Origins[0], nil)
	require.NoError(t, err)
	defer down.Close()
	done := make(chan error)
	down.Store("box", 6, 7, []origin.Write{price}, func(_ int, err error) { done <- err })
	assert.ErrorIs(t, <-done, origin.ErrNotSent)
}

package netio

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// bundleFiles returns the files of a bundle by their names.
func bundleFiles(t *testing.T, bundle string) map[string]string {
	t.Helper()
	z, err := zip.NewReader(strings.NewReader(bundle), int64(len(bundle)))
	require.NoError(t, err)
	files := map[string]string{}
	for _, f := range z.File {
		assert.Greater(t, f.Modified.Year(), 1980, "the file %s has no time", f.Name)
		r, err := f.Open()
		require.NoError(t, err)
		text, err := io.ReadAll(r)
		require.NoError(t, err)
		if packed, err := gzip.NewReader(bytes.NewReader(text)); err == nil { // a profile
			text, err = io.ReadAll(packed)
			require.NoError(t, err)
		}
		files[f.Name] = string(text)
	}
	return files
}

// TestABundleHasNoSecrets plants passwords, keys and values wherever the server could show them.
func TestABundleHasNoSecrets(t *testing.T) {
	simtest.Slow(t)
	n := startNode(t, "tcp", "--requirepass", "planted1", "--slowlog-log-slower-than", "0", "--origin", "none:*", "http://user:planted2@127.0.0.1:1/$1")
	n.server.RecentLog = func() []byte {
		return []byte(`level=WARN msg="large value" key=planted3 node=a` + "\n" + `msg=x key="planted 4" command="set planted5"` + "\n" +
			`{"msg":"x","key":"planted \"6","node":"b"}` + "\n" + `error="offset 7: key \"planted7\" is in database 3"` + "\n")
	}
	n.ask("AUTH", "planted1")
	n.ask("AUTH", "planted8")
	n.ask("SET", "planted9", "planted10")
	n.ask("GET", "planted9")
	n.ask("planted11", "x")
	n.ask("CONFIG", "SET", "requirepass", "planted12")
	w := startHTTP(t, n)
	r, err := http.NewRequest(http.MethodGet, "http://"+w.addr+"/api/bundle", nil)
	require.NoError(t, err)
	r.SetBasicAuth("default", "planted12")
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Do(r)
	require.NoError(t, err)
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, reply.StatusCode, "%s", body)

	files := bundleFiles(t, string(body))
	for name, text := range files {
		assert.NotContains(t, text, "planted", name)
	}
	for name, want := range map[string]string{
		"info.txt": "redis_version:", "settings.txt": "requirepass (hidden)\n", "slowlog.txt": "us set #", "latency.txt": "> LATENCY HISTOGRAM\n",
		"samples.txt": "> HEALTH SAMPLES", "log.txt": "node=a\n", "heap.pprof": "", "cpu.pprof": "", "goroutine.pprof": "",
	} {
		require.Contains(t, files, "server/"+name)
		assert.Contains(t, files["server/"+name], want, name)
	}
	assert.Equal(t, 2, strings.Count(files["server/slowlog.txt"], " "+hashIn(files["server/slowlog.txt"])), "SET and GET have the same key")
	status, _ := w.get("/api/bundle")
	assert.Equal(t, http.StatusUnauthorized, status)
}

// hashIn returns the first hash in a text.
func hashIn(text string) string {
	_, after, _ := strings.Cut(text, "#")
	return "#" + after[:12]
}

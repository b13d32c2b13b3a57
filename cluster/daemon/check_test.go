package daemon

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
)

// contents returns the files below a directory.
func contents(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			var text []byte
			text, err = os.ReadFile(name)
			all[name] = string(text)
		}
		return err
	}))
	return all
}

// runOnce runs the program until it ends by itself.
func runOnce(t *testing.T, args ...string) (status int, output string) {
	t.Chdir(".")
	var out bytes.Buffer
	status = run(args, nil, &out, &out)
	return status, out.String()
}

func TestCheckFailsWhereAStartFails(t *testing.T) {
	simtest.Slow(t)
	ports := porttest.Free(t, 2)
	port, peers, other := strconv.Itoa(ports[0]), strconv.Itoa(ports[0]+10_000), strconv.Itoa(ports[1])
	const sharded, alone = "--cluster --shards 1 --shutdown-delay 0", "--appendonly yes"
	for _, tt := range []struct{ earlier, file, flags, want string }{
		{sharded, "", "--replicated", "the write-ahead log of a sharded cluster"},
		{sharded, "", "--http-port " + peers, "cluster-port: http-port already uses"},
		{alone, "", "--replicated --origin a:* http://127.0.0.1:" + other + "/$1", "have not reached its origins"},
		{"", "", "--replicated --http-port " + peers, "cluster-port: http-port already uses"},
		{"", "", "--http-bind 192.0.2.1 --http-port " + other, "http-bind: "},
		{"", "", "--bind -192.0.2.1", "no address to listen on"},
		{"", "", "--unixsocket s --unixsocketgroup nosuchgroup", "unixsocketgroup: "},
		{"", "", "--unixsocket " + strings.Repeat("s", 120), "unixsocket: the path is too long"},
		{"", "s", "--unixsocket s", "unixsocket: s exists and is not a socket"},
		{"", "", "--logfile .", "logfile: "},
		{"", "log", alone, "a directory named log"},
	} {
		d := newDirectory(t)
		if tt.earlier != "" {
			p := startProgram(t, append([]string{"--dir", d.path}, strings.Fields(tt.earlier)...)...)
			p.ask("SET k v", "SHUTDOWN NOSAVE")
			<-p.ended
		}
		if tt.file != "" {
			d.write(tt.file, "")
		}
		before := contents(t, d.path)
		args := append([]string{"--dir", d.path, "--port", port}, strings.Fields(tt.flags)...)
		status, out := runOnce(t, append(args, "--check")...)
		assert.Equal(t, exitUsage, status, tt.flags)
		assert.True(t, strings.Contains(out, tt.want), "%s: got %q, want %q", tt.flags, out, tt.want)
		assert.True(t, assert.ObjectsAreEqual(before, contents(t, d.path)), "%s: --check has changed files", tt.flags)
		status, _ = runOnce(t, args...)
		assert.Equal(t, exitFailed, status, "the start with %s", tt.flags)
	}
}

func TestCheckPassesWhereAStartWorks(t *testing.T) {
	d := newDirectory(t)
	d.serve("PING", "--appendonly", "yes")
	port := porttest.Free(t, 1)[0]
	for _, flags := range []string{
		"--replicated",
		"--http-port " + strconv.Itoa(port+10_000), // a standalone server has no cluster port
		"--bind 127.0.0.1 -192.0.2.1 --logfile " + os.DevNull,
	} {
		out := d.check(append([]string{"--port", strconv.Itoa(port)}, strings.Fields(flags)...)...)
		assert.Contains(t, out, "the settings are valid", flags)
		assert.NotContains(t, out, "in use", flags)
	}
}

func TestCheckLeavesARunningServerAlone(t *testing.T) {
	d := newDirectory(t)
	port := porttest.Free(t, 1)[0]
	flags := []string{"--dir", d.path, "--port", strconv.Itoa(port), "--appendonly", "yes", "--unixsocket", "s"}
	p := startProgram(t, flags...)
	p.addr = porttest.Address(port)
	socket, err := os.Lstat("s")
	require.NoError(t, err)
	out := d.check(flags...)
	assert.Contains(t, out, "warning: port: "+p.addr+" is in use")
	assert.Contains(t, out, "the settings are valid")
	after, err := os.Lstat("s")
	require.NoError(t, err)
	assert.True(t, os.SameFile(socket, after))
	assert.Equal(t, "+OK\r\n", p.ask("SET k v", "SHUTDOWN NOSAVE"))
	<-p.ended
}

func TestCheckTriesEachOriginOnce(t *testing.T) {
	var requests atomic.Int32
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if r.URL.Path == "/closed/0/0" {
			w.WriteHeader(http.StatusUnauthorized)
		} else {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer service.Close()
	down := porttest.Address(porttest.Free(t, 1)[0])
	out := newDirectory(t).check("--origin", "open:*", service.URL+"/open/$1",
		"--origin", "closed:*:*", service.URL+"/closed/$1/$2", "--origin", "down:*", "redis://:s3cret@"+down)
	assert.Contains(t, out, `warning: origin closed:*:* cannot load the key closed:0:0: the service replied "401`)
	assert.Contains(t, out, "warning: origin down:* cannot load the key down:0: ")
	assert.NotContains(t, out, "warning: origin open:*")
	assert.NotContains(t, out, "s3cret")
	assert.Contains(t, out, "the settings are valid", "a server starts while its origins are down")
	assert.EqualValues(t, 2, requests.Load())
}

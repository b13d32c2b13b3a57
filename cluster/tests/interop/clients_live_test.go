//go:build clients

package interop

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These tests run programs that use real client libraries against a node:
//
//	go test ./cluster/tests/interop -tags clients -run RealClients
//
// The libraries come from the registries of their languages, and are installed in temporary directories, so
// this module does not depend on them. Debian's libraries must be installed before. .ci/run prints which
// libraries it skips, and why.
var clientsWanted = flag.String("clients", "", "real clients to run, with commas; all of them by default")

// realClient is a client library with a test program. Each program connects in the library's usual way and
// sends a pipeline of 10,000 commands. It writes and reads a value of 10 MB. If the library supports
// client-side caching, the program reads 100 keys from that cache until another connection changes them. The programs for
// queues of jobs run 75 jobs instead, and cut all connections three times.
type realClient struct {
	name     string
	source   string   // files in testdata/clients, with spaces; the first is the program
	setup    []string // install the library in a new directory that contains the program
	run      []string // followed by host and port
	versions int      // protocol versions that the program tests; 0: its subject is not the protocol
	tracking bool
}

var realClients = []realClient{
	goClient("go-redis", "goredis.go.txt", "github.com/redis/go-redis/v9@v9.24.1", 2, true),
	goClient("rueidis", "rueidis.go.txt", "github.com/redis/rueidis@v1.0.80", 2, true),
	goClient("redigo", "redigo.go.txt", "github.com/gomodule/redigo@v1.9.3", 1, false),
	pyClient("redis-py", "redispy.py", "redis==8.2.1", 2, true),
	{"redis-py of Debian", "redispy.py", nil, []string{"/usr/bin/python3", "redispy.py"}, 1, false},
	{"ioredis", "ioredis.js", []string{"npm install --silent --no-save ioredis@6.2.0"}, []string{"node", "ioredis.js"}, 1, false},
	{"node-redis", "noderedis.js", []string{"npm install --silent --no-save redis@6.4.0"}, []string{"node", "noderedis.js"}, 2, true},
	{"Redis.pm", "redis.pl", nil, []string{"perl", "redis.pl"}, 1, false},
	{"phpredis", "redis.php", nil, []string{"php", "redis.php"}, 1, false},
	{"redis-rb", "redis.rb", nil, []string{"ruby", "redis.rb"}, 1, false},
	{"hiredis", "hiredis.c.txt", []string{"gcc -x c -O1 -o hiredis hiredis.c.txt -lhiredis"}, []string{"./hiredis"}, 1, false},
	pyClient("django-redis", "djangoredis.py", "django-redis==7.0.0 redis==8.2.1", 0, false),
	pyClient("Celery", "celeryjobs.py", "celery[redis]==5.7.0 kombu==5.7.0 redis==8.2.1", 0, false),
	pyClient("RQ", "rqjobs.py", "rq==3.1.0 redis==8.2.1", 0, false),
	{"Bull", "bulljobs.js", []string{"npm install --silent --no-save bull@4.16.5"}, []string{"node", "bulljobs.js"}, 0, false},
	{"BullMQ", "bullmqjobs.js", []string{"npm install --silent --no-save bullmq@6.9.14 ioredis@6.2.0"}, []string{"node", "bullmqjobs.js"}, 0, false},
	{"redlock", "redlock.js", []string{"npm install --silent --no-save redlock@4.2.0 ioredis@6.2.0"}, []string{"node", "redlock.js"}, 0, false},
	pyClient("locks of redis-py", "scripts.py", "redis==8.2.1", 0, false),
	goClient("redis_rate and redsync", "limits.go.txt", "github.com/redis/go-redis/v9@v9.24.1 github.com/go-redis/redis_rate/v10@v10.0.1 github.com/go-redsync/redsync/v4@v4.18.2", 0, false),
	{"Sidekiq", "sidekiqjobs.rb", nil, []string{"ruby", "sidekiqjobs.rb"}, 0, false},
}

func pyClient(name, source, packages string, versions int, tracking bool) realClient {
	return realClient{name, source, []string{"python3 -m venv venv", "venv/bin/pip install --quiet " + packages}, []string{"venv/bin/python", source}, versions, tracking}
}

func goClient(name, source, module string, versions int, tracking bool) realClient {
	return realClient{name, source, []string{"cp " + source + " main.go", "go mod init client", "go get " + module, "go build -o client ."}, []string{"./client"}, versions, tracking}
}

func TestRealClients(t *testing.T) { // seed:P1, seed:P5, seed:C7, seed:C10, conv:M6, conv:B7
	var all []string
	for _, c := range realClients {
		all = append(all, c.name)
	}
	wanted := all
	if *clientsWanted != "" {
		wanted = strings.Split(*clientsWanted, ",")
		for _, name := range wanted {
			require.Contains(t, all, name)
		}
	}
	for _, c := range realClients {
		if slices.Contains(wanted, c.name) {
			t.Run(c.name, c.test)
		}
	}
}

func (c *realClient) test(t *testing.T) {
	t.Parallel()
	said := c.start(t, startNode(t, "tcp", "--save", "").addr.String())
	t.Logf("%s:\n%s", c.name, said)
	c.check(t, said)
}

// start installs the library, runs the program with the address of a server, and returns its output.
func (c *realClient) start(t *testing.T, address string) (said string) {
	dir := t.TempDir()
	for name := range strings.FieldsSeq(c.source) {
		text, err := os.ReadFile(filepath.Join("testdata/clients", name))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	do := func(words ...string) string {
		cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GOFLAGS=-mod=mod -modcacherw", "GOWORK=off")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%q:\n%s", words, out)
		return string(out)
	}
	for _, line := range c.setup {
		do(strings.Fields(line)...)
	}
	host, port, _ := strings.Cut(address, ":")
	return do(append(slices.Clone(c.run), host, port)...)
}

func (c *realClient) check(t *testing.T, said string) {
	counts := map[string]int{}
	for _, line := range regexp.MustCompile(`(?m)^(pipeline 10000|large 10485760|tracking 100|done)$`).FindAllString(said, -1) {
		counts[line]++
	}
	want := map[string]int{"done": 1}
	if c.versions > 0 {
		want["pipeline 10000"], want["large 10485760"] = c.versions, c.versions
	}
	if c.tracking {
		want["tracking 100"] = 1
	}
	assert.Equal(t, want, counts)
}

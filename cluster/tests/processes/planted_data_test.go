//go:build processes

package processes

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// plantedCommands put the marker, for which @ stands, wherever an application can. Many of them fail on purpose.
var plantedCommands = [][]string{
	{"CLIENT", "SETNAME", "@name"},
	{"CLIENT", "SETINFO", "LIB-NAME", "@library"},
	{"HSET", "@hash", "@field", "@value"},
	{"INCR", "@hash"},
	{"XREADGROUP", "GROUP", "@group", "@consumer", "STREAMS", "@stream", ">"},
	{"@command", "@argument"},
	{"CONFIG", "SET", "@setting", "@value"},
	{"PUBLISH", "@channel", "@message"},
	{"EVAL", "@ is no Lua", "0"},
	{"EVAL", "error('@error')", "0"},
	{"EVAL", "return redis.error_reply(KEYS[1] .. ' is locked')", "1", "@lock"},
	{"EVAL", "return {err = ARGV[1]:upper() .. ' is wrong'}", "0", "@code"},
	{"EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", "0", "@logged"},
	{"FUNCTION", "LOAD", "#!lua name=@\nredis.register_function('@f', function() return redis.call('FLUSHDB') end)"},
	{"FCALL", "@f", "0"},
	{"FT.CREATE", "@index", "PREFIX", "1", "@doc:", "LANGUAGE", "tamil", "SCHEMA", "@field", "TEXT"},
	{"FT.CREATE", "@other", "PREFIX", "1", "@doc:", "LANGUAGE", "tamil", "SCHEMA", "@field", "TEXT"},
	{"ACL", "SETUSER", "app", "on", ">@password", "~@keys", "&@channels", "+get"},
	{"AUTH", "@password", "@swapped"},
}

var routes = []string{
	"GET /", "GET /console.js", "GET /console.css", "GET /metrics", "GET /healthz", "GET /readyz",
	"GET /debug/pprof/", "GET /debug/pprof/cmdline", "GET /debug/pprof/goroutine?debug=2",
	"GET /debug/pprof/heap?debug=1", "GET /api/backup", "GET /api/bundle", "PUT /api/restore", "POST /api/login",
	"POST /api/logout", "POST /api/lock", "POST /api/unlock", "POST /api/run", "POST /api/look", "POST /api/edit",
	"POST /api/copy", "POST /api/delete", "POST /api/shared",
}

// request returns the header and the body of a response. credentials is "" or "user:password@".
func (g *guarded) request(credentials, route string) string {
	method, path, _ := strings.Cut(route, " ")
	body := strings.NewReader(`{"nodes": [""], "commands": [["RANDOMKEY"]]}`)
	r, err := http.NewRequest(method, "http://"+credentials+porttest.Address(g.ports[1])+path, body)
	require.NoError(g.t, err)
	response, err := http.DefaultClient.Do(r)
	require.NoError(g.t, err)
	defer response.Body.Close()
	require.NotEqual(g.t, http.StatusNotFound, response.StatusCode, route)
	text, err := io.ReadAll(response.Body)
	require.NoError(g.t, err)
	return fmt.Sprintln(response.Header, string(text))
}

// plantData uses the server like an application with secrets, until a scraper with all rights sees them.
func (g *guarded) plantData(password string) {
	c := proctest.Connect(g.t, "tcp", porttest.Address(g.ports[0]))
	send := func(command ...string) error {
		var args []string
		for _, arg := range command {
			args = append(args, strings.ReplaceAll(arg, "@", planted))
		}
		_, err := c.Do(args...)
		return err
	}
	require.NoError(g.t, send("AUTH", password))
	proctest.Await(g.t, func() error { return send("SET", "@key", "@value") })
	for _, command := range plantedCommands {
		g.t.Log(command, send(command...))
	}
	for i := range 100 {
		require.NoError(g.t, send("SET", "api:@:response:"+strconv.Itoa(i), "@value"))
	}
	proctest.Await(g.t, func() error {
		require.Error(g.t, send("GET", "row:@"))
		return g.process.Printed("an origin is down")()
	})
	require.NoError(g.t, send("SUBSCRIBE", "@channel"))
	proctest.Await(g.t, func() error {
		metrics := g.request("default:"+password+"@", "GET /metrics")
		for _, label := range []string{`prefix="api:`, `err="`, `subject="`} {
			if !strings.Contains(metrics, label+planted) {
				return fmt.Errorf("the metrics lack the label %s%s", label, planted)
			}
		}
		return nil
	})
}

// repliesToAStranger sends each command to a port without a password.
func (g *guarded) repliesToAStranger(port int, commands []string) string {
	var replies strings.Builder
	for _, command := range commands {
		reply, err := proctest.Ask(porttest.Address(port), strings.Fields(command)...)
		fmt.Fprintln(&replies, command, reply, err)
	}
	return replies.String()
}

func TestNoDataLeavesAServerWithoutAPassword(t *testing.T) {
	const password = planted + "pass"
	const settings = "http-pprof yes\nslowlog-log-slower-than 0\nshutdown-delay 0\norigin row:* http://CLOSED/$1"
	for mode, format := range map[string]string{"standalone": "text", "replicated": "json"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			g := newGuarded(t, settings)
			g.flags = []string{"--requirepass", password, "--log-format", format}
			ports := []int{g.ports[0]}
			if mode == "replicated" {
				more := porttest.Free(t, 2)
				ports = append(ports, more[0])
				g.flags = append(g.flags, "--replicated",
					"--sentinel-port", strconv.Itoa(more[0]), "--cluster-port", strconv.Itoa(more[1]))
			}
			g.restart()
			g.plantData(password)

			assertUnplanted(t, "the bundle", strings.ToLower(g.bundle(password)))
			for _, route := range routes {
				assertUnplanted(t, route, strings.ToLower(g.request("", route)))
				assertUnplanted(t, route, strings.ToLower(g.request("default:wrong@", route)))
			}
			assert.Equal(t, 1, strings.Count(g.request("", "GET /metrics"), `duva_finding{id="index-not-stemmed"`))
			commands := append(g.commandNames(password), "HELLO 3", "INFO everything", "KEYS *", "PSUBSCRIBE *",
				"SENTINEL MASTERS", "SENTINEL REPLICAS mymaster", "SENTINEL SENTINELS mymaster")
			for _, port := range ports {
				assertUnplanted(t, "a reply", strings.ToLower(g.repliesToAStranger(port, commands)))
			}
		})
	}
}

// commandNames returns the names of all commands and subcommands.
func (g *guarded) commandNames(password string) (names []string) {
	c := proctest.Connect(g.t, "tcp", porttest.Address(g.ports[0]))
	_, err := c.Do("AUTH", password)
	require.NoError(g.t, err)
	list, err := c.Do("COMMAND", "LIST")
	require.NoError(g.t, err)
	for _, name := range list.List {
		names = append(names, strings.ReplaceAll(string(name.Text), "|", " "))
	}
	return names
}

//go:build interop

package config

import (
	"bufio"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
	"duva/resp/redistest"
)

// oracle is a redis-server on a Unix socket.
type oracle struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

func startOracle(t *testing.T, args ...string) *oracle {
	socket := filepath.Join(t.TempDir(), "s")
	standard := []string{"--port", "0", "--unixsocket", socket, "--daemonize", "no", "--dir", t.TempDir()}
	if len(args) > 0 && !strings.HasPrefix(args[0], "--") { // a settings file comes first
		standard = append(args[:1:1], standard...)
		args = args[1:]
	}
	args = append(standard, args...)
	proctest.StartServer(t, exec.Command(redistest.Redis(t), args...))
	c := proctest.Connect(t, "unix", socket)
	return &oracle{t, c, c.In}
}

// ask returns the strings of the reply, or its error or status.
func (o *oracle) ask(words ...string) []string {
	request := fmt.Sprintf("*%d\r\n", len(words))
	for _, w := range words {
		request += fmt.Sprintf("$%d\r\n%s\r\n", len(w), w)
	}
	_, err := o.conn.Write([]byte(request))
	require.NoError(o.t, err)
	first := o.line()
	if first[0] != '*' {
		return []string{first}
	}
	var n int
	_, err = fmt.Sscanf(first, "*%d", &n)
	require.NoError(o.t, err)
	all := []string{}
	for range n {
		o.line() // skip the length; no value in these tests contains a newline
		all = append(all, o.line())
	}
	return all
}

func (o *oracle) line() string {
	line, err := o.in.ReadString('\n')
	require.NoError(o.t, err)
	return strings.TrimSuffix(line, "\r\n")
}

func TestRedisRefusesInTheSameWords(t *testing.T) { // seed:C7
	o := startOracle(t)
	for _, tt := range refused {
		if tt.pairs == "maxmemory-samples 0" { // Redis allows at most 64, and Duva as many as Redis 7.0
			continue
		}
		got := o.ask(append([]string{"CONFIG", "SET"}, strings.Fields(tt.pairs)...)...)
		want := strings.TrimSuffix(tt.want, ", volatile-lhd, allkeys-lhd") // Redis lacks these policies
		assert.Equal(t, []string{"-ERR " + want}, got, tt.pairs)
	}
}

// TestRedisShowsTheSameValues gives both servers the same values, by CONFIG SET if possible and by flags
// otherwise.
func TestRedisShowsTheSameValues(t *testing.T) { // seed:C7
	for _, tt := range []struct{ name, text string }{
		{"timeout", "30"}, {"timeout", "0"}, {"tcp-keepalive", "7"}, {"maxclients", "17"}, {"hz", "100"},
		{"proto-max-bulk-len", "1gb"}, {"proto-max-bulk-len", "2MB"}, {"proto-max-bulk-len", "3000k"},
		{"client-query-buffer-limit", "5M"}, {"client-query-buffer-limit", "1048576b"},
		{"maxmemory", "1GB"}, {"maxmemory", "100"}, {"maxmemory-clients", "5%"}, {"maxmemory-clients", "0%"}, {"maxmemory-clients", "1GB"}, {"maxmemory-policy", "AllKeys-LRU"},
		{"appendfsync", "ALWAYS"}, {"save", ""}, {"save", "3600 1 60  100"}, {"protected-mode", "YES"},
		{"databases", "3"}, {"tcp-backlog", "100"}, {"port", "0"}, {"logfile", ""}, {"dbfilename", "a b.rdb"}, {"tls-port", "0"},
		{"appendonly", "no"}, {"daemonize", "no"}, {"cluster-announce-ip", "10.0.0.1"}, {"cluster-announce-port", "7"},
		{"cluster-enabled", "no"}, {"requirepass", ""}, {"key-load-delay", "100"}, {"key-load-delay", "-100"},
	} {
		o := startOracle(t, "--"+tt.name, tt.text)
		c := defaults()
		s := lookup(tt.name)
		v, err := s.parse([]string{tt.text})
		require.NoError(t, err, "%v", tt)
		s.put(c, v)
		assert.Equal(t, []string{tt.name, s.text(c)}, o.ask("CONFIG", "GET", tt.name), "%v", tt)
		if s.Runtime {
			assert.Equal(t, []string{"+OK"}, o.ask("CONFIG", "SET", tt.name, s.text(c)), "%v", tt)
			assert.Equal(t, []string{tt.name, s.text(c)}, o.ask("CONFIG", "GET", tt.name), "%v", tt)
		}
	}
}

// TestRedisTakesFlagsTheSameWay compares the reply of CONFIG GET for all settings with the same default.
func TestRedisTakesFlagsTheSameWay(t *testing.T) { // seed:S13
	for _, args := range [][]string{
		{"--timeout", "3", "--hz", "20"},
		{"--timeout 3", "--hz 20"},
		{"--TIMEOUT", "3"},
		{"--timeout", "3", "--timeout", "4"},
		{"--save", "", "--timeout", "5"},
		{"--save", "--timeout", "5"},
		{"--logfile", ""},
		{"--appendonly", "no", "--maxclients", "100"},
	} {
		args = append(args, "--save", "") // Redis drops its default save points if there is any flag
		o := startOracle(t, args...)
		c := load(t, args...)
		for _, name := range []string{"timeout", "hz", "logfile", "appendonly", "save", "databases", "tcp-keepalive",
			"proto-max-bulk-len", "client-query-buffer-limit", "maxmemory", "maxmemory-policy", "appendfsync", "dbfilename"} {
			assert.Equal(t, []string{name, value(c, name)}, o.ask("CONFIG", "GET", name), "%q", args)
		}
	}
}

func TestRedisFindsTheSameNames(t *testing.T) { // seed:C7
	o := startOracle(t, "--save", "")
	c := load(t)
	for _, patterns := range [][]string{
		{"timeout"}, {"TimeOut"}, {"TIME*"}, {"timeout", "timeou?", "t[i]meout"}, {"nosuch"}, {""}, {"data*", "nosuch"}, {"slaveo*", "replicaof"},
	} {
		var want []string
		for _, p := range c.Get(glob, patterns...) {
			want = append(want, p.Name, p.Value)
		}
		assert.ElementsMatch(t, want, o.ask(append([]string{"CONFIG", "GET"}, patterns...)...), "%q", patterns)
	}
}

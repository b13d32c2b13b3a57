//go:build interop

package interop

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// TestMonitorShowsTheSameCommandsAsRedis compares MONITOR with that of redis-server, over TCP and over a Unix
// socket.
func TestMonitorShowsTheSameCommandsAsRedis(t *testing.T) { // seed:C10
	for _, network := range []string{"unix", "tcp"} {
		var got [2]string
		for i := range got {
			var dialOne func() *testClient
			if socket := startRedis(t, "--enable-debug-command", "yes", "--maxmemory-policy", "noeviction"); i == 0 {
				dialOne = func() *testClient { return dial(t, "unix", socket) }
			} else {
				n := startNode(t, network, "--enable-debug-command", "yes")
				dialOne = n.dial
			}
			watch, act := dialOne(), dialOne()
			got[i] = watch.do("MONITOR")
			for _, args := range [][]string{
				{"SET", "a\x00\xff\t\a\b\r\n\\\"q ~\x7f", "v"}, {"get", "none"}, {"AUTH", "x"}, {"AUTH", "default", "x"}, {"HELLO", "2", "SETNAME", "me"}, {"HELLO", "3", "AUTH", "default", "secret"}, {"HELLO", "2"},
				{"CONFIG", "GET", "port"}, {"CONFIG", "SET", "requirepass", ""}, {"NOSUCH", "a"}, {"GET"}, {"CLIENT", "ID"}, {"CLIENT", "LIST"}, {"SELECT", "3"}, {"GET", "x"}, {"DEBUG", "SLEEP", "0"},
				{"INCR", "s"}, {"SET", "s", "x"}, {"INCR", "s"}, {"MSET", "a", "1", "b", "2"}, {"KEYS", "*"}, {"SCAN", "0"}, {"INFO", "server"}, {"COMMAND", "COUNT"}, {"SLOWLOG", "LEN"}, {"PING"}, {"ECHO", ""},
				{"FLUSHALL"}, {"CLIENT", "SETNAME", "x y"}, {"OBJECT", "HELP"}, {"TIME"}, {"RESET"}, {"DBSIZE"}, {"CONFIG", "SET", "maxmemory", "1"}, {"SET", "k", "v"}, {"GET", "k"}, {"CONFIG", "SET", "maxmemory", "0"}, {"QUIT"},
			} {
				act.do(args...)
			}
			watch.send("PING\r\nGET k\r\nMONITOR\r\nSELECT 1\r\nLOLWUT VERSION\r\nCLIENT REPLY OFF\r\nPING\r\nCLIENT REPLY ON\r\nPING\r\nRESET\r\nPING\r\nQUIT\r\n")
			got[i] += watch.rest()
			variable := regexp.MustCompile(`^\+\d{10}\.\d{6} \[(\d+) [^\]]*\]`)
			var lines []string
			for line := range strings.SplitAfterSeq(got[i], "\r\n") {
				lines = append(lines, variable.ReplaceAllString(line, "+T [$1 A]"))
			}
			slices.Sort(lines) // a reply to the watching client may overtake lines that other clients cause at the same time
			got[i] = strings.Join(lines, "")
		}
		assert.Equal(t, got[0], got[1])
	}
}

func TestMonitorNamesTheSocketAsRedisDoes(t *testing.T) {
	line := regexp.MustCompile(`^\+(\d+)\.\d{6} \[0 (\S+)\] "ping"\r\n$`)
	socket := startRedis(t)
	redis := dial(t, "unix", socket)
	redis.do("MONITOR")
	redis.do("ping")
	m := line.FindStringSubmatch(redis.read())
	assert.Equal(t, "unix:"+socket, m[2])
	for _, network := range []string{"unix", "tcp"} {
		n := startNode(t, network)
		ours := n.dial()
		address := ours.do("CLIENT", "INFO")
		ours.do("MONITOR")
		ours.send("ping\r\n")
		ours.read()
		m := line.FindStringSubmatch(ours.read())
		if assert.NotNil(t, m) && network == "unix" {
			assert.True(t, strings.HasPrefix(m[2], "unix:/"), m[2])
		} else {
			assert.Contains(t, address, " addr="+m[2]+" ")
		}
		assert.Contains(t, "12", m[1][:1], "seconds since 1970: %s", time.Now())
	}
}

//go:build interop

package interop

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// greetings has the first commands of real clients, exactly as they send them. Parts in braces are sent
// only if a password is required.
var greetings = []struct {
	client string
	lines  []string
}{
	{"go-redis 9.23", []string{"hello 3{ auth default secret} setname app", "client setinfo LIB-NAME go-redis(,go1.26.0)", "client setinfo LIB-VER 9.23.0", "select 2", "get none"}},
	{"go-redis 9.23 refused", []string{"hello 4{ auth default secret}", "{auth secret}", "{auth default secret}", "client setname app", "get none"}},
	{"rueidis 1.0.79", []string{"HELLO 3{ AUTH default secret}", "CLIENT SETINFO LIB-NAME rueidis", "CLIENT SETINFO LIB-VER 1.0.79", "CLIENT TRACKING ON OPTIN", "CLIENT CACHING YES", "PTTL none", "GET none",
		"CLIENT TRACKINGINFO"}},
	{"rueidis, AlwaysRESP2", []string{"{AUTH secret}", "CLIENT SETNAME me", "CLIENT SETINFO LIB-NAME rueidis", "SELECT 1", "GET none"}},
	{"redigo, redis-py 4.3, redis-rb 4.8, Redis.pm", []string{"{AUTH secret}", "CLIENT SETNAME x", "SELECT 1", "GET none"}},
	{"redis-py 5 and later", []string{"HELLO 3{ AUTH default secret}", "CLIENT SETNAME worker", "CLIENT SETINFO LIB-NAME redis-py", "CLIENT SETINFO LIB-VER 6.4.0", "SELECT 3", "GET none"}},
	{"ioredis 5", []string{"{auth secret}", "client SETINFO LIB-NAME ioredis", "client SETINFO LIB-VER 5.6.1", "info", "select 2", "client setname y", "get none"}},
	{"ioredis 6", []string{"hello 3{ auth default secret}", "client SETINFO LIB-NAME ioredis", "info", "get none"}},
	{"node-redis 4", []string{"{AUTH secret}", "SELECT 2", "CLIENT SETNAME n", "CLIENT SETINFO LIB-NAME node-redis", "CLIENT SETINFO LIB-VER 4.7.0", "GET none"}},
	{"node-redis 5, 6", []string{"HELLO 3{ AUTH default secret} SETNAME n", "SELECT 2", "CLIENT SETINFO LIB-NAME node-redis", "CLIENT SETINFO LIB-VER 5.8.2", "GET none"}},
	{"phpredis, hiredis", []string{"{AUTH secret}", "GET none"}},
	{"redis-cli", []string{"{AUTH secret}", "HELLO 3", "COMMAND DOCS", "COMMAND", "INFO", "DBSIZE", "SCAN 0", "TYPE none", "STRLEN none", "MEMORY USAGE none", "OBJECT FREQ none", "ECHO x"}},
	{"redis-benchmark", []string{"{AUTH secret}", "CONFIG GET save", "CONFIG GET appendonly"}},
	{"RedisInsight", []string{"{AUTH secret}", "INFO", "COMMAND INFO get", "CONFIG GET databases", "DBSIZE", "SCAN 0 MATCH * COUNT 500 TYPE string", "MEMORY USAGE none", "TTL none", "CLIENT LIST",
		"SLOWLOG GET 10", "CONFIG GET slowlog*", "CONFIG SET slowlog-max-len 128"}},
	{"redis_exporter", []string{"{AUTH secret}", "CLIENT SETNAME redis_exporter", "INFO ALL", "LATENCY LATEST", "LATENCY HISTOGRAM", "SLOWLOG LEN", "SLOWLOG GET 1", "CLIENT LIST", "CONFIG GET maxmemory"}},
	{"Sidekiq 7, BullMQ", []string{"HELLO 3{ AUTH default secret}", "CLIENT SETNAME bull:x", "INFO", "CONFIG GET maxmemory-policy"}},
	{"Lettuce, Jedis", []string{"HELLO 3{ AUTH default secret}", "CLIENT SETINFO lib-name Lettuce", "CLIENT SETINFO lib-ver 6.7.1", "CLIENT SETNAME l", "CLIENT INFO", "PING"}},
}

// greet makes the commands of a greeting with the given password, or without one.
func greet(lines []string, password string) (commands [][]string) {
	for _, line := range lines {
		before, rest, _ := strings.Cut(line, "{")
		inside, after, _ := strings.Cut(rest, "}")
		if password == "" {
			inside = ""
		}
		if line = before + strings.ReplaceAll(inside, "secret", password) + after; line != "" {
			commands = append(commands, strings.Fields(line))
		}
	}
	return commands
}

// forgetful removes the parts of a reply that depend on other connections of the test.
func forgetful(compared string) string {
	return others.ReplaceAllString(compared, "")
}

var others = regexp.MustCompile(`(?m)^(.?connected_clients|cmdstat|errorstat).*\n|^(.)?name=.*`)

func TestGreetingsAreAnsweredAsRedisDoes(t *testing.T) { // seed:P1, seed:C7, seed:C10
	open, locked := startRedis(t, redisSettings...), startRedis(t, append(redisSettings, "--requirepass", "secret")...)
	for _, tt := range []struct{ name, redis, required, given string }{
		{"no password", open, "", ""},
		{"a password that is not needed", open, "", "any"},
		{"the password", locked, "secret", "secret"},
		{"a wrong password", locked, "secret", "wrong"},
		{"none where one is needed", locked, "secret", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			onBothPaths(t, func(t *testing.T, network string) {
				n := startNode(t, network, append(ourSettings, "--requirepass", tt.required)...)
				for _, g := range greetings {
					redis, single, pipelined := dial(t, "unix", tt.redis), n.dial(), n.dial()
					commands := greet(g.lines, tt.given)
					var all strings.Builder
					for _, args := range commands {
						all.WriteString(request(args...))
					}
					pipelined.send(all.String())
					for _, args := range commands {
						want := withoutModules(redis.do(args...))
						for how, got := range map[string]string{"one by one": single.do(args...), "in a pipeline": pipelined.read()} {
							ok, want, got := same(args, want, got)
							if !ok && want[0] != '-' && (strings.EqualFold(args[0], "info") || args[0] == "CONFIG" || args[0] == "CLIENT" && args[1] == "LIST") {
								want, got = forgetful(want), forgetful(got)
								ok = want == got
							}
							assert.True(t, ok, "%s, %s: %q\n got %.300q\nwant %.300q", g.client, how, args, got, want)
						}
					}
					for _, p := range []*testClient{redis, single, pipelined} {
						_ = p.Close()
					}
				}
			})
		})
	}
}

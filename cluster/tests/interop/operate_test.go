//go:build interop

package interop

import (
	"fmt"
	"strconv"
	"strings"
)

// changeable has settings that both servers know, each with valid and invalid values.
var changeable = [][]string{
	{"timeout", "0", "100000", "-1", "x"}, {"tcp-keepalive", "0", "300", "-1", "1.5"},
	{"maxmemory", "0", "2tb", "100gb", "-1", "x", "1zb"}, {"maxmemory-policy", "noeviction", "allkeys-lru", "volatile-ttl", "ALLKEYS-RANDOM", "foo", ""},
	{"maxmemory-samples", "5", "10", "x"}, {"lfu-log-factor", "10", "0", "-1"}, {"lfu-decay-time", "1", "0", "x"},
	{"slowlog-max-len", "128", "0", "-1", "x"}, {"slowlog-log-slower-than", "-1", "100000000", "-2", "x"},
	{"latency-monitor-threshold", "0", "100000", "-1"}, {"proto-max-bulk-len", "512mb", "x", "-1"},
	{"latency-tracking", "yes", "no", "x"}, {"latency-tracking-info-percentiles", "50 99.9", "", "x", "101"}, {"client-output-buffer-limit", "normal 0 0 0", "pubsub 32mb 8mb 60", "x", "normal 1 2"},
	{"save", "", "3600 1", "3600 1 300 100", "x", "1"}, {"rdbcompression", "yes", "no", "x"}, {"stop-writes-on-bgsave-error", "no", "yes"}, {"rdbchecksum", "yes"},
	{"client-query-buffer-limit", "1gb", "2gb", "x", "1"}, {"protected-mode", "yes", "no", "maybe"},
	{"databases", "16"}, {"no-such-setting", "1"}, {"", "1"}, {"x\x00y", "1"},
}

// setting returns a random name and value for CONFIG SET.
func (g *generator) setting() []string {
	s := changeable[g.IntN(len(changeable))]
	return []string{s[0], s[1+g.IntN(len(s)-1)]}
}

// operate returns a command about the connection or the server.
func (g *generator) operate() []string {
	name := func() string {
		return g.pick("GET", "get", "set", "mset", "copy", "object|encoding", "object", "config|get", "CONFIG|SET", "client|id", "client|list", "client|kill", "hello", "auth", "ping",
			"role", "info", "time", "select", "swapdb", "flushall", "shutdown", "slowlog|get", "memory|usage", "command|docs", "nope", "client|nope", "|", "get|x", "")
	}
	switch g.IntN(31) {
	case 0, 1:
		return []string{g.pick("PING", "ECHO"), g.value()}
	case 2:
		return []string{g.pick("PING", "TIME", "LOLWUT", "ROLE", "INFO", "RESET", "TIME", "ROLE")}
	case 3:
		return []string{"CLIENT", g.pick("SETNAME", "GETNAME", "ID", "INFO"), g.pick("name", "a b", "", "x\ny")}[:2+g.IntN(2)]
	case 4:
		return []string{"CLIENT", g.pick("GETNAME", "getname", "ID", "INFO", "LIST")}
	case 5:
		return join([]string{"CLIENT", "LIST"}, [][]string{nil, {"TYPE", g.pick("normal", "master", "replica", "slave", "pubsub", "foo")},
			{"ID", g.pick("999999", "x", "0", "-1")}}[g.IntN(3)]) // only Valkey combines filters
	case 6:
		return join([]string{"CLIENT", "KILL"}, g.maybe("ID", g.pick("999999", "x", "0")), g.maybe("TYPE", g.pick("master", "pubsub", "foo")), g.maybe("USER", g.pick("foo", "default")),
			g.maybe(g.pick("ADDR", "LADDR"), "1.2.3.4:5"), g.maybe("SKIPME", g.pick("yes", "yes", "foo")), g.maybe("FOO"))
	case 7:
		if g.IntN(3) == 0 {
			return []string{"CLIENT", "REPLY", g.pick("ON", "on", "foo", "")} // episode makes the other forms
		}
		return []string{"CLIENT", g.pick("NO-EVICT", "UNBLOCK"), g.pick("on", "999999", "x", "OFF"), g.pick("TIMEOUT", "ERROR", "foo")}[:2+g.IntN(3)]
	case 8, 9:
		return join([]string{"CONFIG", "SET"}, g.some(g.setting))
	case 10, 11:
		return join([]string{"CONFIG", "GET"}, g.some(func() []string {
			return []string{g.pick("timeout", "TIMEOUT", "t?meout", "maxmemory", "maxmemory-p*", "[h]z", "slowlog-[lm]*", "lfu*", "databases", "port", "no*such", "", "\xff", "appendonly", "save", "requirepass", "protected-mode")}
		}))
	case 12:
		return []string{"CONFIG", g.pick("RESETSTAT", "REWRITE", "HELP", "foo", "")}
	case 13:
		return join([]string{"COMMAND", g.pick("INFO", "DOCS")}, g.some(func() []string { return []string{name()} }))
	case 14:
		return append([]string{"COMMAND", g.pick("GETKEYS", "GETKEYSANDFLAGS")}, g.data()...)
	case 15:
		return join([]string{"COMMAND", "LIST", "FILTERBY"}, []string{g.pick("PATTERN", "MODULE", "foo"), g.pick("mge*", "*ttl", "nope", "incr*", "ap*", "[g]et")})
	case 16:
		return []string{g.pick("COMMAND", "CONFIG", "CLIENT", "OBJECT", "MEMORY", "SLOWLOG", "LATENCY"), g.pick("foo", "HELP", "help", "GETx", "", "\x00", "a\r\nb", "COUNT"), g.key()}[:1+g.IntN(3)]
	case 17, 18:
		if g.IntN(4) == 0 { // if a later option is wrong, Redis 7.0 has set the name already; Duva and later versions have not
			return []string{"HELLO", g.pick("2", "3", "4", "x", ""), g.pick("AUTH", "SETNAME", "foo", "\xff\x00")}
		}
		return join([]string{g.mixed("HELLO"), g.pick("2", "3", "3", "2", "4", "x", "")}, g.maybe("AUTH", g.pick("default", "default", "other"), "any"), g.maybe("SETNAME", g.pick("name", "a b")))
	case 19:
		return join([]string{"AUTH"}, g.maybe(g.pick("default", "other")), []string{"x"}, g.maybe("y"))
	case 20:
		return []string{"SLOWLOG", g.pick("LEN", "RESET", "GET", "get"), g.pick("1", "-1", "-2", "x", "0")}[:2+g.IntN(2)]
	case 21:
		return []string{"LATENCY", g.pick("LATEST", "HISTORY", "RESET", "DOCTOR"), g.pick("command", "foo", "")}[:2+g.IntN(2)]
	case 22:
		return join([]string{"MEMORY", "USAGE", g.key()}, g.maybe("SAMPLES", g.pick("0", "5", "-1", "x")), g.maybe("FOO"))
	case 23:
		return []string{"MEMORY", g.pick("DOCTOR", "STATS", "PURGE", "STATSx"), "x"}[:2+g.IntN(2)]
	case 24:
		return []string{"OBJECT", g.pick("ENCODING", "encoding", "FREQ", "IDLETIME", "REFCOUNT", "foo", "HELP"), g.key()}
	}
	switch g.IntN(6) {
	case 0:
		return []string{"CLIENT", "PAUSE", g.pick("0", "1", "x", "-1", "", "9223372036854775808"), g.pick("WRITE", "ALL", "foo")}[:2+g.IntN(3)]
	case 1:
		return []string{"CLIENT", g.pick("UNPAUSE", "TRACKINGINFO", "GETREDIR", "CACHING", "TRACKING"), g.pick("yes", "on", "off", "x"), g.pick("x", "BCAST")}[:2+g.IntN(3)]
	case 2:
		return join([]string{"CLIENT", "TRACKING", g.pick("ON", "off")}, g.maybe("REDIRECT", g.pick("999999", "x", "-1")), g.maybe("PREFIX", g.pick("", "a")), g.maybe(g.pick("OPTIN", "OPTOUT")),
			g.maybe("foo"), []string{"NOLOOP", "REDIRECT", "0"}) // refused, because no client has the id 0
	case 3:
		return []string{"LATENCY", g.pick("GRAPH", "HISTOGRAM"), g.pick("command", "foo", "get", "")}[:2+g.IntN(2)]
	case 4:
		return []string{g.pick("SAVE", "BGSAVE", "MONITOR", "LASTSAVE"), "x"}
	case 5:
		return []string{g.pick("LASTSAVE", "DEBUG"), "SLEEP", "0"}[:1+g.IntN(3)]
	}
	return []string{"INFO", g.pick("errorstats", "commandstats", "keyspace", "KEYSPACE", "clients", "replication", "nope", "")}
}

// plain returns a command with a short reply that is the same on both servers.
func (g *generator) plain() []string {
	for {
		args := g.data()
		switch n := len(strings.Join(args, "")); args[0] {
		case "KEYS", "SCAN", "RANDOMKEY", "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME", "SELECT", "OBJECT":
		default:
			if n < 1000 && len(args) <= 8 {
				return args
			}
		}
	}
}

func (g *generator) plains() (all [][]string) {
	for range 1 + g.IntN(5) {
		all = append(all, g.plain())
	}
	return all
}

// episode returns a group of commands. The last command undoes the effect of the first.
func (g *generator) episode() (s step) {
	set := func(pairs ...string) []string { return append([]string{"CONFIG", "SET"}, pairs...) }
	switch g.IntN(6) {
	case 0:
		s.muted = "end " + strconv.FormatUint(g.Uint64(), 36)
		for range 1 + g.IntN(3) {
			s.commands = append(s.commands, []string{"CLIENT", "REPLY", g.pick("OFF", "SKIP", "off", "ON", "foo")})
			s.commands = append(s.commands, g.plains()...)
		}
		s.commands = append(s.commands, []string{"CLIENT", "REPLY", "ON"}, []string{"ECHO", s.muted})
	case 1:
		s.commands = append(s.commands, set("requirepass", "secret"), []string{"RESET"})
		s.commands = append(s.commands, g.plains()...)
		s.commands = append(s.commands, []string{"AUTH", g.pick("wrong", "")}, []string{"HELLO", g.pick("2", "3")}, []string{"AUTH", g.pick("default", "other"), "wrong"},
			[]string{"CLIENT", "GETNAME"}, []string{"CONFIG", "GET", "timeout"}, []string{"foo", "bar"}, []string{"COMMAND", "COUNT", "x"})
		if g.IntN(2) == 0 {
			s.commands = append(s.commands, []string{"HELLO", g.pick("2", "3"), "AUTH", "default", "secret", "SETNAME", "in"})
		} else {
			s.commands = append(s.commands, []string{"AUTH", "secret"})
		}
		s.commands = append(s.commands, g.plains()...)
		s.commands = append(s.commands, set("requirepass", ""))
	case 2:
		s.commands = append(s.commands, set("maxmemory", "1", "maxmemory-policy", "noeviction"))
		s.commands = append(s.commands, g.plains()...)
		s.commands = append(s.commands, set("maxmemory", "0"))
	case 3:
		s.commands = append(s.commands, []string{"CLIENT", "PAUSE", "60000", "WRITE"}, []string{"GET", g.key()}, []string{"CLIENT", "INFO"}, []string{"CLIENT", "UNPAUSE"})
		s.commands = append(s.commands, g.plains()...)
	case 4: // the tests of tracking compare pushed messages
		s.commands = append(s.commands, join([]string{"CLIENT", "TRACKING", "ON"}, g.maybe(g.pick("OPTIN", "OPTOUT", "BCAST")), g.maybe("NOLOOP"), g.maybe("PREFIX", g.pick("key:", "k")), g.maybe("PREFIX", "n")))
		for range 3 {
			s.commands = append(s.commands, g.plains()...)
			s.commands = append(s.commands, []string{"CLIENT", g.pick("TRACKINGINFO", "GETREDIR", "INFO")}, []string{"CLIENT", "CACHING", g.pick("YES", "NO", "x")})
		}
		s.commands = append(s.commands, join([]string{"CLIENT", "TRACKING", "ON"}, g.maybe(g.pick("OPTIN", "OPTOUT", "BCAST"))), []string{"CLIENT", "TRACKING", "OFF"}, []string{"CLIENT", "TRACKINGINFO"})
	default:
		s.commands = append(s.commands, set("slowlog-log-slower-than", "0", "slowlog-max-len", "128"), []string{"SLOWLOG", "RESET"})
		s.commands = append(s.commands, g.plains()...)
		s.commands = append(s.commands, []string{"CLIENT", "SETNAME", fmt.Sprint("n", g.IntN(9))}, []string{"SLOWLOG", "LEN"}, []string{"SLOWLOG", "GET", "-1"},
			set("slowlog-log-slower-than", "-1"), []string{"SLOWLOG", "RESET"})
	}
	return s
}

//go:build interop

package interop

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/resp"
)

// With these settings both servers give the same replies. Values that depend on the machine are not
// compared.
var (
	redisSettings = []string{"--slowlog-log-slower-than", "-1"}
	ourSettings   = append(redisSettings, "--save", "")
)

// latitude is the reason why two replies may differ, and the comparison to use.
type latitude struct {
	why  string
	same func(want, got string) bool
	of   func(reply string) string // if same is nil: returns the part of the reply to compare
}

// leftOpen has the commands whose replies are not compared byte by byte, with the reason and the comparison
// to use instead. Errors are always compared completely.
var leftOpen = map[string]latitude{
	"ttl":         {"time passes between the two runs", near, nil},
	"pttl":        {"time passes", near, nil},
	"expiretime":  {"a time to live counts from the arrival of the command", near, nil},
	"pexpiretime": {"a time to live counts from the arrival of the command", near, nil},
	"time":        {"the time", shape, nil},
	"lastsave":    {"the time", shape, nil},
	"randomkey":   {"a random key; the test compares only whether there is one", shape, nil},
	"keys":        {"the order depends on the server's tables", unordered, nil},
	"scan":        {"the order depends on the server's tables, and so does the length of each reply", scanned, nil},
	"hello":       {"the servers have different versions, ids and modules", nil, cut(`(?s)\$7\r\nversion\r\n\$\d+\r\n[\d.]+|id\r\n:\d+|modules.*`)},
	"info":        {"most fields depend on the machine; the test compares those on which clients base decisions", nil, facts},

	"object|encoding": {"in Redis a string stays raw if it moves to a key that is short enough for embstr", nil, cut(`\$3\r\nraw|\$6\r\nembstr`)},
	"object|freq":     {"the counter grows at random", shape, nil},
	"object|idletime": {"seconds since the last use", shape, nil},
	"memory|usage":    {"the servers store values differently", shape, nil},
	"memory|doctor":   {"advice in words", shape, nil},
	"memory|stats":    {"the servers use different amounts of memory", shape, nil},

	"client|id":         {"an id", shape, nil},
	"client|info":       {"ids, addresses, times, buffers", nil, client},
	"client|list":       {"ids, addresses, times, buffers", nil, client},
	"config|get":        {"the order depends on the server's tables", nil, pairs},
	"command":           {"Duva has fewer commands", shape, nil},
	"command|count":     {"Duva has fewer commands", shape, nil},
	"command|list":      {"the order depends on the server's tables", unordered, nil},
	"command|info":      {"the order of subcommands depends on the server's tables", nil, rows},
	"command|docs":      {"the servers have different texts", shape, nil},
	"slowlog|get":       {"ids, times and addresses; several actors run a pipeline at once, so its commands have no fixed order, and all show the client's name at its end", nil, slow},
	"latency|doctor":    {"advice in words", shape, nil},
	"latency|graph":     {"times", shape, nil},
	"latency|histogram": {"times", shape, nil},
	"lolwut":            {"the servers draw different pictures", shape, nil},
}

// same compares two replies to a command. It also returns the parts that it has compared, for the failure
// message.
func same(args []string, want, got string) (ok bool, want2, got2 string) {
	if want == got || want[0] == '-' || got[0] == '-' {
		return want == withoutOwnPolicies(got), want, got
	}
	name := strings.ToLower(args[0])
	if atFollower && name == "role" { // it lists the other nodes
		return strings.HasPrefix(got, "*3\r\n$6\r\nmaster\r\n"), want, got
	}
	o, found := leftOpen[name]
	if len(args) > 1 {
		sub := strings.ToLower(args[1])
		if helped[name] && sub == "help" {
			return shape(want, got), want, got
		}
		if special, ok := leftOpen[name+"|"+sub]; ok {
			o, found = special, true
		}
	}
	if name == "scan" && args[1] != "0" || name == "command" && len(args) == 2 {
		return shape(want, got), want, got // cursors are valid only on their server, and Duva has fewer commands
	}
	switch {
	case !found:
		return false, want, got
	case o.same != nil:
		return o.same(want, got), want, got
	}
	want, got = o.of(want), o.of(got)
	return want == got, want, got
}

// withoutOwnPolicies removes the policies that Redis lacks from the error that lists all of them.
func withoutOwnPolicies(reply string) string {
	return strings.ReplaceAll(reply, "noeviction, volatile-lhd, allkeys-lhd\r\n", "noeviction\r\n")
}

// helped has the containers whose HELP lists their subcommands. These lists differ.
var helped = map[string]bool{"client": true, "command": true, "config": true, "latency": true, "memory": true, "object": true, "slowlog": true}

// shape reports whether two replies have the same type. Nil counts as a type.
func shape(want, got string) bool {
	return want[0] == got[0] && strings.HasPrefix(want, "$-1") == strings.HasPrefix(got, "$-1")
}

// recorded is when redis-server began to answer the last stream of commands.
var recorded time.Time

// near reports whether two times are almost equal. All deadlines in the commands are at least a minute apart. On a slow
// machine, this server may run the commands more than a minute after redis-server.
func near(want, got string) bool {
	a, err1 := strconv.ParseInt(strings.TrimSpace(want[1:]), 10, 64)
	b, err2 := strconv.ParseInt(strings.TrimSpace(got[1:]), 10, 64)
	return want[0] == got[0] && err1 == nil && err2 == nil && a > 0 && b > 0 && max(a-b, b-a) < max(60_000, time.Since(recorded).Milliseconds())
}

func unordered(want, got string) bool {
	a, b := strings.SplitAfter(want, "\r\n"), strings.SplitAfter(got, "\r\n")
	slices.Sort(a)
	slices.Sort(b)
	return slices.Equal(a, b)
}

func scanned(want, got string) bool {
	const end = "*2\r\n$1\r\n0\r\n"
	if strings.HasPrefix(want, end) && strings.HasPrefix(got, end) {
		return unordered(want, got)
	}
	return want[0] == got[0]
}

// cut returns a function that removes all matches of the pattern.
func cut(pattern string) func(string) string {
	re := regexp.MustCompile(pattern)
	return func(reply string) string { return re.ReplaceAllString(reply, "") }
}

func decoded(reply string) resp.Value {
	v, _, err := resp.Decode([]byte(reply))
	if err != nil {
		return resp.Value{Text: []byte(err.Error())}
	}
	return v
}

// pairs sorts the pairs of a map. In RESP2 a map is a flat array.
func pairs(reply string) string {
	v := decoded(reply)
	var all []string
	for i := 0; i+1 < len(v.List); i += 2 {
		if name := strings.ToLower(string(v.List[i].Text)); atFollower && (name == "port" || name == "appendonly") {
			continue // a member needs both
		}
		all = append(all, v.List[i].String()+"="+v.List[i+1].String())
	}
	slices.Sort(all)
	return reply[:1] + strings.Join(all, " ")
}

// rows returns the rows of COMMAND INFO without their subcommands, which the test compares one by one.
func rows(reply string) string {
	var b strings.Builder
	for _, row := range decoded(reply).List {
		if len(row.List) < 10 || len(row.List[9].List) == 0 {
			b.WriteString(row.String())
			continue
		}
		for _, column := range row.List[:9] {
			b.WriteString(column.String())
		}
	}
	return b.String()
}

// client returns the fields of CLIENT INFO or CLIENT LIST that Redis 7.0 has and that are the same in every
// run.
func client(reply string) string {
	var kept []string
	for word := range strings.FieldsSeq(string(decoded(reply).Text)) {
		switch name, _, _ := strings.Cut(word, "="); name {
		case "name", "db", "sub", "psub", "ssub", "multi", "events", "cmd", "user", "redir", "resp":
			kept = append(kept, word)
		}
	}
	return reply[:1] + strings.Join(kept, " ")
}

// facts returns the lines of INFO that must be the same on both servers.
func facts(reply string) string {
	var kept []string
	for line := range strings.Lines(string(decoded(reply).Text)) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), ":")
		switch {
		case strings.HasPrefix(name, "errorstat_"), strings.HasPrefix(name, "cmdstat_"):
			line = times.ReplaceAllString(line, "")
		case strings.HasPrefix(name, "db") && !strings.Contains(name, "_distrib_"): // Duva counts no sizes of keys
			line, _, _ = strings.Cut(line, ",avg_ttl")
		case atFollower && name == "connected_slaves":
			continue
		case slices.Contains([]string{"loading", "role", "connected_slaves", "redis_mode", "cluster_enabled", "maxmemory_policy", "connected_clients", "blocked_clients"}, name):
		default:
			continue
		}
		kept = append(kept, strings.TrimSpace(line))
	}
	slices.Sort(kept)
	return reply[:1] + strings.Join(kept, "\n")
}

// slow returns the commands of SLOWLOG GET.
func slow(reply string) string {
	var all []string
	for _, e := range decoded(reply).List {
		if len(e.List) == 6 {
			all = append(all, e.List[3].String())
		}
	}
	slices.Sort(all)
	return strings.Join(all, "\n")
}

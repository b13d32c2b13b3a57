package sentinel

import (
	"fmt"
	"slices"
	"strings"

	"duva/cache"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/view"
	"duva/resp"
)

// Session is the state of one connection. It is not safe for concurrent use.
type Session struct {
	ID      int64
	Version string // the Redis version reported to clients

	resp3    bool
	name     string
	channels []string
	patterns []string
	closing  bool
}

// maxSubscriptions limits a session's channels and patterns combined. Further subscriptions get an error.
const maxSubscriptions = 64

// request is a command that a session runs.
type request struct {
	view.SentinelReplies
	name string // in lower case
	args [][]byte
	out  *resp.Reply
}

// commands holds each command's minimum number of words, and whether a RESP2 subscriber may send it.
var commands = map[string]struct {
	words      int
	subscriber bool
	run        func(*Session, *request)
}{
	"sentinel":     {2, false, (*Session).sentinel},
	"hello":        {1, false, (*Session).hello},
	"auth":         {2, false, func(_ *Session, r *request) { r.out.OK() }}, // any password is accepted
	"client":       {2, false, (*Session).client},
	"info":         {1, false, (*Session).info},
	"role":         {1, false, (*Session).role},
	"ping":         {1, true, (*Session).ping},
	"quit":         {1, true, func(s *Session, r *request) { s.closing = true; r.out.OK() }},
	"subscribe":    {2, true, func(s *Session, r *request) { s.subscribe(&s.channels, r) }},
	"psubscribe":   {2, true, func(s *Session, r *request) { s.subscribe(&s.patterns, r) }},
	"unsubscribe":  {1, true, func(s *Session, r *request) { s.unsubscribe(&s.channels, r) }},
	"punsubscribe": {1, true, func(s *Session, r *request) { s.unsubscribe(&s.patterns, r) }},
}

// Run appends the reply to a command. args must not be empty.
func (s *Session) Run(v *view.View, args [][]byte, out *resp.Reply) {
	r := &request{view.SentinelReplies{View: v, OwnPort: true}, strings.ToLower(string(args[0])), args, out}
	out.Proto = s.proto()
	switch c, known := commands[r.name]; {
	case !known:
		s.closing = r.name == "post" || r.name == "host:" // someone has tricked a browser into sending HTTP
		out.Error(fmt.Sprintf("ERR unknown command '%.128s': this is the sentinel-port, and SENTINEL GET-MASTER-ADDR-BY-NAME returns the port for keys", args[0]))
	case len(args) < c.words:
		out.Error("ERR wrong number of arguments for '" + r.name + "' command")
	case s.subscribedInRESP2() && !c.subscriber:
		out.Error("ERR Can't execute '" + r.name +
			"': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context")
	default:
		c.run(s, r)
	}
}

// Closing reports whether the connection should be closed after the last reply.
func (s *Session) Closing() bool { return s.closing }

// Announce appends a message once for each matching subscription.
func (s *Session) Announce(channel string, message []byte, out *resp.Reply) {
	out.Proto = s.proto()
	push := func(words ...string) {
		out.Push(len(words))
		appendStrings(out, words...)
	}
	if slices.Contains(s.channels, channel) {
		push("message", channel, string(message))
	}
	for _, pattern := range s.patterns {
		if cache.Match([]byte(pattern), []byte(channel), false) {
			push("pmessage", pattern, channel, string(message))
		}
	}
}

func appendStrings(out *resp.Reply, list ...string) {
	for _, text := range list {
		out.BulkString(text)
	}
}

func (s *Session) proto() int8 {
	if s.resp3 {
		return 3
	}
	return 2
}

func (s *Session) subscriptions() int { return len(s.channels) + len(s.patterns) }

// subscribedInRESP2 reports whether the client is subscribed in RESP2, where it cannot tell replies from messages.
func (s *Session) subscribedInRESP2() bool { return !s.resp3 && s.subscriptions() > 0 }

// sentinel: SENTINEL subcommand [argument ...]
func (s *Session) sentinel(r *request) { r.Sentinel(r.args, r.out) }

// hello: HELLO [protover [AUTH username password] [SETNAME clientname]]
func (s *Session) hello(r *request) {
	resp3, name := s.resp3, s.name
	if len(r.args) > 1 {
		version := string(r.args[1])
		if resp3 = version == "3"; !resp3 && version != "2" {
			r.out.Error("NOPROTO unsupported protocol version")
			return
		}
	}
	for options := r.args[min(2, len(r.args)):]; len(options) > 0; {
		switch {
		case cache.Is(options[0], "auth") && len(options) > 2:
			options = options[3:]
		case cache.Is(options[0], "setname") && len(options) > 1:
			name, options = string(options[1]), options[2:]
		default:
			r.out.Error(fmt.Sprintf("ERR Syntax error in HELLO option '%.128s'", options[0]))
			return
		}
	}
	s.resp3, s.name = resp3, name
	r.out.Proto = s.proto()
	r.out.Map(6)
	appendStrings(r.out, "server", "redis", "version", s.Version, "proto")
	r.out.Int(int64(s.proto()))
	r.out.BulkString("id")
	r.out.Int(s.ID)
	appendStrings(r.out, "mode", "sentinel", "modules")
	r.out.Array(0)
}

// client: CLIENT ID, GETNAME, SETNAME name and SETINFO attribute value
func (s *Session) client(r *request) {
	is := func(name string, words int) bool { return cache.Is(r.args[1], name) && len(r.args) == words }
	switch {
	case is("id", 2):
		r.out.Int(s.ID)
	case is("getname", 2) && s.name == "":
		r.out.Null()
	case is("getname", 2):
		r.out.BulkString(s.name)
	case is("setname", 3):
		s.name = string(r.args[2])
		r.out.OK()
	case len(r.args) > 2 && is("tracking", len(r.args)), is("no-touch", 3), is("no-evict", 3), is("capa", 3):
		r.out.OK() // this port has no keys, so these are no-ops
	case is("setinfo", 4): // ignored, because no command on this port shows the library info
		r.out.OK()
	default:
		r.out.Error(fmt.Sprintf(
			"ERR unknown subcommand '%.128s'. The sentinel-port has CLIENT ID, GETNAME, SETNAME and SETINFO.",
			r.args[1]))
	}
}

// info: INFO [section ...]
func (s *Session) info(r *request) {
	var texts []string
	for _, section := range []struct {
		name   string
		fields [][2]string
	}{
		{"Server", [][2]string{{"redis_version", s.Version}, {"redis_mode", "sentinel"}}},
		{"Sentinel", r.SentinelInfo()},
	} {
		selects := func(arg []byte) bool {
			return slices.Contains([]string{strings.ToLower(section.name), "default", "all", "everything"},
				strings.ToLower(string(arg)))
		}
		if len(r.args) > 1 && !slices.ContainsFunc(r.args[1:], selects) {
			continue
		}
		var text strings.Builder
		text.WriteString("# " + section.name + "\r\n")
		for _, f := range section.fields {
			text.WriteString(f[0] + ":" + f[1] + "\r\n")
		}
		texts = append(texts, text.String())
	}
	r.out.Verbatim("txt", strings.Join(texts, "\r\n"))
}

// role: ROLE
func (s *Session) role(r *request) {
	r.out.Array(2)
	r.out.BulkString("sentinel")
	r.out.Array(1)
	r.out.BulkString(r.MasterName)
}

// ping: PING [message]
func (s *Session) ping(r *request) {
	switch message := r.args[1:]; {
	case len(message) > 1:
		r.out.Error("ERR wrong number of arguments for 'ping' command")
	case s.subscribedInRESP2():
		r.out.Array(2)
		r.out.BulkString("pong")
		r.out.Bulk(slices.Concat(message...))
	case len(message) == 1:
		r.out.Bulk(message[0])
	default:
		r.out.Simple("PONG")
	}
}

// subscribe: SUBSCRIBE channel ... and PSUBSCRIBE pattern ...
func (s *Session) subscribe(list *[]string, r *request) {
	for _, arg := range r.args[1:] {
		name := string(arg)
		if !slices.Contains(*list, name) {
			if s.subscriptions() == maxSubscriptions {
				r.out.Error(fmt.Sprintf("ERR a connection to the sentinel-port may have %d subscriptions",
					maxSubscriptions))
				return
			}
			*list = append(*list, name)
		}
		s.confirm(r, name)
	}
}

// unsubscribe: UNSUBSCRIBE [channel ...] and PUNSUBSCRIBE [pattern ...]
func (s *Session) unsubscribe(list *[]string, r *request) {
	names := sliceutil.Strings(r.args[1:])
	if len(names) == 0 {
		names = slices.Clone(*list)
	}
	for _, name := range names {
		*list = slices.DeleteFunc(*list, func(other string) bool { return other == name })
		s.confirm(r, name)
	}
	if len(names) == 0 {
		r.out.Push(3)
		r.out.BulkString(r.name)
		r.out.Null()
		r.out.Int(int64(s.subscriptions()))
	}
}

// confirm appends the reply for one channel or pattern.
func (s *Session) confirm(r *request, name string) {
	r.out.Push(3)
	appendStrings(r.out, r.name, name)
	r.out.Int(int64(s.subscriptions()))
}

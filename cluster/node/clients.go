package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/session"
	"duva/resp"
)

// clientList: CLIENT LIST [TYPE normal|master|replica|pubsub] [ID id ...]
func clientList(a *nodeActor, self *Client, call *cache.Call) {
	self.publish()
	self.publishBuffers()
	clients, fault := a.chosen(self, call.Args[2:])
	if fault != "" {
		call.Reply.Error(fault)
		return
	}
	now, from := a.node.sys.Elapsed(), call.Reply.Mark()
	var line []byte
	for _, c := range clients {
		if call.Reply.Over() {
			return
		}
		var own *cache.Call
		if c == self {
			own = call
		}
		line = c.describe(line[:0], now, own)
		call.Reply.Raw(line)
	}
	call.Reply.VerbatimFrom(from, "txt")
}

// clientInfo: CLIENT INFO
func clientInfo(a *nodeActor, c *Client, call *cache.Call) {
	c.publish()
	c.publishBuffers()
	call.Reply.Verbatim("txt", string(c.describe(nil, a.node.sys.Elapsed(), call)))
}

// chosen returns the clients that the arguments of CLIENT LIST select, and an error reply or "".
func (a *nodeActor) chosen(asks *Client, args [][]byte) (list []*Client, fault string) {
	switch {
	case len(args) == 0:
		return a.byID(asks), ""
	case len(args) == 2 && cache.Is(args[0], "type"):
		switch kind := strings.ToLower(string(args[1])); kind {
		case "normal", "pubsub":
			list = a.byID(asks)
			return slices.DeleteFunc(list, func(c *Client) bool { return c.Subscribed() != (kind == "pubsub") }), ""
		case "master", "replica", "slave":
			return nil, "" // other nodes do not connect as clients
		default:
			return nil, unknownType(string(args[1]))
		}
	case len(args) > 1 && cache.Is(args[0], "id"):
		for _, arg := range args[1:] {
			id, ok := cache.ParseInt(arg)
			if !ok {
				return nil, "ERR Invalid client ID"
			}
			if c := a.clients[id]; c != nil && (c.DisconnectReason() == "" || c == asks) {
				list = append(list, c)
			}
		}
		return list, ""
	}
	return nil, cache.ErrSyntax
}

// describe appends the client's line of CLIENT LIST: the fields of Redis 7.0 in its order, then newer ones. It reads only
// the public part of the client. call is the command under way if the client itself asks, else nil: as in Redis, its
// bytes count as unread input. rbs is the size of the reply buffer and rbp its used part; a client has one only while
// its connection does not accept all replies.
func (c *Client) describe(text []byte, now time.Duration, call *cache.Call) []byte {
	p, cmd := c.public.profile.Load(), "NULL"
	if p == nil {
		p = &profile{proto: 2, queued: -1}
	}
	if last := c.public.last.Load(); last != nil {
		cmd = last.Name
	}
	b, subs := &c.public.buffers, c.public.subs.Load()
	query, args := b.query.Load()+b.ahead.Load(), 0
	if call != nil {
		query += int64(len(resp.AppendCommand(nil, call.Args...)))
		for _, arg := range call.Args {
			args += len(arg)
		}
	}
	text = fmt.Appendf(text, "id=%d addr=%s laddr=%s fd=-1 name=%s age=%d idle=%d flags=%s db=%d sub=%d psub=%d ssub=%d multi=%d",
		c.ID(), c.addr, c.laddr, p.name, int64((now-c.created)/time.Second), int64(c.idle(now)/time.Second), c.flags(p), p.db, subs.len(exactChannel), subs.len(patterns), subs.len(shardChannel), p.queued)
	text = fmt.Appendf(text, " qbuf=%d qbuf-free=%d argv-mem=%d multi-mem=%d rbs=%d rbp=%d obl=%d oll=%d omem=%d tot-mem=%d",
		query, b.free.Load(), args, p.queuedBytes, b.kept.Load(), b.waiting.Load(), b.waiting.Load(), min(1, c.queued()), c.output(), c.memory())
	text = fmt.Appendf(text, " events=r cmd=%s user=%s redir=%d resp=%d", cmd, c.userName(), c.redirection(), p.proto)
	return fmt.Appendf(text, " lib-name=%s lib-ver=%s tot-net-in=%d tot-net-out=%d tot-cmds=%d watch=%d\n",
		p.libName, p.libVer, c.public.in.Load(), c.public.out.Load(), c.public.commands.Load(), c.public.watched.Load())
}

// flags returns the client's flags of CLIENT LIST in Redis's order, or N if there are none: O monitor, P subscriber,
// x in a transaction, b waiting for a value, for the end of a pause or for a leader, t tracking, R broken redirection, B broadcasting, U Unix socket, r
// READONLY, e no-evict, T no-touch. The address of a Unix socket ends in ":0".
func (c *Client) flags(p *profile) string {
	flags := ""
	if p.monitor {
		flags += "O"
	}
	if c.Subscribed() {
		flags += "P"
	}
	if p.queued >= 0 {
		flags += "x"
	}
	if c.public.blocked.Load() {
		flags += "b"
	}
	if t := c.public.tracker.Load(); t != nil {
		flags += "t"
		if t.broken.Load() {
			flags += "R"
		}
		if t.mode.Broadcast {
			flags += "B"
		}
	}
	if strings.HasSuffix(c.laddr, ":0") {
		flags += "U"
	}
	if p.readOnly {
		flags += "r"
	}
	if p.noEvict {
		flags += "e"
	}
	if p.noTouch {
		flags += "T"
	}
	return cmp.Or(flags, "N")
}

// killFilter selects the clients that CLIENT KILL disconnects. A client must match all conditions.
type killFilter struct {
	id          int64 // 0: any
	addr, laddr string
	nobody      bool   // the command names a type that no client of this node has
	kind        string // normal or pubsub; "": any
	user        string // "": any
	me          bool   // the caller matches too
	age         int64  // minimum age in seconds; 0: any
}

// clientKill: CLIENT KILL addr
// or CLIENT KILL [ID id] [TYPE type] [ADDR addr] [LADDR addr] [USER name] [SKIPME yes|no] [MAXAGE seconds] ...
//
// CLIENT LIST omits a killed client at once. Its connection is closed after the round under way. The caller itself
// receives its reply first.
func clientKill(a *nodeActor, self *Client, call *cache.Call) {
	var f killFilter
	old := len(call.Args) == 3
	if old {
		f = killFilter{addr: string(call.Args[2]), me: true, nobody: len(call.Args[2]) == 0}
	} else if fault := f.parse(a.node.Users(), call.Args[2:]); fault != "" {
		call.Reply.Error(fault)
		return
	}
	killed, now := 0, a.node.sys.Elapsed()
	for _, c := range a.byID(nil) {
		if !f.means(c, self, now) {
			continue
		}
		killed++
		if c == self {
			c.sess.Hangup()
		} else {
			c.Disconnect("CLIENT KILL")
		}
	}
	switch {
	case !old:
		call.Reply.Int(int64(killed))
	case killed == 0:
		call.Reply.Error("ERR No such client")
	default:
		call.Reply.OK()
	}
}

func (f *killFilter) parse(users *acl.Users, args [][]byte) (fault string) {
	for ; len(args) >= 2; args = args[2:] {
		value := string(args[1])
		switch strings.ToLower(string(args[0])) {
		case "id":
			id, ok := cache.ParseInt(args[1])
			if !ok || id < 1 {
				return "ERR client-id should be greater than 0"
			}
			f.id = id
		case "type":
			switch strings.ToLower(value) {
			case "normal", "pubsub":
				f.nobody, f.kind = false, strings.ToLower(value)
			case "master", "replica", "slave":
				f.nobody = true
			default:
				return unknownType(value)
			}
		case "addr":
			f.addr = value
		case "laddr":
			f.laddr = value
		case "user":
			if f.user = value; users.Get(value) == nil {
				return "ERR No such user '" + session.Shown([]byte(value)) + "'"
			}
		case "skipme":
			switch strings.ToLower(value) {
			case "yes":
				f.me = false
			case "no":
				f.me = true
			default:
				return cache.ErrSyntax
			}
		case "maxage":
			age, ok := cache.ParseInt(args[1])
			if !ok {
				return "ERR maxage is not an integer or out of range"
			}
			if age <= 0 {
				return "ERR maxage should be greater than 0"
			}
			f.age = age
		default:
			return cache.ErrSyntax
		}
	}
	if len(args) > 0 {
		return cache.ErrSyntax
	}
	return ""
}

func (f *killFilter) means(c, self *Client, now time.Duration) bool {
	switch {
	case f.nobody,
		f.kind != "" && c.Subscribed() != (f.kind == "pubsub"),
		f.id != 0 && c.ID() != f.id,
		f.user != "" && c.userName() != f.user,
		f.addr != "" && c.addr != f.addr,
		f.laddr != "" && c.laddr != f.laddr,
		f.age != 0 && int64((now-c.created)/time.Second) < f.age,
		!f.me && c == self:
		return false
	}
	return true
}

func unknownType(kind string) (fault string) {
	return "ERR Unknown client type '" + session.Shown([]byte(kind)) + "'"
}

// clientCommands are the commands for CLIENT LIST, INFO and KILL.
var clientCommands = []command{
	{run: clientList, Command: cache.Command{Name: "client|list"}},
	{run: clientInfo, Command: cache.Command{Name: "client|info"}},
	{run: clientKill, Command: cache.Command{Name: "client|kill"}},
}

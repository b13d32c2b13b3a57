package node

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/session"
	"duva/resp"
)

// clientList: CLIENT LIST [filter value ...]. See clientFilter.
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
		if p := c.public.profile.Load(); p != nil && p.user == nil && a.node.shared.LooksStandalone() {
			continue // another node, which is part of the same server
		}
		var own *cache.Call
		if c == self {
			own = call
		}
		line = c.describe(line[:0], now, own)
		call.Reply.Raw(line)
	}
	if !self.askOthers(call, joinedLists(from)) {
		call.Reply.VerbatimFrom(from, "txt")
	}
}

// clientInfo: CLIENT INFO
func clientInfo(a *nodeActor, c *Client, call *cache.Call) {
	c.publish()
	c.publishBuffers()
	call.Reply.Verbatim("txt", string(c.describe(nil, a.node.sys.Elapsed(), call)))
}

// chosen returns the clients that the arguments of CLIENT LIST select, and an error reply or "".
func (a *nodeActor) chosen(asks *Client, args [][]byte) (list []*Client, fault string) {
	if len(args) > 1 && cache.Is(args[0], "id") {
		switch ids := leadingNumbers(args[1:]); {
		case len(ids) == len(args)-1: // as in Redis, the clients are in the order of the arguments
			for _, id := range ids {
				if c := a.clients[id]; c != nil && (c.DisconnectReason() == "" || c == asks) {
					list = append(list, c)
				}
			}
			return list, ""
		case len(ids) == 0, len(ids) == len(args)-2:
			return nil, "ERR Invalid client ID"
		}
	}
	f := clientFilter{}
	if fault = f.parse(asks, args); fault != "" {
		return nil, fault
	}
	return slices.DeleteFunc(a.byID(asks), func(c *Client) bool { return !f.matches(c) }), ""
}

// describe appends the client's line of CLIENT LIST: the fields of Redis 7.0 in its order, then newer ones. It reads only
// the public part of the client. call is the command under way if the client itself asks, else nil: as in Redis, its
// bytes count as unread input. rbs is the size of the reply buffer and rbp its used part; a client has one only while
// its connection does not accept all replies.
func (c *Client) describe(text []byte, now time.Duration, call *cache.Call) []byte {
	p, cmd := c.shownProfile(), "NULL"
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
	return fmt.Appendf(text, " lib-name=%s lib-ver=%s tot-net-in=%d tot-net-out=%d tot-cmds=%d watch=%d capa=%s\n",
		p.libName, p.libVer, c.public.in.Load(), c.public.out.Load(), c.public.commands.Load(), c.public.watched.Load(), p.capabilities())
}

// shownProfile returns the profile that other clients see. It is that of a new connection until the first round has ended.
func (c *Client) shownProfile() *profile {
	if p := c.public.profile.Load(); p != nil {
		return p
	}
	return &profile{proto: 2, queued: -1}
}

// capabilities returns a letter for each capability of CLIENT CAPA.
func (p *profile) capabilities() string {
	if p.redirects {
		return "r"
	}
	return ""
}

// flags returns the client's flags of CLIENT LIST in Redis's order, or N if there are none: O monitor, S replica, P subscriber,
// x in a transaction, b waiting for a value, for the end of a pause or for a leader, t tracking, R broken redirection, B broadcasting, U Unix socket, r
// READONLY, e no-evict, T no-touch. The address of a Unix socket ends in ":0".
func (c *Client) flags(p *profile) string {
	flags := ""
	if p.monitor {
		flags += "O"
	}
	if c.public.follows.Load() {
		flags += "S"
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

// clientKill: CLIENT KILL addr
// or CLIENT KILL filter value [filter value ...]. See clientFilter.
//
// CLIENT LIST omits a killed client at once. Its connection is closed after the round under way. The caller itself
// receives its reply first.
func clientKill(a *nodeActor, self *Client, call *cache.Call) {
	f, args := clientFilter{"skipme": func(c *Client) bool { return c != self }}, call.Args[2:]
	old := len(args) == 1
	if old {
		f, args = clientFilter{}, [][]byte{[]byte("addr"), args[0]}
	}
	if fault := f.parse(self, args); fault != "" {
		call.Reply.Error(fault)
		return
	}
	killed := 0
	for _, c := range a.byID(nil) {
		if !f.matches(c) {
			continue
		}
		killed++
		if c == self {
			c.sess.Hangup()
		} else {
			c.Disconnect("CLIENT KILL")
		}
	}
	elsewhere := killed == 0 && (f["id"] != nil || f["addr"] != nil) || f["id"] != nil && len(args) > 2
	switch {
	case elsewhere && self.askOthers(call, joinedCounts(int64(killed))):
	case !old:
		call.Reply.Int(int64(killed))
	case killed == 0:
		call.Reply.Error("ERR No such client")
	default:
		call.Reply.OK()
	}
}

// clientCommands are the commands for CLIENT LIST, INFO and KILL.
var clientCommands = []command{
	{run: clientList, Command: cache.Command{Name: "client|list"}},
	{run: clientInfo, Command: cache.Command{Name: "client|info"}},
	{run: clientKill, Command: cache.Command{Name: "client|kill"}},
}

// clientFilter selects the clients of CLIENT LIST and CLIENT KILL. It has a condition for each name of a filter, so a repeated filter
// replaces the earlier one. A client must meet all conditions. The filters are those of Valkey:
//
//	ID id [id ...]   TYPE type   USER name   ADDR address   LADDR address   IP address   NAME name   LIB-NAME name   LIB-VER version
//	DB number        FLAGS letters           CAPA letters                   ... and each of them with NOT- before it
//	MAXAGE seconds   IDLE seconds            SKIPME yes|no
type clientFilter map[string]condition

// condition reports whether a filter selects a client. It reads only the public part.
type condition func(*Client) bool

func (f clientFilter) matches(c *Client) bool {
	for _, holds := range f {
		if !holds(c) {
			return false
		}
	}
	return true
}

// parse adds the filters in the arguments of a client. It returns an error reply or "".
func (f clientFilter) parse(asks *Client, args [][]byte) (fault string) {
	for len(args) >= 2 {
		name, values := strings.ToLower(string(args[0])), 1
		plain, negated := strings.CutPrefix(name, "not-")
		var holds condition
		switch plain {
		case "id":
			ids := leadingNumbers(args[1:])
			if len(ids) == 0 || slices.Min(ids) < 1 {
				return "ERR client-id should be greater than 0"
			}
			holds, values = func(c *Client) bool { return slices.Contains(ids, c.ID()) }, len(ids)
		case "maxage", "idle", "skipme":
			holds, fault = plainCondition(asks, name, args[1])
		default:
			holds, fault = conditionOfProperty(asks.node, plain, name, args[1])
		}
		if fault != "" {
			return fault
		}
		f[name], args = func(c *Client) bool { return holds(c) != negated }, args[1+values:]
	}
	if len(args) > 0 {
		return cache.ErrSyntax
	}
	return ""
}

// leadingNumbers returns the arguments before the first one that is no integer.
func leadingNumbers(args [][]byte) (numbers []int64) {
	for _, arg := range args {
		n, ok := cache.ParseInt(arg)
		if !ok {
			break
		}
		numbers = append(numbers, n)
	}
	return numbers
}

// plainCondition parses the filters that have no form with NOT-.
func plainCondition(asks *Client, name string, value []byte) (_ condition, fault string) {
	now := asks.node.sys.Elapsed()
	least, isNumber := cache.ParseInt(value)
	switch {
	case name == "skipme" && (cache.Is(value, "yes") || cache.Is(value, "no")):
		return func(c *Client) bool { return c != asks || cache.Is(value, "no") }, ""
	case name != "maxage" && name != "idle":
		return nil, cache.ErrSyntax
	case !isNumber:
		return nil, "ERR " + name + " is not an integer or out of range"
	case least <= 0:
		return nil, "ERR " + name + " should be greater than 0"
	case name == "idle":
		return func(c *Client) bool { return int64(c.idle(now)/time.Second) >= least }, ""
	}
	return func(c *Client) bool { return int64((now-c.created)/time.Second) >= least }, ""
}

// clientTexts are the filters that compare a text.
var clientTexts = map[string]func(*Client) string{
	"addr":     func(c *Client) string { return c.addr },
	"laddr":    func(c *Client) string { return c.laddr },
	"name":     func(c *Client) string { return c.shownProfile().name },
	"lib-name": func(c *Client) string { return c.shownProfile().libName },
	"lib-ver":  func(c *Client) string { return c.shownProfile().libVer },
	"user":     (*Client).userName,
	"ip": func(c *Client) string {
		host, _, _ := net.SplitHostPort(c.addr)
		return host
	},
}

// knownFlags are the flags of CLIENT LIST in Valkey. No client of this server has some of them.
const knownFlags = "AbBcdeEiIMNOPrRStTuUx"

// conditionOfProperty parses the other filters. plain is the name without NOT-.
func conditionOfProperty(n *Node, plain, name string, arg []byte) (_ condition, fault string) {
	value, filter := string(arg), "provided"
	if name != plain {
		filter = strings.ToUpper(name)
	}
	among := func(letters string) bool { return strings.Trim(value, letters) == "" }
	switch text := clientTexts[plain]; {
	case plain == "user" && n.Users().Get(value) == nil:
		return nil, "ERR No such user '" + session.Shown(arg) + "'"
	case text != nil:
		return func(c *Client) bool { return value != "" && text(c) == value }, ""
	case plain == "type":
		return conditionOfType(arg)
	case plain == "flags" && among(knownFlags):
		return func(c *Client) bool { return among(c.flags(c.shownProfile())) }, ""
	case plain == "capa" && among("r"):
		return func(c *Client) bool { return among(c.shownProfile().capabilities()) }, ""
	case plain == "flags", plain == "capa":
		return nil, "ERR Unknown " + plain + " found in the " + filter + " filter: " + session.Shown(arg)
	case plain != "db":
		return nil, cache.ErrSyntax
	}
	db, ok := cache.ParseInt(arg)
	switch {
	case !ok:
		return nil, "ERR " + strings.ToUpper(name) + " is not an integer or out of range"
	case db < 0 || db >= int64(n.layout.Databases):
		return nil, fmt.Sprintf("ERR %s number should be between 0 and %d", strings.ToUpper(name), n.layout.Databases-1)
	}
	return func(c *Client) bool { return int64(c.shownProfile().db) == db }, ""
}

func conditionOfType(arg []byte) (_ condition, fault string) {
	switch kind := strings.ToLower(string(arg)); kind {
	case "normal", "pubsub":
		return func(c *Client) bool { return c.Subscribed() == (kind == "pubsub") && !c.public.follows.Load() }, ""
	case "replica", "slave":
		return func(c *Client) bool { return c.public.follows.Load() }, ""
	case "master", "primary":
		return func(*Client) bool { return false }, "" // other nodes do not connect as clients
	}
	return nil, "ERR Unknown client type '" + session.Shown(arg) + "'"
}

// profile is the part of a session's state that rarely changes.
type profile struct {
	name, libName, libVer string
	db                    int
	proto                 int8
	noTouch, noEvict      bool
	readOnly, redirects   bool
	monitor               bool
	queued, queuedBytes   int       // commands that wait for EXEC, and their memory; -1 and 0: no transaction
	user                  *acl.User // perhaps in an earlier state; nil: the client stands for another node
}

func profileOf(s *session.Session) profile {
	libName, libVer := s.Library()
	p := profile{name: s.Name(), libName: libName, libVer: libVer, db: s.DB(), proto: s.Proto(), noTouch: s.NoTouch(), noEvict: s.NoEvict(), readOnly: s.ReadOnly(), redirects: s.Redirects(), monitor: s.Monitoring(), user: s.User()}
	p.queued, p.queuedBytes = s.Queued()
	return p
}

package node

import (
	"math"
	"strconv"
	"strings"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node/handler"
	"duva/cluster/session"
	"duva/cluster/session/trait"
	"duva/config"
	"duva/resp"
)

// debugCommands are the commands for DEBUG.
var debugCommands = []command{
	{run: debug, shards: true, Command: cache.Command{Name: "debug", Flags: cache.Admin | cache.NoScript | cache.Loading | cache.Stale, Group: "server", Since: "1.0.0", Complexity: "Depends on subcommand.",
		Traits: trait.ThisNode | trait.Audited, Summary: "A container for commands for debugging and tests.",
		Syntax: "subcommand [arg ...]"},
		inScript: func(_ *Node, call *cache.Call) { debugProtocol(nil, nil, call) }},
}

const errDebug = "ERR DEBUG command not allowed. If the enable-debug-command option is set to \"local\", you can run it from a local connection, " +
	"otherwise you need to set this option in the configuration file, and then restart the server."

// debugging is a subcommand of DEBUG.
type debugging struct {
	name string
	args int // number of arguments after the name
	more int // number of optional arguments after those
	run  func(a *nodeActor, c *Client, call *cache.Call)
	help []string
}

// debuggings are the subcommands in the order of DEBUG HELP.
var debuggings = []debugging{
	{"digest", 0, 0, debugDigest, []string{
		"DIGEST",
		"    Output a hex signature representing the current DB content.",
	}},
	{"digest-value", 0, math.MaxInt32, debugDigestValue, []string{
		"DIGEST-VALUE <key> [<key> ...]",
		"    Output a hex signature of the values of all the specified keys.",
	}},
	{"loadaof", 0, 0, debugLoadAOF, []string{
		"LOADAOF",
		"    Replace all keys by those in the last dump, like RELOAD NOSAVE.",
	}},
	{"object", 1, 0, debugObject, []string{
		"OBJECT <key>",
		"    Show low level info about `key` and associated value.",
	}},
	{"populate", 1, 2, debugPopulate, []string{
		"POPULATE <count> [<prefix>] [<size>]",
		"    Create <count> string keys named key:<num>. If <prefix> is specified then",
		"    it is used instead of the 'key' prefix.",
	}},
	{"protocol", 1, 0, debugProtocol, []string{
		"PROTOCOL <type>",
		"    Reply with a test value of the specified type. <type> can be: string,",
		"    integer, double, bignum, null, array, set, map, attrib, push, verbatim,",
		"    true, false.",
	}},
	{"reload", 0, 1, debugReload, []string{
		"RELOAD [NOSAVE]",
		"    Save the RDB on disk and reload it back to memory. NOSAVE loads the existing",
		"    RDB file instead, so changes since the last save are lost.",
	}},
	{"set-active-expire", 1, 0, debugSetActiveExpire, []string{
		"SET-ACTIVE-EXPIRE <0|1>",
		"    Setting it to 0 disables expiring keys in background when they are not",
		"    accessed (otherwise the Redis behavior). Setting it to 1 reenables back the",
		"    default.",
	}},
	{"sleep", 1, 0, debugSleep, []string{
		"SLEEP <seconds>",
		"    Stop the server for <seconds>. Decimals allowed.",
	}},
}

// debug: DEBUG subcommand [arg ...]. It runs under all tokens, because some subcommands need them. As in Redis,
// COMMAND does not list the subcommands.
func debug(a *nodeActor, c *Client, call *cache.Call) {
	if allowed := a.node.Config().DebugCommand; allowed == config.AllowedNo || allowed == config.AllowedLocal && !local(c.addr) {
		call.Reply.Error(errDebug)
		return
	}
	if len(call.Args) == 2 && cache.Is(call.Args[1], "help") {
		var lines []string
		for i := range debuggings {
			lines = append(lines, debuggings[i].help...)
		}
		cache.AppendHelp(call.Reply, "DEBUG", lines...)
		return
	}
	for i := range debuggings {
		if d := &debuggings[i]; cache.Is(call.Args[1], d.name) && len(call.Args) >= 2+d.args && len(call.Args) <= 2+d.args+d.more {
			d.run(a, c, call)
			return
		}
	}
	appendSubcommandSyntax(call)
}

// debugDigest: DEBUG DIGEST
func debugDigest(a *nodeActor, _ *Client, call *cache.Call) {
	if a.node.hasOnlyPart() {
		call.Reply.Error("ERR this node has only some shards, so its digest would lack keys: " +
			"take that of a restored backup")
		return
	}
	a.node.all.Digest(call)
}

// debugDigestValue: DEBUG DIGEST-VALUE key [key ...]
func debugDigestValue(a *nodeActor, _ *Client, call *cache.Call) {
	look := *call
	look.Keys = nil
	for _, key := range call.Args[2:] {
		look.Keys = append(look.Keys, a.node.layout.Key(key))
	}
	a.node.all.DigestValues(&look)
}

// debugObject: DEBUG OBJECT key
func debugObject(a *nodeActor, c *Client, call *cache.Call) {
	key := [1]cache.Key{a.node.layout.Key(call.Args[2])}
	look := *call
	look.Keys = key[:]
	a.node.all.Describe(&look)
}

// debugReload: DEBUG RELOAD [NOSAVE]
func debugReload(a *nodeActor, c *Client, call *cache.Call) {
	nosave := len(call.Args) == 3
	switch {
	case nosave && !cache.Is(call.Args[2], "nosave"):
		call.Reply.Error("ERR DEBUG RELOAD only supports the NOSAVE option.")
		return
	case nosave && a.node.journaled():
		call.Reply.Error("ERR the keys of an old dump would contradict the log of --appendonly yes")
		return
	}
	a.replaceKeys(c, call, nosave)
}

// debugLoadAOF: DEBUG LOADAOF. Without an append-only file, redis-server exits and has the keys of the last dump when it
// is started again. This command loads them without the exit. With a log, memory already has the keys of the log. The
// command then saves them to a dump and loads that.
func debugLoadAOF(a *nodeActor, c *Client, call *cache.Call) {
	a.replaceKeys(c, call, !a.node.journaled())
}

// replaceKeys replaces all keys by those in the dump, after saving a new dump unless nosave is set. Writes wait until the
// load is complete. The command is refused while a dump is being loaded, or after a load has failed: memory holds only a
// part of the keys then, which must not replace the dump.
func (a *nodeActor) replaceKeys(c *Client, call *cache.Call, nosave bool) {
	if a.node.Clustered() {
		call.Reply.Error("ERR the keys of a member of a cluster come from its log, not from a dump")
		return
	}
	if a.loads.reloading || a.node.shared.Refuses(session.Loading) {
		call.Reply.Error(session.ErrLoading)
		return
	}
	reply := c.laterOK("ERR ")
	end := func(err error) {
		a.loads.reloading = false
		a.hush(-1)
		reply(err)
	}
	a.loads.reloading = true
	a.hush(1)
	if nosave {
		a.reload(end)
		return
	}
	save := func() {
		a.saveSoon(func(err error) {
			if err != nil {
				end(err)
				return
			}
			new(actor.Hold).StartAfter(a.node.sys, 0, func() { a.reload(end) }, a.node.tokens...)
		})
	}
	if entries := a.node.underWay(); entries != nil { // the dump must have them
		entries.OnZero(func() { new(actor.Hold).StartAfter(a.node.sys, 0, save, a.node.tokens...) })
		return
	}
	save()
}

// reload replaces the keyspace by the contents of the dump. The caller holds the tokens of all actors.
func (a *nodeActor) reload(done func(error)) {
	a.node.all.Clear()
	a.node.feed.End(errKeysReplaced)
	for _, owner := range a.node.shards {
		owner.announce()
	}
	a.beginLoad("", done)
}

// testValues has the reply to DEBUG PROTOCOL for each type. Client libraries test their decoders with these replies, so
// they are the same bytes as those of Redis.
var testValues = []struct {
	kind  string
	reply func(r *resp.Reply)
}{
	{"string", func(r *resp.Reply) { r.BulkString("Hello World") }},
	{"integer", func(r *resp.Reply) { r.Int(12345) }},
	{"double", func(r *resp.Reply) { r.Double(3.141) }},
	{"bignum", func(r *resp.Reply) { r.BigNumber("1234567999999999999999999999999999999") }},
	{"null", (*resp.Reply).Null},
	{"array", func(r *resp.Reply) {
		r.Array(3)
		for i := range int64(3) {
			r.Int(i)
		}
	}},
	{"set", func(r *resp.Reply) {
		r.Set(3)
		for i := range int64(3) {
			r.Int(i)
		}
	}},
	{"map", func(r *resp.Reply) {
		r.Map(3)
		for i := range int64(3) {
			r.Int(i)
			r.Bool(i == 1)
		}
	}},
	{"attrib", func(r *resp.Reply) {
		if r.Proto == 3 {
			r.Attribute(1)
			r.BulkString("key-popularity")
			r.Array(2)
			r.BulkString("key:123")
			r.Int(90)
		}
		r.BulkString("Some real reply following the attribute")
	}},
	{"push", func(r *resp.Reply) {
		if r.Proto != 3 {
			r.Error("ERR RESP2 is not supported by this command")
			return
		}
		r.Push(2)
		r.BulkString("server-cpu-usage")
		r.Int(42)
		r.BulkString("Some real reply following the push reply")
	}},
	{"verbatim", func(r *resp.Reply) { r.Verbatim("txt", "This is a verbatim\nstring") }},
	{"true", func(r *resp.Reply) { r.Bool(true) }},
	{"false", func(r *resp.Reply) { r.Bool(false) }},
}

// debugProtocol: DEBUG PROTOCOL type
func debugProtocol(_ *nodeActor, _ *Client, call *cache.Call) {
	for _, v := range testValues {
		if cache.Is(call.Args[2], v.kind) {
			v.reply(call.Reply)
			return
		}
	}
	call.Reply.Error("ERR Wrong protocol type name. Please use one of the following: " +
		"string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false")
}

// debugSetActiveExpire: DEBUG SET-ACTIVE-EXPIRE 0|1
func debugSetActiveExpire(a *nodeActor, _ *Client, call *cache.Call) {
	a.node.lazy.Store(leading(call.Args[2], strconv.Atoi) == 0)
	call.Reply.OK()
}

// debugSleep: DEBUG SLEEP seconds. As in Redis, an argument that is not a number means 0.
func debugSleep(a *nodeActor, c *Client, call *cache.Call) {
	seconds := leading(call.Args[2], func(text string) (float64, error) { return strconv.ParseFloat(text, 64) })
	if micros := seconds * 1e6; micros >= 1 && !math.IsInf(micros, 1) {
		a.sleep(c, time.Duration(min(micros, float64(handler.LongestWait.Microseconds())))*time.Microsecond)
		return
	}
	call.Reply.OK()
}

// leading returns the number at the beginning of an argument, or 0 if there is none, as atoi and strtod in C do.
func leading[N int | float64](arg []byte, parse func(string) (N, error)) N {
	const longest = 64 // no useful number is longer
	text := strings.TrimLeft(string(arg[:min(len(arg), longest)]), " \t\r\n")
	for n := len(text); n > 0; n-- {
		if v, err := parse(text[:n]); err == nil {
			return v
		}
	}
	return 0
}

package script

import (
	"math"
	"strconv"
	"strings"
	"unsafe"

	"duva/cache"
	"duva/cache/lua"
)

// Errors of Redis's script_lua.c and script.c.
const (
	errNoArguments  = "Please specify at least one argument for this redis lib call"
	errArgumentType = "Lua redis lib command arguments must be strings or integers"
	errUnknown      = "Unknown Redis command called from script"
	errArity        = "Wrong number of args calling Redis command from script"
	errNotAllowed   = "This Redis command is not allowed from script"
	errBlocks       = " command is not allowed with BLOCK option from scripts"
	errReadOnly     = "Write commands are not allowed from read-only scripts."
	errNotLocal     = "Script attempted to access a non local key in a cluster node"
	errOrigins      = "Scripts cannot write on a server whose keys have origins"
	errReplyUse     = "wrong number or type of arguments"
)

// openRedis adds the table redis.
func (e *Engine) openRedis() {
	table := e.state.Library("redis", []lua.Function{
		{Name: "call", Run: func(t *lua.Thread, a lua.Arguments) error { return e.command(t, a.Values, true) }},
		{Name: "pcall", Run: func(t *lua.Thread, a lua.Arguments) error { return e.command(t, a.Values, false) }},
		{Name: "log", Run: e.log},
		{Name: "setresp", Run: e.setResp},
		{Name: "sha1hex", Run: e.sha1hex},
		{Name: "error_reply", Run: func(t *lua.Thread, a lua.Arguments) error {
			if text, ok := onlyText(a.Values); ok {
				e.state.Spend(4 * len(text))
				return returnError(t, withCode(text))
			}
			return returnError(t, "ERR "+errReplyUse)
		}},
		{Name: "status_reply", Run: func(t *lua.Thread, a lua.Arguments) error {
			if _, ok := onlyText(a.Values); ok {
				return returnField(t, okName, a.Values[0])
			}
			return returnError(t, "ERR "+errReplyUse)
		}},
		{Name: "set_repl", Run: e.setRepl},
		{Name: "replicate_commands", Run: func(t *lua.Thread, _ lua.Arguments) error {
			t.Return(lua.True) // it has had no effect since Redis 7.0
			return nil
		}},
		{Name: "breakpoint", Run: func(t *lua.Thread, _ lua.Arguments) error {
			t.Return(lua.False)
			return nil
		}},
		{Name: "debug", Run: func(*lua.Thread, lua.Arguments) error { return nil }},
	})
	addConstants(table)
	table.Freeze()
}

func addConstants(table *lua.Table) {
	for _, constant := range []struct {
		name  string
		value float64
	}{{"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2}, {"LOG_WARNING", 3}, {"REPL_NONE", 0}, {"REPL_AOF", 1}, {"REPL_SLAVE", 2},
		{"REPL_REPLICA", 2}, {"REPL_ALL", 3}, {"REDIS_VERSION_NUM", 0x00070400}} {
		table.SetField(lua.String(constant.name), lua.Number(constant.value))
	}
	table.SetField(lua.String("REDIS_VERSION"), lua.String("7.4.0"))
}

// onlyText returns the only argument if it is a string.
func onlyText(values []lua.Value) (string, bool) {
	if len(values) != 1 {
		return "", false
	}
	return values[0].Text()
}

// withCode returns the text of an error. One without a code gets ERR, if it is a single word. As in Redis, the text has no line ends around it.
func withCode(text string) string {
	text = strings.TrimPrefix(strings.TrimRight(text, "\r\n"), "-")
	if strings.Contains(text, " ") {
		return text
	}
	return "ERR " + text
}

// returnField returns a table with one field.
func returnField(t *lua.Thread, name, v lua.Value) error {
	table, err := t.NewTable(0, 1)
	if err != nil {
		return err
	}
	t.Return(table.Value())
	return t.Set(table, name, v)
}

func returnError(t *lua.Thread, text string) error {
	v, err := t.NewString(text)
	if err != nil {
		return err
	}
	return returnField(t, errName, v)
}

// refuse is raise for a command that does not run. Like the errors of commands, the error has a second field.
func (e *Engine) refuse(t *lua.Thread, text string, raises bool) error {
	table, err := t.NewTable(0, 0)
	if err != nil {
		return err
	}
	v, err := t.NewString("ERR " + text)
	if err != nil {
		return err
	}
	if err := t.Set(table, errName, v); err != nil {
		return err
	}
	if err := t.Set(table, ignoreName, lua.True); err != nil {
		return err
	}
	return deliver(t, table.Value(), raises)
}

// raise ends the script with an error, as redis.call does, unless raises is false.
func (e *Engine) raise(t *lua.Thread, text string, raises bool) error {
	table, err := t.NewTable(0, 1)
	if err != nil {
		return err
	}
	v, err := t.NewString(text)
	if err != nil {
		return err
	}
	if err := t.Set(table, errName, v); err != nil {
		return err
	}
	return deliver(t, table.Value(), raises)
}

// command runs a command of the script.
func (e *Engine) command(t *lua.Thread, values []lua.Value, raises bool) error {
	if len(values) == 0 {
		return e.raise(t, "ERR "+errNoArguments, raises)
	}
	clear(e.args)
	e.args, e.digits = e.args[:0], e.digits[:0]
	for _, v := range values {
		if text, ok := v.Text(); ok {
			e.state.Spend(lua.Step + len(text))
			// The arguments need no copy: the cache copies short ones, and nobody changes long ones.
			e.args = append(e.args, unsafe.Slice(unsafe.StringData(text), len(text)))
		} else if f, ok := v.Float(); ok {
			e.state.Spend(2 * lua.Step)
			from := len(e.digits)
			e.digits = appendArgument(e.digits, f)
			e.args = append(e.args, e.digits[from:])
		} else {
			return e.raise(t, "ERR "+errArgumentType, raises)
		}
	}
	args := e.args
	cmd := e.store.Table.Find(args)
	switch {
	case cmd == nil:
		return e.refuse(t, errUnknown, raises)
	case !cmd.AllowsArity(len(args)):
		return e.refuse(t, errArity, raises)
	case cmd.Flags&cache.NoScript != 0 || cmd.Run == nil && own[cmd.Name] == nil:
		return e.refuse(t, errNotAllowed, raises)
	case cmd.StreamsFrom != 0 && cmd.Blocks(args):
		return e.refuse(t, string(args[0])+errBlocks, raises)
	case e.reads && cmd.Flags&(cache.Write|cache.MayReplicate) != 0:
		return e.refuse(t, errReadOnly, raises)
	case cmd.Flags&cache.Write != 0 && e.space.HasOrigins():
		return e.refuse(t, errOrigins, raises)
	}
	e.reply.Reset()
	if cmd.Run == nil {
		own[cmd.Name](e, args, &e.reply)
	} else if fault := e.do(cmd, args); fault != "" {
		return e.refuse(t, fault, raises)
	}
	if err := t.Afford(e.reply.Len()); err != nil { // the reply may refer to a large value many times, and replyBytes copies each
		return err
	}
	r := reader{t: t, rest: e.replyBytes(), modern: e.reply.Proto == 3}
	v := r.value(0)
	if r.err != nil {
		return r.err
	}
	return deliver(t, v, raises && r.failed)
}

// deliver raises a value as an error, or returns it to the script.
func deliver(t *lua.Thread, v lua.Value, raises bool) error {
	if raises {
		return t.Raise(v)
	}
	t.Return(v)
	return nil
}

// do runs a command on the keys of the script's space. It returns an error if a key is elsewhere, or a cluster does not allow the command.
func (e *Engine) do(cmd *cache.Command, args [][]byte) string {
	if e.bounded && cmd.Scope == cache.ScopePatterns {
		if option := cmd.Patterns(args); option != "" {
			e.reply.Error(cache.ErrorOfPatterns(option))
			return ""
		}
	}
	n, _ := cmd.CountKeys(args)
	clear(e.keys)
	e.keys = e.keys[:0]
	for i := range n {
		key := e.key(args[cmd.KeyAt(args, i)])
		if !e.space.Has(&key) || e.bounded && (len(e.call.Keys) == 0 || key.Shard != e.call.Keys[0].Shard) {
			return errNotLocal
		}
		e.keys = append(e.keys, key)
	}
	if e.calls++; e.calls%callsPerCheck == 0 {
		e.state.Check()
	}
	c := &e.inner
	*c = cache.Call{} // this is faster than one literal, which is created elsewhere and copied
	c.Cmd, c.Args, c.Keys, c.Reply = cmd, args, e.keys, &e.reply
	c.DB, c.Now, c.Seed, c.Client = e.db, e.call.Now, e.call.Seed+e.calls, e.call.Client
	c.Marks, c.Verdict = e.marks, e.call.Verdict
	if e.bounded {
		if fault := e.checkBounds(c); fault != "" {
			return fault
		}
	}
	if cmd.Flags&cache.Write != 0 && !e.writes {
		e.writes = true
		if e.long.call != nil {
			e.state.Check() // either it ends here, or no later kill is accepted
		}
	}
	switch {
	case e.bounded && n == 0 && len(e.call.Keys) > 0:
		e.doInShard(c)
	case e.bounded && !e.reads && cmd.Name == "zscan":
		e.scanAll(c)
	default:
		e.space.Do(c)
	}
	return ""
}

// key returns a key. The call of the script has most of them already.
func (e *Engine) key(name []byte) cache.Key {
	for i := range min(len(e.call.Keys), 4) {
		if k := &e.call.Keys[i]; len(k.Bytes) == len(name) && unsafe.SliceData(k.Bytes) == unsafe.SliceData(name) {
			return *k
		}
	}
	return e.space.Layout().Key(name)
}

// replyBytes returns the reply of a command in one piece.
func (e *Engine) replyBytes() []byte {
	if !e.reply.HasParts() {
		return e.reply.Buf
	}
	e.flat = e.reply.AppendTo(e.flat[:0])
	return e.flat
}

// appendArgument appends a number as an argument of a command, with 17 digits.
func appendArgument(b []byte, f float64) []byte {
	if i := int64(f); float64(i) == f && (i != 0 || !math.Signbit(f)) && i > -1e17 && i < 1e17 {
		return strconv.AppendInt(b, i, 10)
	}
	switch {
	case f != f:
		return append(b, "-nan"...)
	case math.IsInf(f, 1):
		return append(b, "inf"...)
	case math.IsInf(f, -1):
		return append(b, "-inf"...)
	}
	return strconv.AppendFloat(b, f, 'g', 17, 64)
}

func (e *Engine) sha1hex(t *lua.Thread, a lua.Arguments) error {
	if len(a.Values) != 1 {
		return e.raise(t, "ERR wrong number of arguments", true)
	}
	text, _ := a.Values[0].ToText()
	e.state.Spend(4 * (lua.Step + len(text)))
	v, err := t.NewString(Digest([]byte(text)))
	t.Return(v)
	return err
}

func (e *Engine) log(t *lua.Thread, a lua.Arguments) error {
	if len(a.Values) < 2 {
		return e.raise(t, "ERR redis.log() requires two arguments or more.", true)
	}
	number, ok := e.state.ToNumber(a.Values[0])
	if !ok {
		return e.raise(t, "ERR First argument must be a number (log level).", true)
	}
	level := toInteger(number)
	if level < 0 || level > 3 {
		return e.raise(t, "ERR Invalid debug level.", true)
	}
	var words []string
	for _, v := range a.Values[1:] {
		if text, ok := v.ToText(); ok {
			e.state.Spend(lua.Step * (16 + len(text))) // also without a log, because other replicas may have one
			words = append(words, text)
		}
	}
	if e.store.Log != nil {
		e.store.Log(int(level), strings.Clone(strings.Join(words, " "))) // Join may return a string of the script
	}
	return nil
}

func (e *Engine) setResp(t *lua.Thread, a lua.Arguments) error {
	if len(a.Values) != 1 {
		return e.raise(t, "ERR redis.setresp() requires one argument.", true)
	}
	number, _ := e.state.ToNumber(a.Values[0])
	version := toInteger(number)
	if version != 2 && version != 3 {
		return e.raise(t, "ERR RESP version must be 2 or 3.", true)
	}
	e.reply.Proto = int8(version)
	return nil
}

func (e *Engine) setRepl(t *lua.Thread, a lua.Arguments) error {
	if len(a.Values) != 1 {
		return e.raise(t, "ERR redis.set_repl() requires two arguments.", true)
	}
	if flags, _ := e.state.ToNumber(a.Values[0]); toInteger(flags)&^3 != 0 {
		return e.raise(t, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.", true)
	}
	return nil // replicas run the whole script
}

package script

import (
	"strings"

	"duva/cache/script/lua"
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

// tableNames are the global variables that have the table redis. The second one is from Valkey. Calls below level 4 lack it.
const tableNames = "redis server"

// openRedis adds the table redis, and what Redis has added to the libraries of Lua since 7.0.
func (e *Engine) openRedis() {
	functions := []lua.Function{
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
	}
	if !e.legacy {
		functions = append(functions, lua.Function{Name: "acl_check_cmd", Run: e.checkCommand})
	}
	table := e.state.Library("redis", functions)
	e.addConstants(table)
	table.Freeze()
	e.redisTable, e.showsLatest = table, false
	if !e.legacy {
		e.state.SetGlobal("server", table.Value())
		e.state.Library("os", []lua.Function{{Name: "clock", Run: e.clock}}).Freeze()
		e.state.MarkJSONArrays()
	}
}

// stepsPerSecond is the speed of the interpreter on a typical processor.
const stepsPerSecond = 50e6

// clock is os.clock. It estimates the seconds since the script began from its steps, because all replicas must get the same result.
func (e *Engine) clock(t *lua.Thread, _ lua.Arguments) error {
	t.Return(lua.Number(float64(e.spent()) / (lua.Step * stepsPerSecond)))
	return nil
}

// wording returns the text of an error. A script can store it, so a call below level 4 gets that of Redis 7.0.
func (e *Engine) wording(text, legacy string) string {
	if e.legacy {
		return legacy
	}
	return text
}

func (e *Engine) addConstants(table *lua.Table) {
	version, number := firstVersion.text, firstVersion.number
	if e.legacy {
		version, number = "7.4.0", 0x00070400
	}
	for _, constant := range []struct {
		name  string
		value float64
	}{{"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2}, {"LOG_WARNING", 3}, {"REPL_NONE", 0}, {"REPL_AOF", 1}, {"REPL_SLAVE", 2},
		{"REPL_REPLICA", 2}, {"REPL_ALL", 3}, {"REDIS_VERSION_NUM", float64(number)}} {
		table.SetField(lua.String(constant.name), lua.Number(constant.value))
	}
	table.SetField(lua.String("REDIS_VERSION"), lua.String(version))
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
	code, _, _ := strings.Cut(text, " ")
	e.noteError([]byte(code))
	table, err := t.NewTable(0, 0)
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

// deliver raises a value as an error, or returns it to the script.
func deliver(t *lua.Thread, v lua.Value, raises bool) error {
	if raises {
		return t.Raise(v)
	}
	t.Return(v)
	return nil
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
		return e.raise(t, e.wording("ERR Invalid log level.", "ERR Invalid debug level."), true)
	}
	divisor := 1
	if level < 2 && e.call != nil && !e.call.Below(discountLevel) { // a log usually drops debug and verbose lines
		divisor = 8
	}
	var words []string
	for _, v := range a.Values[1:] {
		if text, ok := v.ToText(); ok {
			// It counts also without a log, because other replicas may have one.
			e.state.Spend(lua.Step / divisor * (16 + len(text)))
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
		return e.raise(t, "ERR redis.set_repl() requires "+e.wording("one argument.", "two arguments."), true)
	}
	if flags, _ := e.state.ToNumber(a.Values[0]); toInteger(flags)&^3 != 0 {
		return e.raise(t, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.", true)
	}
	return nil // replicas run the whole script
}

//go:build interop

package interop

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// library returns the command that loads a library. In these conversations ~ is a space within a word.
func library(name, text string) string {
	return "FUNCTION LOAD REPLACE #!lua~name=" + name + "\n" + strings.ReplaceAll(text, " ", "~")
}

// function returns the command that loads the library "lib" with a function "f".
func function(body string) string {
	return library("lib", "redis.register_function('f', function(keys, args) "+body+" end)")
}

var functionConversations = []string{
	function("return {keys[1], keys[2], args[1], #args}") + "; FCALL f 2 a b c d; FCALL f 0; FCALL F 1 a; FCALL f x; FCALL f -1; FCALL f 3 a; FCALL g x; FCALL_RO f 0; FCALL; FCALL f",
	function("return redis.call('INCR', keys[1])") + "; FCALL f 1 a; FCALL f 1 a; GET a; FCALL f 0; SET a x; FCALL f 1 a; MULTI; FCALL f 1 b; FCALL g 0; EXEC; GET b",
	function("return redis.pcall('INCR', keys[1])") + "; SET a x; FCALL f 1 a; " + function("return redis.call('NOPE')") + "; FCALL f 0; " + function("error('x')") + "; FCALL f 0; " + function("error({err='MY code'})") + "; FCALL f 0",
	function("return redis.status_reply('FINE')") + "; FCALL f 0; " + function("return redis.error_reply('MY code')") + "; FCALL f 0; " + function("return {1, 'a', {2, 3}, true, false, 1.5}") + "; FCALL f 0; " + function("") + "; FCALL f 0",
	function("redis.setresp(3) return redis.call('HGETALL', keys[1])") + "; HSET h f v; FCALL f 1 h; " + function("return redis.call('HGETALL', keys[1])") + "; FCALL f 1 h",
	function("x = 1") + "; FCALL f 0; " + function("return x") + "; FCALL f 0; " + function("return KEYS") + "; FCALL f 0; " + function("return redis.x") + "; FCALL f 0; " + function("return redis.register_function('g', function() end)") + "; FCALL f 0",
	function("return redis.call('FCALL', 'f', 0)") + "; FCALL f 0; " + function("return redis.call('FUNCTION', 'LIST')") + "; FCALL f 0; EVAL return~redis.call('FCALL','f',0) 0; EVAL return~redis.register_function 0",
	library("lib", "local n = 7 local t = {x = 2} local function add(a) return a + n + t.x end redis.register_function('f', function(keys, args) return add(args[1]) end)") + "; FCALL f 0 1; FCALL f 0 2",
	library("lib", "redis.register_function{function_name='f', callback=function(keys) return redis.call('SET', keys[1], 1) end, flags={'no-writes'}, description='it'}") + "; FCALL f 1 a; FCALL_RO f 1 a; FUNCTION LIST; FUNCTION LIST WITHCODE; FUNCTION LIST LIBRARYNAME L*; FUNCTION LIST LIBRARYNAME x",
	library("lib", "redis.register_function{function_name='f', callback=function(keys) return redis.call('GET', keys[1]) end, flags={'allow-oom', 'allow-stale', 'no-cluster', 'no-writes', 'allow-cross-slot-keys'}}") + "; SET a 1; FCALL f 1 a; FCALL_RO f 1 a; FUNCTION LIST; FUNCTION STATS",
	library("lib", "x = 1") + "; " + library("lib", "local s = string.format('a')") + "; " + library("lib", "redis.call('GET', 'a')") + "; " + library("lib", "error('a')") + "; " + library("lib", "x x") + "; " + library("lib", "return 1") + "; " + library("lib", "\nlocal x = {}\nx.y.z = 1") + "; " + library("lib", "while true do end"),
	library("lib", "redis.register_function()") + "; " + library("lib", "redis.register_function(1)") + "; " + library("lib", "redis.register_function({}, 1)") + "; " + library("lib", "redis.register_function('a', 1)") + "; " + library("lib", "redis.register_function(1, 2, 3)") + "; " + library("lib", "redis.register_function('a-b', redis.log)"),
	library("lib", "redis.register_function{}") + "; " + library("lib", "redis.register_function{1}") + "; " + library("lib", "redis.register_function{function_name={}}") + "; " + library("lib", "redis.register_function{function_name='a'}") + "; " + library("lib", "redis.register_function{callback=1}") + "; " + library("lib", "redis.register_function{callback=redis.log}") + "; " + library("lib", "redis.register_function{flags=1}") + "; " + library("lib", "redis.register_function{flags={'x'}}") + "; " + library("lib", "redis.register_function{flags={{}}}") + "; " + library("lib", "redis.register_function{description={}}"),
	library("lib", "redis.register_function('f', function() end) redis.register_function('f', function() end)") + "; " + library("a", "redis.register_function('f', function() end)") + "; " + library("b", "redis.register_function('f', function() end)") + "; " + library("b", "redis.register_function('F', function() end)") + "; FUNCTION STATS; FUNCTION LOAD #!lua~name=a\nredis.register_function('g',redis.log)",
	"FUNCTION LOAD x; FUNCTION LOAD x y; FUNCTION LOAD REPLACE; FUNCTION LOAD #!lua; FUNCTION LOAD #!lua\nx; FUNCTION LOAD #!lua~name=\nx; FUNCTION LOAD #!lua~name=a~name=b\nx; FUNCTION LOAD #!lua~foo=a\nx; FUNCTION LOAD #!lua~name=a-b\nx; FUNCTION LOAD #!js~name=a\nx; FUNCTION LOAD #!~lua~name=b\nx; FUNCTION LOAD #!js\nx; FUNCTION LOAD #!js~name=a-b\nx",
	"FUNCTION; FUNCTION x; FUNCTION LOAD; FUNCTION LIST x; FUNCTION LIST LIBRARYNAME; FUNCTION LIST WITHCODE WITHCODE; FUNCTION DELETE; FUNCTION DELETE a; FUNCTION FLUSH x; FUNCTION FLUSH SYNC x; FUNCTION FLUSH ASYNC; FUNCTION KILL; FUNCTION KILL x; FUNCTION STATS x; FUNCTION RESTORE; FUNCTION RESTORE x; FUNCTION RESTORE x y; FUNCTION RESTORE x y z",
	function("return 1") + "; FUNCTION DELETE lib; FCALL f 0; FUNCTION LIST; " + function("return 1") + "; FUNCTION FLUSH; FCALL f 0; FUNCTION LIST; MULTI; " + function("return 1") + "; FUNCTION LIST; EXEC; FCALL f 0",
	"WATCH a; " + function("redis.call('SET', keys[1], 1)") + "; FCALL f 1 a; MULTI; PING; EXEC; WATCH a; " + function("return redis.call('GET', keys[1])") + "; FCALL f 1 a; MULTI; PING; EXEC",
	"CONFIG SET maxmemory 1; " + function("return 1") + "; CONFIG SET maxmemory 0; " + function("return 1") + "; CONFIG SET maxmemory 1; FCALL f 0; CONFIG SET maxmemory 0; " + library("lib", "redis.register_function{function_name='f', callback=function(keys) return redis.call('SET', keys[1], 1) end, flags={'allow-oom'}}") + "; CONFIG SET maxmemory 1; FCALL f 1 a; CONFIG SET maxmemory 0",
}

func TestFunctionsReplyAsInRedis(t *testing.T) { // scripts:L1
	testScriptConversations(t, functionConversations, "~")
}

// FUNCTION DUMP and FUNCTION RESTORE exchange libraries with Redis in both directions.
func TestLibrariesAreExchangedWithRedis(t *testing.T) {
	redis, ours := dial(t, "unix", startRedis(t, redisSettings...)), startCompared(t, "unix", ourSettings...).dial()
	for _, way := range [][2]*testClient{{redis, ours}, {ours, redis}} {
		from, to := way[0], way[1]
		for i, name := range []string{"small", "large"} {
			text := "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return '" + strings.Repeat("x", 100_000*i) + "' end)"
			require.Equal(t, bulk(name), from.do("FUNCTION", "LOAD", "REPLACE", text))
		}
		_, dump, _ := strings.Cut(from.do("FUNCTION", "DUMP"), "\r\n")
		dump = strings.TrimSuffix(dump, "\r\n")
		require.Equal(t, "+OK\r\n", to.do("FUNCTION", "FLUSH"))
		require.Equal(t, "+OK\r\n", to.do("FUNCTION", "RESTORE", dump))
		require.Contains(t, to.do("FUNCTION", "RESTORE", dump), "already exists")
		require.Equal(t, "+OK\r\n", to.do("FUNCTION", "RESTORE", dump, "REPLACE"))
		require.Equal(t, "+OK\r\n", to.do("FUNCTION", "RESTORE", dump, "FLUSH"))
		for _, name := range []string{"small", "large"} {
			require.Equal(t, from.do("FCALL", name, "0"), to.do("FCALL", name, "0"))
			require.Equal(t, from.do("FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE"), to.do("FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE"))
		}
	}
}

// The errors of all subcommands of FUNCTION and SCRIPT, and of the commands that run scripts, are those of Redis for any number of arguments.
func TestScriptsAndFunctionsRefuseArgumentsAsRedisDoes(t *testing.T) { // scripts:L1
	redis, ours := dial(t, "unix", startRedis(t, redisSettings...)), startCompared(t, "unix", ourSettings...).dial()
	lib := "#!lua name=lib\nredis.register_function('f', function() return 1 end)"
	prepare := func(library string) {
		for _, p := range []*testClient{redis, ours} {
			require.Equal(t, "+OK\r\n", p.do("FUNCTION", "FLUSH"))
			require.Contains(t, p.do("FUNCTION", "LOAD", library), "$")
		}
	}
	var commands [][]string
	words := []string{"", "x", "lib", "SYNC", "REPLACE", "APPEND", "WITHCODE", "LIBRARYNAME", "YES", lib}
	for _, sub := range []string{"DELETE", "DUMP", "FLUSH", "KILL", "LIST", "LOAD", "RESTORE", "STATS", "x", ""} {
		commands = append(commands, []string{"FUNCTION", sub})
		for _, first := range words {
			commands = append(commands, []string{"FUNCTION", sub, first})
			for _, second := range words {
				commands = append(commands, []string{"FUNCTION", sub, first, second}, []string{"FUNCTION", sub, first, second, "x"})
			}
		}
	}
	for _, sub := range []string{"EXISTS", "FLUSH", "KILL", "LOAD", "x", ""} {
		commands = append(commands, []string{"SCRIPT", sub})
		for _, first := range words {
			commands = append(commands, []string{"SCRIPT", sub, first}, []string{"SCRIPT", sub, first, "x"}, []string{"SCRIPT", sub, first, "SYNC", "x"})
		}
	}
	for _, name := range []string{"FCALL", "FCALL_RO", "EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO"} {
		commands = append(commands, []string{name})
		for _, what := range []string{"f", "F", "", "x", "return 1", "#!lua", "#!lua name=a\nreturn 1", "#!lua flags=no-writes,x\nreturn 1", "return (", strings.Repeat("a", 40)} {
			commands = append(commands, []string{name, what})
			for _, count := range []string{"0", "1", "2", "3", "-1", "", "x", " 1", "1 ", "+1", "01", "1.5", "1e0", "2147483648", "4294967296", "4294967297", "9223372036854775807", "9223372036854775808", "-9223372036854775808"} {
				commands = append(commands, []string{name, what, count}, []string{name, what, count, "a", "b"})
			}
		}
	}
	prepare(lib)
	for _, command := range commands {
		// The version in a payload differs. And redis-server copies an unknown argument of LIST into its error with the line end.
		if len(command) == 2 && command[1] == "DUMP" || slices.Contains(command, "LIST") && slices.Contains(command, lib) {
			continue
		}
		if assert.Equal(t, redis.do(command...), ours.do(command...), "%q", command); strings.EqualFold(command[0], "function") {
			prepare(lib)
		}
	}

	// Payloads of FUNCTION RESTORE
	_, dump, _ := strings.Cut(redis.do("FUNCTION", "DUMP"), "\r\n")
	dump = strings.TrimSuffix(dump, "\r\n")
	redis.do("SET", "key", "value")
	_, ofKey, _ := strings.Cut(redis.do("DUMP", "key"), "\r\n")
	_, empty, _ := strings.Cut(exchange(t, "unix", startRedis(t), request("FUNCTION", "DUMP")), "\r\n")
	for _, library := range []string{lib, "#!lua name=other\nredis.register_function('f', function() return 2 end)", "#!lua name=LIB\nredis.register_function('F', function() return 2 end)",
		"#!lua name=lib\nredis.register_function('g', function() return 2 end)", "#!lua name=g\nredis.register_function('g', function() return 2 end)"} {
		for _, payload := range []string{dump, dump[:len(dump)-1], dump[:5], dump[1:], "x" + dump[1:], dump + "x", strings.TrimSuffix(ofKey, "\r\n"), strings.TrimSuffix(empty, "\r\n"), ""} {
			for _, policy := range [][]string{nil, {"APPEND"}, {"replace"}, {"FLUSH"}, {"x"}} {
				prepare(library)
				command := append([]string{"FUNCTION", "RESTORE", payload}, policy...)
				assert.Equal(t, redis.do(command...), ours.do(command...), "%q after %q", command, library)
				assert.Equal(t, redis.do("FCALL", "f", "0"), ours.do("FCALL", "f", "0"), "%q after %q", command, library)
			}
		}
	}
}

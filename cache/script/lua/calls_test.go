package lua

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCalls(t *testing.T) {
	for _, c := range []struct{ text, calls string }{
		{`return 1`, ``},
		{`return redis.call('get', KEYS[1])`, `call('get' key)`},
		{`if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end`, `call('get' key) call('del' key)`},
		{`local key = KEYS[1] local n = redis.pcall('incr', key) return n + #KEYS`, `pcall('incr' key)`},
		{`local key = KEYS[1] key = key .. 'x' return redis.call('incr', key)`, `call('incr' ?)`},
		{`for i = 1, #KEYS do redis.call('del', KEYS[i]) end`, `call('del' key)`},
		{`for i, k in ipairs(KEYS) do redis.call('del', k, i) end`, `call('del' key ?)`},
		{`return redis.call('del', unpack(KEYS))`, `call('del' keys)`},
		{`return redis.call('sadd', KEYS[1], unpack(ARGV))`, `call('sadd' key many)`},
		{`return redis.call('get', KEYS[1] .. ':x')`, `call('get' ?)`},
		{`local call = redis.call return call('get', 'x', 5)`, `call('get' 'x' '5')`},
		{`return redis.call(ARGV[1], KEYS[1])`, `call(? key)`},
		{`return redis.error_reply(redis.call('get', KEYS[redis.call('get', KEYS[2])]))`, `call('get' key) call('get' key) error_reply(many)`},
		{`return redis.LOG_WARNING`, ``},

		{`return pcall(redis.call, 'get', 'x')`, `more`},
		{`KEYS[1] = 'x' return redis.call('get', KEYS[1])`, `more call('get' key)`},
		{`table.insert(KEYS, 'x')`, `more`},
		{`local r = redis return r.call('get', 'x')`, `more`},
		{`return _G.redis.call('get', 'x')`, `more`},
		{`return loadstring("return redis.call('get', 'x')")()`, `more`},
		{`local f = redis.call local g = f return g('get', 'x')`, `call('get' 'x')`},
		{`local t = {redis.call} return t[1]('get', 'x')`, `more`},
		{`return redis['ca' .. 'll']('get', 'x')`, `more`},
	} {
		calls, complete := Calls(c.text, "redis", "KEYS")
		assert.Equal(t, c.calls, showCalls(calls, complete), c.text)
	}
}

func TestCallsOfALibrary(t *testing.T) {
	for _, c := range []struct{ text, calls string }{
		{`redis.register_function('f', function(keys, args) return redis.call('set', keys[1], args[1]) end)`, `call('set' key ?)`},
		{`redis.register_function{function_name='f', callback=function(keys) return redis.call('del', unpack(keys)) end, flags={'no-writes'}}`, `call('del' keys)`},
		{`local function f(keys) for _, k in ipairs(keys) do redis.call('del', k) end end redis.register_function('f', f)`, `call('del' key)`},
		{`local f = function(keys) return redis.call('del', keys[#keys]) end redis.register_function('f', f)`, `call('del' key)`},
		{`local function g(a) return redis.call('get', a) end redis.register_function('f', function(keys) return g(keys[1]) end)`, `call('get' ?)`},
		{`local function f(keys) return redis.call('del', keys[1]) end redis.register_function('f', f) redis.register_function('g', function() return f({'x'}) end)`, `call('del' ?)`},
		{`local function f(keys) return redis.call('del', keys[1]) end f = nil redis.register_function('f', f)`, `call('del' ?)`},
		{`redis.register_function('f', function(keys) keys[1] = 'x' return redis.call('del', keys[1]) end)`, `more call('del' key)`},
		{`redis.register_function('f', function(keys) table.insert(keys, 'x') end)`, `more`},
		{`redis.register_function('f', function(keys) keys = {'x'} return redis.call('del', keys[1]) end)`, `call('del' ?)`},
		{`redis.register_function('f', function(keys) local k = keys k[1] = 'x' return redis.call('del', keys[1]) end)`, `more call('del' key)`},
		{`redis.register_function('f', function(...) return redis.call('del', ...) end)`, `call('del' many)`},
	} {
		calls, complete := LibraryCalls(c.text, "redis")
		assert.Equal(t, c.calls, showCalls(calls, complete), c.text)
	}
}

// showCalls writes the result of Calls as a line.
func showCalls(calls []Call, complete bool) string {
	var shown []string
	if !complete {
		shown = append(shown, "more")
	}
	for _, call := range calls {
		var arguments []string
		for _, a := range call.Arguments {
			switch a.Source {
			case Constant:
				arguments = append(arguments, "'"+a.Text+"'")
			default:
				arguments = append(arguments, [...]string{"?", "many", "", "key", "keys"}[a.Source])
			}
		}
		shown = append(shown, fmt.Sprintf("%s(%s)", call.Function, strings.Join(arguments, " ")))
	}
	return strings.Join(shown, " ")
}

func TestCallsLooksAtEachExpressionOnce(t *testing.T) {
	for _, around := range [][2]string{{"KEYS[", "]()"}, {"unpack(KEYS, ", ")()"}} {
		calls, _ := Calls("return "+strings.Repeat(around[0], 10)+"redis.call('ping')"+strings.Repeat(around[1], 10), "redis", "KEYS")
		assert.Equal(t, 1, len(calls), around[0])
	}
}

//go:build interop

package interop

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache/script"
)

// programs are long scripts that use only the interpreter.
var programs = []struct{ name, text string }{
	{"loop", "local n = 0 for i = 1, 1000000 do n = n + i % 7 end return n"},
	{"calls", "local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end return fib(24)"},
	{"closures", "local function counter() local n = 0 return function() n = n + 1 return n end end local f = counter() for i = 1, 300000 do f() end return f()"},
	{"library functions", "local n = 0 for i = 1, 300000 do n = n + math.floor(i / 3) end return n"},
	{"a long list", "local t = {} for i = 1, 300000 do t[i] = i end local n = 0 for i, v in ipairs(t) do n = n + v end return n"},
	{"short lists", "local n = 0 for i = 1, 100000 do local t = {i, i + 1} n = n + #t end return n"},
	{"objects", "local t = {} for i = 1, 50000 do t[i] = {id = i, name = 'x'} end local n = 0 for k, v in pairs(t) do n = n + v.id end return n"},
	{"sorting", "local t, x = {}, 1 for i = 1, 20000 do x = (x * 16807) % 2147483647 t[i] = x end table.sort(t) return t[1]"},
	{"joined strings", "local t = {} for i = 1, 50000 do t[#t + 1] = 'key:' .. i end return #table.concat(t, ',')"},
	{"parts of strings", "local s, n = ('abcdefghij'):rep(10), 0 for i = 1, 100000 do if s:sub(i % 90, i % 90 + 3) == 'abcd' then n = n + 1 end end return n"},
	{"patterns", "local n = 0 for w in (('word another '):rep(10000)):gmatch('%a+') do n = n + #w end return n"},
	{"cjson", `local n = 0 for i = 1, 10000 do n = n + #cjson.encode(cjson.decode('{"a":[1,2,3],"b":"text","c":{"d":null}}')) end return n`},
	{"cmsgpack", "local n = 0 for i = 1, 10000 do n = n + #cmsgpack.unpack(cmsgpack.pack({1, 'two', {a = 3}})) end return n"},
	{"LRANGE of 100 elements", "redis.call('DEL', 'l') for i = 1, 100 do redis.call('RPUSH', 'l', i) end local n = 0 for i = 1, 1000 do n = n + #redis.call('LRANGE', 'l', 0, -1) end return n"},
}

// BenchmarkScripts compares this program with redis-server, as BenchmarkConversations does. The usual scripts come in pipelines of 16
// from 50 clients.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Scripts -benchtime 1x
func BenchmarkScripts(b *testing.B) {
	b.Run("GET instead of a script", func(b *testing.B) {
		compare(b, 20_000, func(r *rival) func(int) { return r.flood(50, 16, request("GET", "none"), 1) })
	})
	usual, err := os.ReadFile("../../../cache/script/testdata/usual.lua")
	require.NoError(b, err)
	for text := range strings.SplitSeq(string(usual), "\n---\n") {
		head, _, _ := strings.Cut(text, "\n")
		name, args, _ := strings.Cut(strings.TrimPrefix(head, "-- "), ":")
		b.Run(name, func(b *testing.B) {
			compare(b, 20_000, func(r *rival) func(int) { return r.evaluate(text, strings.Fields(args)) })
		})
	}
	for _, p := range programs {
		b.Run(p.name, func(b *testing.B) {
			compare(b, 1, func(r *rival) func(int) { return r.flood(1, 1, request("EVAL", p.text, "0"), 1) })
		})
	}
}

// evaluate lets clients run a script for different keys.
func (r *rival) evaluate(text string, args []string) func(int) {
	const clients, pipeline = 50, 16
	r.dial().do("SCRIPT", "LOAD", text)
	all := make([]*testClient, clients)
	for i := range all {
		all[i] = r.dial()
	}
	return func(n int) {
		var wg sync.WaitGroup
		for at, c := range all {
			wg.Go(func() {
				for i := range n / clients / pipeline {
					input := ""
					for j := range pipeline {
						key := fmt.Sprint("key:", (at*7919+i*pipeline+j)%100_000)
						input += request(append([]string{"EVALSHA", script.Digest([]byte(text)), "1", key}, args...)...)
					}
					c.send(input)
					for range pipeline {
						c.read()
					}
				}
			})
		}
		wg.Wait()
	}
}

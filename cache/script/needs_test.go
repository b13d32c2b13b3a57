package script

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

var exampleCall = bytes.Fields([]byte("EVAL text 1 key PUBLISH news GET"))

const allNeeds = "* default memory"

// examplesOfNeeds have the channels and sections that exampleCall needs. * stands for all channels.
var examplesOfNeeds = []struct{ text, want string }{
	{`return redis.call('get', 'info') -- x = redis.call('publish', 'pubsub')`, ""},
	{`redis.call('publish', 'a', 'x') redis.call(tostring(ARGV[1]), 'b', 'x')`, ""},
	{`return redis.call(ARGV[3], KEYS[1], 'x')`, ""},
	{`return redis.call(ARGV[1], KEYS[1], 'x')`, "key"},
	{`return 2 * server.pcall([[SPublish]], 'user:' .. ARGV[2] .. 7, 'x')`, "user:news7"},
	{`return redis.call('pub' .. 'lish', KEYS[2] and 'a' or 'b', 'x')`, "a b"},
	{`return redis.call(ARGV[1]:lower(), 'a', 'x')`, "a"},
	{`return redis.call('z' .. tostring(ARGV[3]), tostring(1))`, ""},
	{`return redis.call(unpack(ARGV))`, "news"},
	{`return pcall(redis.call, 'publish', 'a', 'x')`, "a"},
	{`local r = redis local call = r.call return call('publish', 'a', 'x')`, "a"},
	{`local c, n = 'get' for i = 1, 2 do n = redis.pcall(c, 'a', 'x') c = 'publish' end return n`, "a"},
	{`local c, n = 'a' for i = 1, 2 do n = redis.call('publish', c, 'x') c = c .. 'a' end return n`, "*"},
	{`local a, b = unpack(ARGV) return redis.call('publish', b, 'x')`, "*"},
	{`for _, k in ipairs(KEYS) do return redis.call('publish', k, 'x') end`, "key"},
	{`for i in ipairs(KEYS) do return redis.call('publish', i, 'x') end`, "*"},
	{`local function f(c, k) return redis.call(c, k, 'x') end return f('lpush', tostring(1))`, ""},
	{`local function f(...) return redis.call(...) end return f('publish', 'a', 'x')`, "a"},
	{`local function f(c) return redis.call('publish', c, 'x') end f('a') return pcall(f, 'b')`, "*"},
	{`local function f(...) return redis.call('publish', arg[1], 'x') end return f('a')`, "*"},
	{`local t = {'sadd', 's'} t[#t + 1] = 1 table.insert(t, 2) return redis.call(unpack(t))`, ""},
	{`local t = {'publish', KEYS[2]} t[#t + 1] = 'a' t[#t + 1] = 'x' return redis.call(unpack(t))`, "a publish x"},
	{`local t = {'set', 'a', 'x'} t[1] = 'publish' return redis.call(unpack(t))`, "a publish set x"},
	{`local t = {'a', 'x'} table.insert(t, 1, 'publish') return redis.call(unpack(t))`, "a publish x"},
	{`local t = {'set', 'a', 'x'} rawset(t, 1, 'publish') return redis.call(unpack(t))`, allNeeds},
	{`local t = {'set', 'a', 'x'} local u = t u[1] = 'publish' return redis.call(unpack(t))`, allNeeds},
	{`local t = {key = 'publish', other = 'set'} return redis.call(t[KEYS[1]], 'a', 'x')`, "a"},
	{`table.remove(ARGV, 1) return redis.call('publish', ARGV[1], 'x')`, "GET PUBLISH news"},
	{`local list = ARGV list[2] = 'b' return redis.call('publish', ARGV[2], 'x')`, "GET PUBLISH b news"},
	{`local t = setmetatable({}, {__concat = function() return 'publish' end})
		return redis.call('z' .. t, 'a', 'x')`, "a"},
	{`return ({redis.call})[1]('publish', 'a', 'x')`, allNeeds},
	{`return redis['ca' .. 'll']('publish', 'a', 'x')`, allNeeds},
	{`return loadstring("return redis.call('publish', 'a', 'x')")()`, allNeeds},
	{`return redis.call('pubsub', 'numsub', 'a', unpack(KEYS))`, "a key"},
	{`return redis.call('pubsub', 'numpat')`, "*"},
	{`return redis.call'INFO'`, "default"},
	{`return redis.call('info', 'Memory', ARGV[2])`, "memory"},
	{`return redis.call('last' .. 'save')`, "persistence"},
}

func showNeeds(n Needs) string {
	words := slices.Compact(slices.Sorted(slices.Values(n.Channels.Names)))
	if n.Channels.All {
		words = []string{"*"}
		n.Sections = slices.DeleteFunc(n.Sections, func(s string) bool { return s == lastSaveSection })
	}
	return strings.Join(append(words, n.Sections...), " ")
}

func TestACallNeedsAllFactsThatItMayUse(t *testing.T) {
	store := NewStore(newTable())
	store.InfoWords = []string{"default", "memory"}
	for _, tt := range examplesOfNeeds {
		s, err := store.Load([]byte(tt.text))
		require.NoError(t, err)
		assert.Equal(t, tt.want, showNeeds(s.Needs(exampleCall)), tt.text)
	}
	const f = "#!lua name=l\nlocal function f(keys, args) return redis.call('publish', keys[1] .. args[2], 'x') end "
	for rest, want := range map[string]string{
		`redis.register_function{function_name = 'f', callback = f}`:                             "keynews",
		`redis.register_function('f', f) redis.register_function('g', function() f({}, {}) end)`: "*",
	} {
		library, err := store.Library([]byte(f + rest))
		require.NoError(t, err)
		assert.Equal(t, want, showNeeds(library.Functions[0].Needs(exampleCall)), rest)
	}
}

func TestANumberOfSubscribersThatOnlyBecomesTheReplyNeedsNoChannels(t *testing.T) {
	store := NewStore(newTable())
	store.Receivers = func(*cache.Call, *cache.Event) int64 { return 0 }
	const publish = "redis.call('publish', tostring(1), 'x')"
	for text, want := range map[string]string{
		"return " + publish: "",
		publish + " if ARGV[1] then return 0 end return " + publish:        "",
		"local n = " + publish + " redis.call('del', KEYS[1]) return n":    "",
		"local n = " + publish + " redis.call('set', KEYS[1], n) return n": "*",
		"local n = " + publish + " local m = n return m + 1":               "*",
		"local n = " + publish + " return (function() return n end)() + 1": "*",
		"return 1 + " + publish:                                                  "*",
		"return {" + publish + "}":                                               "*",
		"return pcall(redis.call, 'publish', tostring(1), 'x')":                  "*",
		"local function f() return " + publish + " end return 1 + f()":           "*",
		"if redis.call('publish', 'a', 'x') > 0 then return " + publish + " end": "*",
		"return redis.call('pubsub', 'numpat')":                                  "*",
	} {
		s, err := store.Load([]byte(text))
		require.NoError(t, err)
		assert.Equal(t, want, showNeeds(s.Needs(exampleCall)), text)
	}
	for text, want := range map[string]bool{
		"redis.register_function('f', function() return " + publish + " end)":           false,
		"local function f() return " + publish + " end redis.register_function('f', f)": false,
		"local function f() return " + publish + " end redis.register_function('f', f)" +
			" redis.register_function('g', function() return f() + 1 end)": true,
	} {
		assert.Equal(t, want, store.factsOf(lua.Examine(text, "redis", true)).usesCounts, text)
	}
}

func TestDecodedCommandsNeedOnlyWhatTheirTextMayName(t *testing.T) {
	const text = "local r = {} for i, c in ipairs(cjson.decode(ARGV[1])) do %s r[i] = redis.call(unpack(c)) end"
	store := NewStore(newTable())
	store.InfoWords = []string{"default", "memory"}
	for _, tt := range []struct{ change, commands, want string }{
		{"", `[["set","a","x"]]`, ""},
		{"", `[["PubLish","a","x"]]`, "*"},
		{"", `[["\u0069nfo"]]`, allNeeds},
		{"c[1] = 'info'", `[["set"]]`, allNeeds},
		{"table.insert(c, 1, 'info')", `[["set"]]`, allNeeds},
		{"pcall(table.insert, c, 1, 'info')", `[["set"]]`, allNeeds},
		{"r[1] = c r[1][1] = 'info'", `[["set"]]`, allNeeds},
	} {
		s, err := store.Load(fmt.Appendf(nil, text, tt.change))
		require.NoError(t, err)
		assert.Equal(t, tt.want, showNeeds(s.Needs(bytes.Fields([]byte("EVAL text 0 "+tt.commands)))), "%v", tt)
	}
}

// FuzzNeeds checks that a script returns the same with the channels that it needs as with all.
func FuzzNeeds(f *testing.F) {
	for _, tt := range examplesOfNeeds {
		f.Add(tt.text)
	}
	channels := listedChannels{{"a": 1, "b": 2, "aa": 3, "key": 4, "news": 5}, {"*": 10, "?": 100}, {"user:news7": 6}}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := NewStore(newTable()).Load([]byte(text))
		if err != nil || strings.Contains(text, "clock") { // it shows the work of matching patterns
			return
		}
		run := func(q ChannelQuery) string {
			in, server := Invocation{Script: s, Conditions: Conditions{Channels: q.List(channels)}}, newServer()
			c := cache.Call{Cmd: in.Row(&Commands[0], All), Args: exampleCall, Now: 1, Reply: &resp.Reply{Proto: 2}}
			server.space.Do(&c)
			return string(c.Reply.AppendTo(nil))
		}
		assert.Equal(t, run(ChannelQuery{All: true}), run(s.Needs(exampleCall).Channels))
	})
}

func TestTheSearchForOperandsHasLimits(t *testing.T) {
	const publish = " return redis.call('publish', c, 'x')"
	for _, text := range []string{
		"local function f(...) f(...) f(...) return redis.call(...) end",
		"local c = ARGV[1] or 'a'" + strings.Repeat(" local c = c .. c", 150) + publish,
		"local i = 1 local c = 'a'" + strings.Repeat(" .. ARGV[i]", 15) + publish,
	} {
		s, err := NewStore(newTable()).Load([]byte(text))
		require.NoError(t, err)
		assert.True(t, s.Needs(exampleCall).Channels.All, text)
	}
}

func TestAListHasAnyNumberOfChannels(t *testing.T) {
	channels := listedChannels{{}, {"user:*": 2, "other:*": 3}, {}}
	for i := range 5000 {
		channels[PlainChannels][fmt.Sprint("user:", i)] = 1
	}
	assert.Equal(t, channels, ListChannels(channels).parse())
	one := ChannelQuery{Names: []string{"user:7", "user:7", "none"}}.List(channels)
	assert.Equal(t, listedChannels{{"user:7": 2}, {"user:*": 4}, {}}, one.Plus([]ChannelList{one}).parse())
}

func TestOnlyAProofMakesAScriptBounded(t *testing.T) {
	store := NewStore(newTable())
	for text, want := range map[string]behaviors{
		`return redis.call('set', KEYS[1], math.floor(ARGV[1]) + 1) -- for`: 0,
		`return redis.call(ARGV[3], KEYS[1])`:                               0,
		`return redis.call('set', KEYS[1], unpack(ARGV))`:                   usesTime,
		`for i = 1, ARGV[1] do end`:                                         runsUnbounded,
		`local function f() f() end f()`:                                    runsUnbounded,
		`return ARGV[1]:find('.*.*.*x')`:                                    runsUnbounded,
		`local s = 'x'` + strings.Repeat(` s = s .. s`, 28):                 runsUnbounded,
		`return redis.call('sunionstore', KEYS[1], KEYS[1])`:                runsUnbounded,
		`return redis.call(redis.call('get', KEYS[1]))`:                     allBehaviors,
	} {
		s, err := store.Load([]byte(text))
		require.NoError(t, err)
		row := s.Row(&Commands[0], All)
		assert.Equal(t, want&runsUnbounded != 0, Unbounded(row, exampleCall), text)
		assert.Equal(t, want&usesTime != 0, UsesTime(row, exampleCall), text)
		assert.Equal(t, want&debugs != 0, s.MayDebug(exampleCall), text)
	}
}

func TestEachCommandWithARelativeTTLUsesTime(t *testing.T) {
	for _, cmd := range newTable().All() {
		words := strings.FieldsFunc(cmd.Syntax, func(r rune) bool { return strings.ContainsRune(" []<>|:", r) })
		relative := func(word string) bool { return word == "seconds" || word == "milliseconds" || word == "ttl" }
		if cmd.Group != "stream" && slices.ContainsFunc(words, relative) {
			assert.True(t, UsesTime(cmd, exampleCall), cmd.Name)
		}
	}
}

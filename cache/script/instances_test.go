package script

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp"
)

func TestTheTopLevelRunsOnceFromItsLevelOn(t *testing.T) {
	for level, want := range map[uint8]int{0: 1, instanceLevel: 1, instanceLevel - 1: 3} {
		s, runs := newServer(), 0
		library, err := s.store.Library([]byte(counters + " redis.log(0, 'top')"))
		require.NoError(t, err)
		s.store.Log = func(int, string) { runs++ }
		for range 3 {
			args := [][]byte{[]byte("fcall"), library.Functions[0].Sent(), []byte("1"), []byte("k"), []byte("1")}
			s.space.Do(&cache.Call{Cmd: s.store.Table.Find(args), Args: args, Level: level, Reply: new(resp.Reply)})
		}
		assert.Equal(t, want, runs, "level %d", level)
	}
}

func TestAFunctionCannotTellWhetherItHasRunBefore(t *testing.T) {
	const text = `#!lua name=a
local n, list, map, early = 1, {3, 1, 2}, {a = 'x' .. 1, inner = {}}, redis
local byTable, word = {[{}] = 1}, %s
redis.register_function('f', function(keys, args)
	local seen = cjson.encode{n, list, map, next(byTable), map.missing or 0, word and word() or 0}
	local ok = pcall(function() %s end)
	return {tostring(ok), seen, tostring({}), tostring(os.clock())}
end)`
	for _, change := range []string{
		"n = args[1] .. n", "list[1] = {}", "map.a = nil", "map.inner.b = args", "rawset(map, 'b', 1)",
		"for i = 1, 100 do list[i], map['k' .. i] = i, i end", "table.insert(list, 1, 5)", "table.remove(list)",
		"table.sort(list)", "setmetatable(map, {__index = function() return 7 end})", "next(byTable).a = 1",
		"coroutine.wrap(function() n, map.a = 2, 2 end)()", "early.register_function('f', function() end)",
		"setmetatable({}, {__newindex = map}).b = 1",
	} {
		for _, word := range []string{"nil", "('a b c'):gmatch('%a')"} {
			s := newServer()
			library, err := s.store.Library(fmt.Appendf(nil, text, word, change))
			require.NoError(t, err)
			first := s.call(t, library.Functions[0], false, "0", "arg")
			require.Contains(t, first, "true", change)
			for range 2 {
				s.eval(2, "local t = {} for i = 1, 50 do t[i] = {'other' .. i} end", "0")
				assert.Equal(t, first, s.call(t, library.Functions[0], false, "0", "arg"), change)
			}
		}
	}
}

func BenchmarkLoadingALibrary(b *testing.B) {
	const function = "redis.register_function('f%d', function(keys) return redis.call('INCR', keys[1]) end)\n"
	for _, functions := range []int{500, 5000} {
		var text strings.Builder
		for i := range functions {
			fmt.Fprintf(&text, function, i)
		}
		b.Run(fmt.Sprint(functions), func(b *testing.B) {
			store := NewStore(newTable())
			for b.Loop() {
				store.Flush()
				_, err := store.Library([]byte("#!lua name=a\n" + text.String()))
				require.NoError(b, err)
			}
		})
	}
}

package lua

import (
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// garbageMakers create several times 4 MiB, and keep little of it.
var garbageMakers = []string{
	`local s = '' for i = 1, 3000 do s = s .. 'member ' .. i end`,
	`for i = 1, 300 do kept[i] = (('x'):rep(1e5) .. i):sub(-3) end`,
	`for i = 1, 300 do kept[i] = cjson.decode('["a","' .. ('x'):rep(1e5) .. '"]')[1] end`,
	`for i = 1, 300 do local v = ('x'):rep(1e5) v = i + 1 kept[i] = v end`,
	`for i = 1, 1e5 do local t = {i, {}} if i % 50 == 0 then kept[i] = t end end`,
	`for i = 1, 3000 do kept[1] = coroutine.create(function() coroutine.create(1) end) coroutine.resume(kept[1]) end`,
}

func runLive(t *testing.T, s *State, text string, live bool) ([]Value, error) {
	script, err := Compile("@user_script", "local kept = {} "+text+" return kept")
	require.NoError(t, err, text)
	return s.Run(script, 0, Limits{Steps: 1e7, Bytes: 4 << 20, Live: live}, nil)
}

func heapBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestGarbageNeitherCountsNorStays(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	for _, text := range garbageMakers {
		_, err := runLive(t, New(), text, false)
		assert.EqualError(t, err, errMemory, text)
		before := heapBytes()
		kept, err := runLive(t, New(), text, true)
		require.NoError(t, err, text)
		assert.Less(t, heapBytes()-before, int64(4<<20), text)
		runtime.KeepAlive(kept)
	}
}

func TestEachWayToKeepAValueCounts(t *testing.T) { // scripts:L4
	for _, keep := range []string{
		`kept[i] = s`,
		`kept[s] = i`,
		`kept = setmetatable({s}, kept)`,
		`kept[i] = function() return s end`,
		`kept[i] = function() s = s .. 1 end`,
		`kept[i] = s:gmatch('.')`,
		`kept[i] = coroutine.wrap(function() return s end)`,
		`kept[i] = coroutine.wrap(function(...) coroutine.yield() end) kept[i](s)`,
		`kept[i] = loadstring('return "' .. s:sub(1, 1000) .. '"')`,
		`cjson.decode('[' .. ('{},'):rep(1e5) .. '1]') break`,
	} {
		_, err := runLive(t, New(), `for i = 1, 200 do local s = ('x'):rep(1e5) .. i `+keep+` end`, true)
		assert.EqualError(t, err, errMemory, keep)
	}
}

func TestTheBudgetDoesNotDependOnEarlierScripts(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	used := New()
	used.Globals().Seal()
	for _, p := range readPrograms(t) {
		runHere(used, wrap(p.text))
		used.Release()
		require.False(t, slices.ContainsFunc(used.main.stack, Value.isObject), "a walk would find a value of %s", p.text)
	}
	for _, text := range garbageMakers {
		fresh := New()
		for _, s := range []*State{fresh, used} {
			_, err := runLive(t, s, text, true)
			require.NoError(t, err, text)
			s.Release()
		}
		assert.Equal(t, []int64{fresh.bytes, fresh.Left()}, []int64{used.bytes, used.Left()}, text)
	}
}

package lua

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// chains are the operators and suffixes that make a tree deeper without nesting in the text.
var chains = []string{"+1", " or a", ".a", "[1]", "()", ":f()", "==a"}

func TestLongChainsOfOperatorsRun(t *testing.T) { // scripts:L1
	const object = `local a = {} a.a, a[1] = a, a local function same() return a end a.f = same setmetatable(a, {__call = same, __add = same}) `
	for _, link := range chains {
		want := "table"
		if link == "==a" {
			want = "boolean"
		}
		assert.Equal(t, want, runHere(New(), object+"return type(a"+strings.Repeat(link, 1000)+")"), link)
	}
}

func TestTreesThatAreTooDeepAreRefused(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	texts := []string{"function a" + strings.Repeat(".a", 20_000) + "() end"}
	for _, link := range chains {
		chain := strings.Repeat(link, 6000)
		texts = append(texts, "return a"+chain+chain, "return (function() return a"+chain+" end)"+chain)
	}
	for _, text := range texts {
		_, err := Compile("@user_script", text)
		assert.ErrorContains(t, err, "chunk has too many syntax levels", text[:40])
	}
	_, err := Compile("@user_script", strings.Repeat("a.a = {a.a + 1} ", 20_000))
	require.NoError(t, err, "a long program is not a deep one")
}

// assertExceeds checks that a program exceeds its limits.
func assertExceeds(t *testing.T, text string, limits Limits) {
	script, err := Compile("@user_script", text)
	require.NoError(t, err, text)
	_, err = New().Run(script, 0, limits, nil)
	var e *Error
	assert.True(t, errors.As(err, &e) && e.Final(), "%s: %v", text, err)
}

func TestScriptsAllocateLittleMoreThanTheirBudget(t *testing.T) { // scripts:L4
	const (
		budget = 1 << 20
		long   = `local s, t = ('x'):rep(1e5), {} `
		list   = long + `for i = 1, 150 do t[i] = s end `
	)
	for _, text := range []string{
		long + `return s` + strings.Repeat("..s", 150),
		long + `return s:gsub('.+', ('%0'):rep(150))`,
		list + `return cjson.encode(t)`,
		long + `for i = 1, 150 do t[i + 0.5] = s end return cjson.encode(t)`,
		`cjson.encode_sparse_array(false, 0) return cjson.encode({[3e6] = 1})`,
		list + `return cmsgpack.pack(t)`,
		list + `return cmsgpack.pack(unpack(t))`,
		list + `return struct.pack(('s'):rep(150), unpack(t))`,
		long + `for i = 1, 150 do t[i] = select(2, pcall(error, s, 2)) end`,
		long + `for i = 1, 150 do t[i] = select(2, pcall(assert, false, s)) end`,
		long + `for i = 1, 1e5 do t[i] = loadstring('') end`,
		long + `for i = 1, 1e5 do t[i] = s:gmatch('x') end`,
		long + `for i = 1, 1e5 do t[i] = coroutine.wrap(function() end) t[i]() end`,
		long + `for i = 1, 1024 do t[-i] = 1 end for i = 1, 1000 do t[-i] = nil t[-1024 - i] = 1 end`,
		`for i = 1, 1e6 do local a, b, c if i == 0 then return function() a, b, c = 1 end end end`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		assertExceeds(t, text, Limits{Steps: 1e7, Bytes: budget})
		runtime.ReadMemStats(&after)
		// A buffer that grows leaves four times its size as garbage.
		assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(8*budget), text)
	}
}

func TestFramesCountAsMemory(t *testing.T) { // scripts:L4
	const deep = `local function f(n) if n > 0 then f(n - 1) end end `
	assertExceeds(t, `local function f() f() end for i = 1, 4 do coroutine.resume(coroutine.create(f)) end`, Limits{Steps: 1e7, Bytes: 4 << 20})

	// Replicas have run other scripts before.
	left := func(s *State, text string) int64 {
		runHere(s, text+" return 1")
		return s.bytes
	}
	for _, before := range []string{"f(10)", "f(60)", "f(500)"} {
		s := New()
		left(s, deep+before)
		s.Release()
		assert.Equal(t, left(New(), deep+"f(200)"), left(s, deep+"f(200)"), before)
	}
}

func TestCoroutinesKeepNoLongResults(t *testing.T) { // scripts:L4
	script, err := Compile("@user_script", `local co = coroutine.create(function() ('x'):rep(7000):byte(1, -1) end) coroutine.resume(co) return co`)
	require.NoError(t, err)
	results, err := New().Run(script, 0, Limits{Steps: 1e6, Bytes: 1 << 20}, nil)
	require.NoError(t, err)
	assert.LessOrEqual(t, cap(results[0].thread().results), kept)
}

func TestLibrariesCountTheirWork(t *testing.T) { // scripts:L4
	for _, text := range []string{
		`for i = 1, 1e5 do table.concat({}, '', 2^31 - 1) end`,
		`local t = {} for i = 1, 500 do t[i + 1e6] = '' end for i = 1, 500 do table.concat(t, '', 1e6 + 1, 1e6 + 500) end`,
		`return ('('):rep(3000):find('%b()')`,
		`return ('x'):rep(3000):find('^[' .. ('y'):rep(3000) .. 'x]*$')`,
		`local pattern = '[' .. ('y'):rep(1e4) .. ']' for i = 1, 500 do (''):match(pattern) end`,
		`local s = ('x'):rep(2000) return (s .. 'y' .. s .. s):find('^(x*)y.-%1z')`,
		`local t = {a = 1} for i = 1, 2048 do t[i] = i end for i = 1, 1000 do t[-i] = 1 t[-i] = nil end`,
	} {
		assertExceeds(t, text, Limits{Steps: 2e4, Bytes: 1 << 30})
	}
}

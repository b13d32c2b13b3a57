package lua

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// The file with programs has an empty line between two of them, and the result in the last line of each.
const (
	programFile = "testdata/programs.lua"
	separator   = "\n--> "
)

type program struct{ text, result string }

func readPrograms(t testing.TB) (list []program) {
	text, err := os.ReadFile(programFile)
	require.NoError(t, err)
	for _, part := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n\n") {
		text, result, ok := strings.Cut(part, separator)
		require.True(t, ok, part)
		list = append(list, program{text, result})
	}
	return list
}

// show is the beginning of all programs. Its function returns all values as one string, with the elements of tables in their order.
const show = `local function show(depth, ...) local out = {} for i = 1, select('#', ...) do local v = (select(i, ...)) local kind = type(v) ` +
	`if kind == 'number' then v = string.format('%.15g', v) elseif kind == 'string' then v = string.format('%q', v) ` +
	`elseif kind == 'table' and depth < 5 then local parts = {} for k, e in pairs(v) do parts[#parts + 1] = show(depth + 1, k, e) end v = '{' .. table.concat(parts, ' ') .. '}' ` +
	`elseif kind == 'boolean' then v = tostring(v) else v = kind end out[#out + 1] = v end return table.concat(out, ',') end return show(0, pcall(function(...) `

func wrap(program string) string { return show + program + "\nend, 1, 'two', 3))" }

// runHere runs a program with this package, and returns its result or its error as redis-server would.
func runHere(s *State, program string) string {
	script, err := Compile("@user_script", program)
	if err != nil {
		return "-ERR Error compiling script (new function): " + err.Error()
	}
	results, err := s.Run(script, 0, Limits{Steps: 1e8, Bytes: 1 << 30}, nil)
	if err != nil {
		return "-ERR " + err.Error()
	}
	text, _ := results[0].Text()
	text = strings.Clone(text)
	s.Release()
	return text
}

// TestPrograms compares the results with those of redis-server, which another test has written into the file.
func TestPrograms(t *testing.T) { // scripts:L1
	s := New()
	s.Globals().Seal()
	for _, p := range readPrograms(t) {
		got := strings.ReplaceAll(runHere(s, wrap(p.text)), "\n", "\\n")
		assert.Equal(t, p.result, got, p.text)
	}
}

func TestScriptsCannotCatchTheEndOfTheirBudget(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	for _, text := range []string{
		`while true do end`,
		`while true do pcall(function() while true do end end) end`,
		`repeat until false`,
		`local function f() return f() end f()`,
		`for i = 1, 1e15 do end`,
		`while true do pcall(string.rep, 'x', 1e6) end`,
		`local s = 'x' while true do s = s .. s end`,
		`return ('x'):rep(1e9)`,
		`local t = {} for i = 1, 1e9 do t[i] = i end`,
		`local t = {} while true do t[#t + 1] = {} end`,
		`local t = {} while true do t = {t} end`,
		`return ('a'):rep(30):find(('a?'):rep(30) .. ('a'):rep(30))`,
		`return ('a'):rep(5000):find('.-.-.-.-b')`,
		`return (('x'):rep(1e6)):gsub('', ('y'):rep(1000))`,
		`local t = {} t[1] = t while true do cjson.encode({('x'):rep(1e6)}) end`,
		`local co = coroutine.wrap(function() while true do end end) while true do pcall(co) end`,
		`local t = {} for i = 1, 1e5 do t[i] = 'x' end while true do table.concat(t) end`,
		`local t = {} for i = 1, 1e5 do t[i] = i % 7 end while true do table.sort(t, function(a, b) return a < b end) end`,
		`table.insert({}, -2^31, 1)`,
		`while true do loadstring(('x = 1 '):rep(1e5)) end`,
		`while true do local t = setmetatable({}, {__index = function(t, k) return t[k + 1] end}) pcall(function() return t[1] end) end`,
	} {
		script, err := Compile("@user_script", text)
		require.NoError(t, err, text)
		for _, live := range []bool{false, true} {
			_, err = New().Run(script, 0, Limits{Steps: 3e5, Bytes: 16 << 20, Live: live}, nil)
			var e *Error
			require.ErrorAs(t, err, &e, text)
			assert.True(t, e.Final(), "%s: %v", text, err)
		}
	}
}

func TestPauseEndsAScript(t *testing.T) {
	s := New()
	calls := 0
	s.Pause = func() error {
		if calls++; calls == 3 {
			return assert.AnError
		}
		return nil
	}
	script, err := Compile("@user_script", `while true do pcall(function() while true do end end) end`)
	require.NoError(t, err)
	_, err = s.Run(script, 0, Limits{Steps: 1e9, Bytes: 1 << 20}, nil)
	assert.ErrorContains(t, err, assert.AnError.Error())
	assert.Equal(t, 3, calls)
}

func FuzzRun(f *testing.F) {
	for _, p := range readPrograms(f) {
		f.Add(p.text)
	}
	for text := range purges {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		IsPurge(text)
		s := New()
		s.Globals().Seal()
		script, err := Compile("@user_script", text)
		if err != nil {
			return
		}
		run := func() string {
			defer s.Release()
			results, err := s.Run(script, 1, Limits{Steps: 1e5, Bytes: 1 << 20}, nil)
			if err != nil {
				return "-" + err.Error()
			}
			shown := strconv.Itoa(len(results))
			for _, v := range results {
				if v.n == kindString || v.isNumber() {
					shown += "," + string(New().appendValue(nil, v))
				}
			}
			return shown
		}
		if first, second := run(), run(); first != second {
			t.Errorf("two runs of %q differ: %q, %q", text, first, second)
		}
	})
}

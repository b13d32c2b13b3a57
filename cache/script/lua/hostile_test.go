package lua

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// Parts of hostile programs.
const (
	longTexts = `local s, z = ('1'):rep(1e5), ('1'):rep(1e5) `
	manyItems = `local t = {} for i = 1, 5000 do t[i] = i end `
	emptied   = manyItems + `for i = 1, 5000 do t[i] = nil end `
	// These keys have the same hash in a table of 512 places, and different ones in smaller tables.
	colliding = `local t = {} for i = 1, 300 do t[2^52 + 511 * i] = 1 end `
)

// collidingFields returns 200 fields whose names have the place of the name a.
func collidingFields() (fields string) {
	for i, n := 0, 0; n < 200; i++ {
		if name := "a" + strconv.Itoa(i); hashOf(name)%256 == hashOf("a")%256 {
			fields += name + " = 1, "
			n++
		}
	}
	return fields
}

// hostile are programs that repeat an operation which takes much longer than a step. steps is the least that it must count.
var hostile = []struct {
	name, before, repeated string
	steps                  int
}{
	{"tonumber", longTexts, `tonumber(s)`, 1000},
	{"tonumber with a base", `local s = ('0'):rep(1e5)`, `tonumber(s, 2)`, 1000},
	{"tiny number", ``, `tonumber('4.9e-324')`, 100},
	{"number that rounds to zero", ``, `tonumber('1e-325')`, 100},
	{"arithmetic", longTexts, `x = s + 1`, 1000},
	{"limit of a loop", longTexts, `for i = s, 0 do end`, 1000},
	{"equal", longTexts, `x = s == z`, 100},
	{"rawequal", longTexts, `rawequal(s, z)`, 100},
	{"at most", longTexts, `x = s <= z`, 100},
	{"less than a longer string", longTexts + `z = z .. 1`, `x = s < z`, 100},
	{"long metamethods", longTexts + `local a, b = setmetatable({}, {__eq = s}), setmetatable({}, {__eq = z:sub(2) .. 2})`, `x = a == b`, 100},
	{"long key", longTexts + `local t = {[s] = 1}`, `x = t[z]`, 100},
	{"next of a long key", longTexts + `local t = {[s] = 1}`, `next(t, z)`, 100},
	{"next in an emptied table", emptied, `next(t)`, 100},
	{"pairs of an emptied table", emptied, `for k in pairs(t) do end`, 100},
	{"maxn", manyItems, `table.maxn(t)`, 500},
	{"length", emptied, strings.Repeat(`x = #t `, 15), 15},
	{"colliding numbers", colliding, `x = t[2^52]`, 30},
	{"colliding strings", `local t = {` + collidingFields() + `}`, `x = t.a`, 30},
	{"colliding objects", `local t, k = {} for i = 1, 127 * 100 do k = function() end if i % 127 == 0 then t[k] = 1 end end t[k] = nil`, `for k in pairs(t) do end`, 500},
	{"chain of __index", `local t = {} for i = 1, 90 do t = setmetatable({}, {__index = t}) end`, `x = t.a`, 30},
	{"dots", `local function f(...)`, `select('#', ...)`, 100},
	{"results", manyItems + `local function f(n) if n == 0 then return unpack(t) end return 1, f(n - 1) end`, `f(50)`, 10_000},
	{"long body", `local a = 1`, strings.Repeat(`x = a % 7 `, 1000), 50},
	{"long body of jumps", ``, strings.Repeat(`if x then x() end `, 1000), 50},
	{"long body of nil", ``, strings.Repeat(`do local a`+strings.Repeat(", a", 150)+` end `, 15), 30},
	{"powers", `local a = 1.1`, strings.Repeat(`x = a ^ a `, 15), 15},
	{"fmod", ``, `math.fmod(1e308, 3e-308)`, 100},
	{"name in an error", `local function f() x() ` + strings.Repeat(`x() `, 3000) + `end`, `pcall(f)`, 100},
	{"name of an argument", `local function f() math.abs() ` + strings.Repeat(`x() `, 3000) + `end`, `pcall(f)`, 100},
	{"numbers as text", `local a = 1 / 3`, `x = a` + strings.Repeat(`..a`, 100), 100},
	{"format of a number", ``, `('%.99e'):format(1e-300)`, 100},
	{"format that fails", longTexts, `pcall(string.format, '%q%d', s)`, 1000},
	{"concat that fails", longTexts, `pcall(table.concat, {s, true})`, 1000},
	{"encode that fails", longTexts, `pcall(cjson.encode, {s, type})`, 1000},
	{"decode that fails", `local s = (' '):rep(1e5)`, `pcall(cjson.decode, s)`, 1000},
	{"cmsgpack that fails", `local s = ('1'):rep(7000) .. '\193'`, `pcall(cmsgpack.unpack, s)`, 1000},
	{"struct.size", `local s = ('b'):rep(1e4)`, `struct.size(s)`, 1000},
	{"struct.unpack that fails", longTexts, `pcall(struct.unpack, 's', s)`, 1000},
	{"long pattern", longTexts, `(''):find(s)`, 1000},
	{"long replacement", `local s = ('%0'):rep(1e4)`, `(''):gsub('', s)`, 1000},
	{"plain search", `local s = ('1'):rep(4000) local z = s:sub(2000) .. 2`, `s:find(z, 1, true)`, 1000},
}

// repeating returns a program that repeats an operation n times. If before begins a function, it gets 5000 arguments.
func repeating(before, repeated, n string) string {
	text := "local x " + before + " for i = 1, " + n + " do " + repeated + " end"
	if strings.HasSuffix(before, "(...)") {
		text += " end " + manyItems + "f(unpack(t))"
	}
	return text
}

// BenchmarkHostile shows the time of a step. That of a hostile program should be at most 20 times that of the plain loop.
func BenchmarkHostile(b *testing.B) {
	run := func(name, text string) {
		b.Run(name, func(b *testing.B) {
			const steps = 1e6
			script, err := Compile("@user_script", text)
			if err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				if _, err := New().Run(script, 0, Limits{Steps: steps, Bytes: 10 * steps}, nil); err == nil || !err.(*Error).Final() {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N)/steps, "ns/step")
		})
	}
	run("plain loop", repeating(`x = 0`, `x = x + i % 7`, "1e9"))
	for _, h := range hostile {
		run(h.name, repeating(h.before, h.repeated, "1e9"))
	}
}

// The keys collide only in the larger table, so one assignment compares each of them with all others.
func TestAScriptEndsWhileATableGrows(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	const text = `local t = {} for i = 1, 2^13 + 1 do t[2^52 + (2^14 - 1) * i] = 1 end return 'done'`
	script, err := Compile("@user_script", text)
	require.NoError(t, err)
	s := New()
	_, err = s.Run(script, 0, Limits{Steps: 1e6, Bytes: 1 << 30}, nil)
	assert.ErrorContains(t, err, "used up its steps")
	assert.Greater(t, s.slice+s.steps, int64(-Step))
	s.Release()
	assert.Equal(t, "done", runHere(s, text))
}

// A string whose hash is 0 must not look like one without a hash, or each search would compute it again.
func TestAHashIsComputedOnce(t *testing.T) { // scripts:L4
	s := str{}
	require.Zero(t, s.sum())
	s.s = "changed"
	assert.Zero(t, s.sum())
}

func TestSlowOperationsCountManySteps(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	for _, h := range hostile {
		t.Run(h.name, func(t *testing.T) {
			const steps = 500_000 // far more than before needs
			n := strconv.Itoa(steps / h.steps)
			assertExceeds(t, repeating(h.before, h.repeated, n), Limits{Steps: steps, Bytes: 1 << 30})
		})
	}
}

// assertCheap asserts that an operation counts at most 30 steps.
func assertCheap(t *testing.T, before, repeated string) {
	script, err := Compile("@user_script", repeating(before, repeated, "1000"))
	require.NoError(t, err)
	_, err = New().Run(script, 0, Limits{Steps: 30_000, Bytes: 1 << 30}, nil)
	assert.NoError(t, err, repeated)
}

// Their bits have the extreme exponents, but they have no digits to compute.
func TestZeroAndInfinityCountFewSteps(t *testing.T) { // scripts:L1
	for _, repeated := range []string{`tonumber('-0')`, `tonumber('0.000000e+00')`, `tonumber('inf')`, `cjson.decode('-0.0')`, `('%f'):format(1/0)`,
		`('%f'):format(0/0)`} {
		assertCheap(t, ``, repeated)
	}
}

func TestStringsOfDifferentLengthsAreUnequalInFewSteps(t *testing.T) { // scripts:L1
	for _, repeated := range []string{`x = s == z`, `rawequal(s, z)`} {
		assertCheap(t, longTexts+`z = z .. 1`, repeated)
	}
}

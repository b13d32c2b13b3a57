//go:build interop

package script

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"duva/cache/script/lua"
	"duva/resp/redistest"
)

var (
	randomPrograms    = flag.Int("lua.programs", 3000, "random programs that are compared with redis-server")
	randomSeed        = flag.Uint64("lua.seed", 1, "seed of the programs")
	randomDifferences = flag.Int("lua.differences", 8, "differences after which the comparison ends")
)

// author writes random programs. They use few names, so they often do something meaningful, and often fail.
type author struct {
	*rand.Rand
	depth int
	names []string
	loops int
}

func (w *author) pick(options ...string) string { return options[w.IntN(len(options))] }

func (w *author) name() string {
	if len(w.names) == 0 || w.IntN(30) == 0 {
		return "nothing"
	}
	return w.names[w.IntN(len(w.names))]
}

// literals has expressions of some kinds: (n)umbers, (s)trings, (t)ables, (p)atterns, (r)eplacements, (j)SON, (m)essages of cmsgpack, formats for
// string.format (x) and struct (u), (k)eys, and (e)vents of metatables.
var literals = map[byte][]string{
	'n': {"0", "1", "2", "3", "-1", "10", "0.5", "1e15", "2^53", "1/0", "255", "-1/0", "0/0", "2^31", "2^31-1", "-2^31", "2^32", "2^63", "-2^63", "2^64", "1e308", "5e-324", "1e-7", "123456789012345678", "0x1F", "-0", "1.5", "-2.5", "0.1", "1e14", "1e100"},
	's': {"'a'", "'b'", "'abc'", "'10'", "''", "' 7 '", "'hello world'", "'a,b,,c'", "'0x10'", "'1e2'", "'a\\0b'", "'\\255\\1'", "'\"q\\n\\\\'", "'\\r\\n'", "'-0'", "'nan'", "'inf'", "'1.'", "'.5'", "'1 2'", "[[\nx]]"},
	't': {"{}", "{1, 2, 3}", "{a = 1, b = 2}", "{1, nil, 3, x = 'y'}", "{3, 1, 2}", "{'b', 'a', 'c'}", "{{}, {1}}", "{[1.5] = 1}", "{[-1] = 0, [0] = 1, 2}", "{err = 'E x'}", "{ok = 'fine'}", "{1, 'a', 2}", "{[2] = 2}", "{[20] = 1}", "{true, false}", "{double = 1.5}", "{map = {a = 1}}", "{5, 3, 8, 1, 9, 2, 7, 7}"},
	'p': {"'%d+'", "'[a-c]*'", "'.'", "'(.)(.)'", "'()'", "'%'", "'['", "'(a'", "'a)'", "'%1'", "'(.)%1'", "'%b()'", "'%b'", "'%f[%w]%w+'", "'%f'", "'^a'", "'$'", "'a$'", "'.-b'", "'[^,]*'", "'[]a]'", "'[%a%s]+'", "'[a-]'", "'%S'", "'%z'", "'a?'", "'(%w+) (%w+)'", "'[%'", "'(()'", "'l+'", "'%w*$'", "'[^%s]'"},
	'r': {"'%0%0'", "'%1'", "'%2'", "'x'", "'%%'", "'%'", "'<%1>'", "{a = 1, b = false, h = 'H'}", "string.upper", "function(a, b) return b end", "function() end", "function(a) return {} end", "7"},
	'j': {`'{"a":[1,2.5,null,true]}'`, `'[]'`, `'{}'`, `'['`, `'{"a"'`, `'[1,]'`, `'"\\u00e4\\ud83d\\ude00"'`, `'"\\ud800"'`, `'"\\x"'`, `'1e5'`, `'[1] x'`, `'{"a":1,"a":2,"10":3}'`, `'{1:2}'`, `'[1 2]'`, `'nul'`, `'-'`, `'[01]'`, `'[-0]'`, `'[1e999]'`, `'"a'`, `' [ "\\n" , false ] '`, `'{"a":}'`, `'{,}'`, `'tru'`, `'[nan]'`, `'[0x10]'`, `'[+1]'`, `'"\\u12"'`},
	'm': {"'\\147\\1\\2\\3'", "'\\129\\161a\\1'", "'\\203\\63\\248\\0\\0\\0\\0\\0\\0'", "'\\162a'", "'\\193'", "'\\220\\0\\1\\5'", "'\\192\\194\\195'", "'\\1\\2\\3'", "'\\129\\192\\1'", "'\\217\\1a'", "'\\209\\255\\255'", "'\\202\\63\\128\\0\\0'", "'\\211\\255\\255\\255\\255\\255\\255\\255\\255'", "'\\222'", "cmsgpack.pack({1, {a = 'b'}}, 'x', 1.5)"},
	'x': {"'%s'", "'%5.2f'", "'%q'", "'%c'", "'%x'", "'%-5d|'", "'%+g'", "'%%'", "'%'", "'%z'", "'%10.123f'", "'%d %d'", "'%s-%s'", "'%05d'", "'%#x'", "'%.3s'", "'%5s'", "'%i'", "'%u'", "'%o'", "'%e'", "'%G'", "'%.0f'", "'%.20g'", "'% d'", "'%-+ #05d'", "'%-+ #0-5d'", "'%123d'", "'%.14g'", "'%X'", "'%5c'", "'%.0d'", "'%#o'", "'%#.3g'", "'%5'"},
	'u': {"'>I2'", "'<i4s'", "'bB'", "'c3'", "'!4bi'", "'z'", "'d'", "'f'", "'h'", "'c0'", "'bc0'", "'i33'", "'!3'", "'xI3'", "'L'", "'>l'", "'s'", "'i16'", "''", "' b b'", "'I99999999999'", "'!8bd'", "'!b>h'", "'i0'", "'c'"},
	'k': {"'a'", "'b'", "'c'"},
	'e': {"index", "newindex", "call", "add", "sub", "mul", "div", "mod", "pow", "unm", "concat", "eq", "lt", "le", "tostring", "metatable", "len"},
	'v': {"nil", "true", "false"},
	'i': {"0", "1", "2", "-1", "5", "1.5", "2^32", "'3'", "9000"}, // (i)ntegers without those for which unpack ends redis-server
}

// functions has functions with the kinds of their arguments. In addition to those of literals, there are (a)ny expressions, (f)unctions,
// and any expressions with just (1) value.
var functions = strings.Fields(`tonumber(a) tonumber(s,n) type(a) #(a) -(a) not(a) next(t) next(t,a) unpack(t) unpack(t,i,i) select(n,a,a) select('#',a) rawget(t,a) rawset(t,a,a)
	rawequal(a,a) ipairs(t) pairs(t) assert(a,a) assert(a,s) pcall(1,a) pcall(f,a) pcall(f) xpcall(f,f) xpcall(1,1) pcall(error,a,n) error(a) error(a,n) error(s,n) getmetatable(a) loadstring(s) pcall(load,f)
	setmetatable(t,t) setmetatable(t,a) collectgarbage('step')
	string.upper(s) string.lower(s) string.len(s) string.reverse(s) string.byte(s,n,n) string.byte(s) string.char(n,n) string.rep(s,n) string.sub(s,n,n) string.sub(s,n) string.find(s,p) string.find(s,p,n) string.find(s,p,n,a)
	string.match(s,p) string.match(s,p,n) string.gsub(s,p,r) string.gsub(s,p,r,n) string.gsub(s,p,f) string.gmatch(s,p) string.format(x,a) string.format(x,n,n) string.format(x,s) string.format(x,n) string.format(x) string.format(s,a)
	table.concat(t) table.concat(t,s) table.concat(t,s,n,n) table.insert(t,a) table.insert(t,n,a) table.remove(t) table.remove(t,n) table.sort(t) table.sort(t,f) table.getn(t) table.maxn(t) table.foreach(t,f) table.foreachi(t,f) table.setn(t,n)
	math.floor(n) math.ceil(n) math.abs(n) math.max(n,n) math.min(n,n,n) math.fmod(n,n) math.mod(n,n) math.modf(n) math.pow(n,n) math.sqrt(n) math.frexp(n) math.ldexp(n,n) math.random() math.random(n) math.random(n,n) math.randomseed(n) math.deg(n) math.huge
	bit.band(n,n) bit.bor(n,n,n) bit.bxor(n,n) bit.bnot(n) bit.lshift(n,n) bit.rshift(n,n) bit.arshift(n,n) bit.rol(n,n) bit.ror(n,n) bit.bswap(n) bit.tobit(n) bit.tohex(n) bit.tohex(n,n)
	cjson.encode(a) cjson.encode(t) cjson.encode(n) cjson.encode(s) cjson.decode(j) cjson.decode(s) cjson.encode(cjson.decode(j)) cjson.encode_sparse_array(v,n,n) cjson.encode_max_depth(n) cjson.decode_max_depth(n) cjson.encode_number_precision(n) cjson.encode_invalid_numbers(v)
	cjson.encode_keep_buffer(v) cjson.decode_invalid_numbers(v) cjson.encode_invalid_numbers('null')
	cmsgpack.pack(a) cmsgpack.pack(t,n,s) cmsgpack.unpack(m) cmsgpack.unpack(s) cmsgpack.unpack_one(m) cmsgpack.unpack_one(m,n) cmsgpack.unpack_limit(m,n) cmsgpack.unpack_limit(m,n,n) cmsgpack.unpack(cmsgpack.pack(a,n))
	struct.pack(u,n,n) struct.pack(u,s) struct.pack(u,n,s) struct.pack(u,a) struct.unpack(u,s) struct.unpack(u,m) struct.unpack(u,m,n) struct.size(u)
	coroutine.wrap(f) coroutine.create(f) coroutine.wrap(f)(a) coroutine.resume(coroutine.create(f),a) coroutine.yield(a) coroutine.status(a) coroutine.running()
	redis.call(a) redis.call('SET',k,a) redis.call('SET',k,n) redis.call('GET',k) redis.call('GET') redis.call('INCR',k) redis.call('INCRBYFLOAT',k,n) redis.call('RPUSH',k,a,a) redis.call('LRANGE',k,0,-1) redis.call('HSET',k,s,a) redis.call('HGETALL',k)
	redis.call('ZADD',k,n,s) redis.call('ZRANGE',k,0,-1,'WITHSCORES') redis.call('ZSCORE',k,s) redis.call('TYPE',k) redis.call('NOPE',a) redis.call('PING') redis.call('ECHO',a) redis.call('DEL',k) redis.call('EXISTS',k,k) redis.call('LPOP',k) redis.call('MULTI')
	redis.call('SETRANGE',k,n,s) redis.call('GETRANGE',k,n,n) redis.call('SETBIT',k,n,n) redis.call('APPEND',k,s) redis.call(s,a) redis.call('EVAL',s,0) redis.call('MGET',k,k) redis.call('HINCRBY',k,s,n) redis.call('SISMEMBER',k,a) redis.call('SADD',k,a)
	redis.pcall('GET',k) redis.pcall('INCR',k) redis.pcall('NOPE') redis.pcall() redis.pcall(a) redis.pcall('LPUSH',k,a) redis.pcall('SET',k,a,s) pcall(redis.call,'INCR',k) pcall(redis.call,s) pcall(redis.call)
	redis.error_reply(s) redis.error_reply(a) redis.status_reply(s) redis.status_reply(a) redis.setresp(n) redis.setresp(3) redis.setresp(a) redis.sha1hex(a) redis.sha1hex(s) redis.log(n,s) redis.log(a) redis.set_repl(n) redis.replicate_commands()`)

// function writes a function.
func (w *author) function() string {
	names, loops := len(w.names), w.loops
	w.names, w.loops = append(w.names, "p", "q"), 0
	body := w.block(2)
	if w.IntN(2) == 0 && !strings.Contains(body, "return") && !strings.HasSuffix(body, "break") {
		body += "return " + w.pick("p", "q", "p < q", "p > q", "not p", "true", "p, q", "(p or 0) < (q or 0)", "coroutine.yield(p)", "...")
	}
	w.names, w.loops = w.names[:names], loops
	if strings.Contains(body, "...") || w.IntN(2) == 0 {
		return "function(p, q, ...) " + body + " end"
	}
	return "function(p, q) " + body + " end"
}

// argument writes an expression of a kind, or sometimes another one.
func (w *author) argument(kind string) string {
	if len(kind) > 1 || kind[0] >= '0' && kind[0] <= '9' && kind != "1" {
		return kind
	}
	if w.IntN(12) == 0 && kind != "1" && kind != "i" {
		kind = "a"
	}
	switch kind {
	case "1":
		return "(" + w.expression() + ")"
	case "a":
		return w.expression()
	case "f":
		if w.IntN(3) == 0 || w.depth > 5 {
			return w.pick("tostring", "error", "type", "next", "math.max", "string.rep", w.name())
		}
		return w.function()
	}
	if w.IntN(4) == 0 && kind != "i" {
		return w.name()
	}
	return w.pick(literals[kind[0]]...)
}

// call writes a call of a function of a library.
func (w *author) call() string {
	text := w.pick(functions...)
	open := strings.IndexByte(text, '(')
	if open < 0 {
		return text
	}
	var b strings.Builder
	word := ""
	for i, c := range text {
		switch c {
		case '(', ',', ')':
			if i > open && word != "" {
				word = w.argument(word)
			}
			b.WriteString(word)
			b.WriteRune(c)
			word = ""
		default:
			word += string(c)
		}
	}
	return b.String()
}

func (w *author) expression() string {
	w.depth++
	defer func() { w.depth-- }()
	literal := func() string { return w.pick(literals["nnssttvpjx"[w.IntN(10)]]...) }
	if w.depth > 5 {
		return literal()
	}
	switch n := w.IntN(24); {
	case n < 5:
		return literal()
	case n < 9:
		return w.name()
	case n < 12:
		return "(" + w.expression() + " " + w.pick("+", "-", "*", "/", "%", "^", "..", "==", "~=", "<", "<=", ">", ">=", "and", "or", "and", "or") + " " + w.expression() + ")"
	case n < 13:
		return "(" + w.expression() + ")[" + w.expression() + "]"
	case n < 14:
		return w.name() + "." + w.pick("a", "b", "x", "err", "ok")
	case n < 15:
		return "{" + w.expression() + ", " + w.pick("a", "b", "x", "[2]", "[1]", "["+w.expression()+"]") + " = " + w.expression() + ", " + w.expression() + "}"
	case n < 16:
		return "(" + w.function() + ")"
	case n < 17:
		return w.name() + "(" + w.expression() + ")"
	case n < 18:
		return "(" + w.expression() + "):" + w.pick("upper", "rep", "len", "x", "find", "format") + "(" + w.expression() + ")"
	case n < 19: // the address of a table differs from run to run
		return "(string.gsub(tostring(" + w.expression() + "), '0x%x+', ''))"
	case n < 20:
		return "setmetatable(" + w.pick(literals['t']...) + ", {__" + w.pick(literals['e']...) + " = " + w.pick(w.function(), w.function(), w.expression()) + "})"
	}
	return w.call()
}

func (w *author) block(n int) string {
	w.depth++
	defer func() { w.depth-- }()
	names := len(w.names)
	var b strings.Builder
	for range 1 + w.IntN(n) {
		b.WriteString(w.statement() + " ")
	}
	if w.IntN(4) == 0 {
		b.WriteString("return " + w.expression() + ", " + w.expression())
	} else if w.loops > 0 && w.IntN(4) == 0 {
		b.WriteString("break")
	}
	w.names = w.names[:names]
	return b.String()
}

func (w *author) statement() string {
	w.loops++
	defer func() { w.loops-- }()
	n := w.IntN(14)
	if w.depth > 4 {
		n = w.IntN(5)
	}
	switch n {
	case 0, 1, 2:
		w.loops--
		defer func() { w.loops++ }()
		name := string(rune('s' + w.IntN(8)))
		e := w.expression()
		w.names = append(w.names, name)
		return "local " + name + " = " + e
	case 3:
		return "do local ok = pcall(function() " + w.name() + "[" + w.expression() + "] = " + w.expression() + " end) end"
	case 4:
		if len(w.names) == 0 {
			return ""
		}
		return w.names[w.IntN(len(w.names))] + " = " + w.expression()
	case 5:
		w.names = append(w.names, "i")
		s := fmt.Sprintf("for i = %d, %d, %d do %s end", w.IntN(5), w.IntN(12), w.IntN(3)+1, w.block(3))
		w.names = w.names[:len(w.names)-1]
		return s
	case 6:
		w.names = append(w.names, "k", "v")
		s := "for k, v in " + w.pick("pairs", "ipairs", "pairs", "ipairs", "string.gmatch", "") + "(" + w.expression() + ") do " + w.block(3) + " end"
		w.names = w.names[:len(w.names)-2]
		return s
	case 7, 8:
		w.loops--
		defer func() { w.loops++ }()
		s := "if " + w.expression() + " then " + w.block(2)
		if w.IntN(2) == 0 {
			s += " else " + w.block(2)
		}
		return s + " end"
	case 9:
		return "do local n = 0 while n < 3 do n = n + 1 " + w.block(2) + " end end"
	case 10:
		name := string(rune('e' + w.IntN(3)))
		w.names = append(w.names, name, "p")
		loops := w.loops
		w.loops = 0
		s := "local function " + name + "(p) if p == nil then return end " + w.block(2) + " end"
		w.loops = loops
		w.names = w.names[:len(w.names)-1]
		return s
	case 11:
		if len(w.names) < 2 {
			return ""
		}
		return w.names[w.IntN(len(w.names))] + ", " + w.names[w.IntN(len(w.names))] + " = " + w.expression() + ", " + w.expression()
	}
	return "do local ok, e = pcall(function() " + w.pick("return ", "local x = ") + w.expression() + " end) end"
}

// show is the beginning of all programs. Its function returns all values as one string, with the elements of tables in their order.
const show = `local function show(depth, ...) local out = {} for i = 1, select('#', ...) do local v = (select(i, ...)) local kind = type(v) ` +
	`if kind == 'number' then v = string.format('%.17g', v) elseif kind == 'string' then v = string.format('%q', v) ` +
	`elseif kind == 'table' and depth < 5 then local parts = {} for k, e in pairs(v) do parts[#parts + 1] = show(depth + 1, k, e) end v = '{' .. table.concat(parts, ' ') .. '}' ` +
	`elseif kind == 'boolean' then v = tostring(v) else v = kind end out[#out + 1] = v end return table.concat(out, ',') end `

// program writes a program. Some of them catch their errors, some show their values, and some return them as the reply.
func (w *author) program() string {
	text := ""
	for range 8 {
		text += w.statement() + "\n"
	}
	values := strings.Join(append(w.names, w.expression()), ", ")
	switch w.IntN(4) {
	case 0:
		return show + text + "return show(0, " + values + ")"
	case 1:
		return text + "return {" + values + "}"
	}
	return show + "return show(0, pcall(function(...) " + text + "return " + values + "\nend, 1, 'two', 3))"
}

// reset is a script that runs before each program. In redis-server the settings of cjson and the random numbers outlive a script.
const reset = `redis.call('FLUSHALL') cjson.encode_sparse_array(false, 2, 10) cjson.encode_max_depth(1000) cjson.decode_max_depth(1000) ` +
	`cjson.encode_number_precision(14) cjson.encode_invalid_numbers(false) cjson.decode_invalid_numbers(true) cjson.encode_keep_buffer(true) ` +
	`math.randomseed(0)`

// varies matches the parts of a reply that may differ: the address of a function, the sign of NaN, and the length of a text with one of them.
var varies = regexp.MustCompile("0x[0-9a-f]+|-?(?:nan|NAN)|\\$[0-9]+\r")

// sameResult reports whether two replies are the same. The limits of the stack are not.
func sameResult(redis, ours string) bool {
	same := func(reply string) string { return varies.ReplaceAllString(reply, "") }
	return strings.Contains(redis, "error in error handling") || strings.Contains(redis, "stack overflow") || same(redis) == same(ours)
}

// part matches the parts of a program that shorten removes: a line, the text between brackets, or a whole block.
var part = regexp.MustCompile(`\n|[()\[\]{}]|\b(?:do|function|if|end)\b`)

// shorten leaves out parts of a program that do not matter for a difference, the longest first. It tries 300 of them.
func shorten(text string, differs func(string) bool) string {
	head := ""
	if rest, ok := strings.CutPrefix(text, show); ok {
		head, text = show, rest
	}
	type cut struct {
		from, to int
		instead  string
	}
	for tries := 0; ; {
		var cuts []cut
		var open []int // the beginnings of the parts that contain the next one
		line := 0
		for _, at := range part.FindAllStringIndex(text, -1) {
			switch word := text[at[0]:at[1]]; word {
			case "\n":
				if line > 0 {
					cuts = append(cuts, cut{line, at[1], ""})
				}
				line = at[1]
			case "(", "[", "{", "do", "function", "if":
				open = append(open, at[0])
			default:
				if len(open) == 0 {
					continue
				}
				from := open[len(open)-1]
				open = open[:len(open)-1]
				if word == "end" {
					cuts = append(cuts, cut{from, at[1], ""}, cut{from, at[1], "nil"})
				} else if word == "}" {
					cuts = append(cuts, cut{from + 1, at[0], ""})
				} else {
					cuts = append(cuts, cut{from + 1, at[0], "1"})
				}
			}
		}
		slices.SortStableFunc(cuts, func(a, b cut) int { return (b.to - b.from) - (a.to - a.from) })
		i := slices.IndexFunc(cuts, func(c cut) bool {
			if c.to-c.from <= len(c.instead) || tries == 300 {
				return false
			}
			tries++
			return differs(head + text[:c.from] + c.instead + text[c.to:])
		})
		if i < 0 {
			return head + text
		}
		text = text[:cuts[i].from] + cuts[i].instead + text[cuts[i].to:]
	}
}

func TestRandomProgramsAgreeWithRedis(t *testing.T) { // scripts:L3
	usual := limits
	limits = lua.Limits{Steps: 300_000, Bytes: 32 << 20} // redis-server would need long for programs that exceed them
	defer func() { limits = usual }()
	redis, ours := redistest.Start(t), newServer()
	run := func(text string) string {
		ours.eval(2, reset, "0")
		return ours.eval(2, text, "0")
	}
	const batch = 64 // programs that are sent at once
	var commands [][]string
	var replies []string
	differences, compared := 0, 0
	for i := 0; i < *randomPrograms && differences < *randomDifferences; i++ {
		a := &author{Rand: rand.New(rand.NewPCG(*randomSeed, uint64(i)))}
		text := a.program()
		if reply := run(text); !strings.Contains(reply, "script ended") && !strings.Contains(reply, errNoText) {
			commands, replies = append(commands, []string{"EVAL", reset, "0"}, []string{"EVAL", text, "0"}), append(replies, reply)
		}
		if len(replies) < batch && i < *randomPrograms-1 {
			continue
		}
		compared += len(replies)
		for j, want := range redis.Pipeline(commands) {
			if j%2 == 0 || sameResult(want, replies[j/2]) {
				continue
			}
			differences++
			text := shorten(commands[j][1], func(text string) bool {
				if strings.Contains(text, "pcall()") { // redis-server calls any value then
					return false
				}
				got := run(text)
				if strings.Contains(got, "script ended") || strings.Contains(got, errNoText) {
					return false
				}
				redis.Do("EVAL", reset, "0")
				return !sameResult(redis.Do("EVAL", text, "0"), got)
			})
			redis.Do("EVAL", reset, "0")
			want, got := redis.Do("EVAL", text, "0"), run(text)
			t.Errorf("%s\nredis: %.600q\n duva: %.600q", strings.TrimPrefix(text, show), want, got)
		}
		commands, replies = commands[:0], replies[:0]
	}
	t.Logf("%d programs compared", compared)
}

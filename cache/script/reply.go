package script

import (
	"cmp"
	"math"
	"math/bits"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// reader converts the reply of a command to a value of Lua. The reply is one of the cache, so it is well formed.
type reader struct {
	t      *lua.Thread
	rest   []byte
	modern bool // the reply uses RESP3
	failed bool // the reply is an error
	err    error

	trial *trial // if set, it supplies the names that the reply to a scan omits; see trial.unread
}

// line returns the text up to the next line end.
func (r *reader) line() []byte {
	i := 0
	for r.rest[i] != '\r' { // most lines have one or two digits
		i++
	}
	text := r.rest[:i]
	r.rest = r.rest[i+2:]
	return text
}

func (r *reader) text(b []byte) lua.Value {
	v, err := r.t.NewBytes(b)
	if err != nil && r.err == nil {
		r.err = err
	}
	return v
}

func (r *reader) table(list, others int) *lua.Table {
	t, err := r.t.NewTable(list, others)
	if err != nil {
		if r.err == nil {
			r.err = err
		}
		return new(lua.Table)
	}
	return t
}

func (r *reader) set(t *lua.Table, key, v lua.Value) {
	if err := r.t.Set(t, key, v); err != nil && r.err == nil {
		r.err = err
	}
}

// single returns a table with one field.
func (r *reader) single(name lua.Value, v lua.Value) lua.Value {
	t := r.table(0, 1)
	r.set(t, name, v)
	return t.Value()
}

// Names of fields in replies.
var (
	okName       = lua.String("ok")
	errName      = lua.String("err")
	ignoreName   = lua.String("ignore_error_stats_update")
	mapName      = lua.String("map")
	setName      = lua.String("set")
	doubleName   = lua.String("double")
	bigName      = lua.String("big_number")
	verbatimName = lua.String("verbatim_string")
	stringName   = lua.String("string")
	formatName   = lua.String("format")
)

func (r *reader) value(depth int) lua.Value {
	if len(r.rest) == 0 {
		v, err := r.t.NewString(r.trial.nextName())
		r.err = cmp.Or(r.err, err)
		return v
	}
	kind := resp.Kind(r.rest[0])
	r.rest = r.rest[1:]
	text := r.line()
	switch kind {
	case resp.KindSimple:
		return r.single(okName, r.text(text))
	case resp.KindError:
		r.failed = depth == 0
		t := r.table(0, 2)
		r.set(t, errName, r.text(text))
		r.set(t, ignoreName, lua.True)
		return t.Value()
	case resp.KindNull:
		return lua.Nil
	case resp.KindBool:
		return lua.Bool(text[0] == 't')
	case resp.KindDouble:
		f, _ := strconv.ParseFloat(string(text), 64)
		return r.single(doubleName, lua.Number(f))
	case resp.KindBigNumber:
		return r.single(bigName, r.text(text))
	}
	n, _ := cache.ParseInt(text)
	switch kind {
	case resp.KindInt:
		return lua.Number(float64(n))
	case resp.KindBulk, resp.KindVerbatim:
		if n < 0 {
			return lua.False
		}
		b := r.rest[:n]
		r.rest = r.rest[n+2:]
		if kind == resp.KindBulk {
			return r.text(b)
		}
		t := r.table(0, 2)
		r.set(t, stringName, r.text(b[4:]))
		r.set(t, formatName, r.text(b[:3]))
		return r.single(verbatimName, t.Value())
	case resp.KindMap:
		t := r.table(0, 0)
		for range n {
			key := r.value(depth + 1)
			r.set(t, key, r.value(depth+1))
		}
		return r.single(mapName, t.Value())
	case resp.KindSet:
		t := r.table(0, 0)
		for range n {
			r.set(t, r.value(depth+1), lua.True)
		}
		return r.single(setName, t.Value())
	}
	if n < 0 {
		return lua.False
	}
	size := 0
	if n > 0 && !r.modern { // without nil among the elements, this is the size to which the list would grow
		size = 1 << bits.Len(uint(n-1))
	}
	t := r.table(size, 0)
	for i := range n {
		if r.err != nil {
			break
		}
		r.set(t, lua.Number(float64(i+1)), r.value(depth+1))
	}
	return t.Value()
}

// maxReplyDepth is the number of tables within each other that a reply may have.
const maxReplyDepth = 1000

// writer converts the result of a script to its reply.
type writer struct {
	state  *lua.State
	to     *resp.Reply
	modern bool  // the script has asked for RESP3
	most   int64 // the length of to at which the writer gives up
}

// appendResult appends the result of a script. A table may be in it many times, even in itself, so the reply can be much longer than
// the memory of the script. So it may have only some bytes, also on replicas. The work counts as that of the script.
func appendResult(state *lua.State, to *resp.Reply, v lua.Value, modern bool, longest int64) {
	from := to.Mark()
	w := writer{state: state, to: to, modern: modern, most: int64(to.Len()) + longest}
	err := state.Try(func() error {
		w.value(v, 0)
		return nil
	})
	if err != nil {
		to.Truncate(from)
		to.Error(errorText(err.(*lua.Error)))
	} else if int64(to.Len()) > w.most {
		to.Truncate(from)
		to.Error("ERR the result of the script is too long")
	}
}

func (w *writer) value(v lua.Value, depth int) {
	w.state.Spend(lua.Step)
	if w.to.Over() || int64(w.to.Len()) > w.most {
		return
	}
	if text, ok := v.Text(); ok {
		w.to.BulkString(text)
	} else if f, ok := v.Float(); ok {
		w.to.Int(toInteger(f))
	} else if table, ok := v.Table(); ok {
		if depth == maxReplyDepth {
			w.to.Error("ERR reached lua stack limit")
			return
		}
		w.table(table, depth+1)
	} else if v.IsTrue() && !w.modern {
		w.to.Int(1)
	} else if v.IsTrue() || v.IsFalse() && w.modern {
		w.to.Bool(v.IsTrue())
	} else {
		w.to.Null()
	}
}

// toInteger cuts a number to an integer. Those that are no integers become the smallest one, as in Redis.
func toInteger(f float64) int64 {
	if f >= -0x1p63 && f < 0x1p63 {
		return int64(f)
	}
	return math.MinInt64
}

// table appends a table: an error, a status, one of the types of RESP3, or a list.
func (w *writer) table(t *lua.Table, depth int) {
	if text, ok := t.Get(errName).Text(); ok {
		text, _, _ = strings.Cut(text, "\x00")
		w.to.Error(text)
		return
	}
	if text, ok := t.Get(okName).Text(); ok {
		text, _, _ = strings.Cut(text, "\x00")
		w.to.Simple(text)
		return
	}
	if f, ok := t.Get(doubleName).Float(); ok {
		w.to.Double(f)
		return
	}
	if text, ok := t.Get(bigName).Text(); ok {
		w.to.BigNumber(text)
		return
	}
	if verbatim, ok := t.Get(verbatimName).Table(); ok {
		format, hasFormat := verbatim.Get(formatName).Text()
		if text, ok := verbatim.Get(stringName).Text(); ok && hasFormat {
			w.to.Verbatim((format[:min(len(format), 3)] + "   ")[:3], text)
			return
		}
	}
	if pairs, ok := t.Get(mapName).Table(); ok {
		w.to.Map(countKeys(pairs))
		for key, v := pairs.Next(lua.Nil); !key.IsNil(); key, v = pairs.Next(key) {
			w.value(key, depth)
			w.value(v, depth)
		}
		return
	}
	if members, ok := t.Get(setName).Table(); ok {
		w.to.Set(countKeys(members))
		for key, _ := members.Next(lua.Nil); !key.IsNil(); key, _ = members.Next(key) {
			w.value(key, depth)
		}
		return
	}
	n := 0
	for !t.At(n + 1).IsNil() {
		n++
	}
	w.state.Spend(n * lua.Step / 8)
	w.to.Array(n)
	for i := 1; i <= n; i++ {
		w.value(t.At(i), depth)
	}
}

func countKeys(t *lua.Table) (n int) {
	for key, _ := t.Next(lua.Nil); !key.IsNil(); key, _ = t.Next(key) {
		n++
	}
	return n
}

package lua

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// jsonOptions are the settings of the library cjson. They last until the script ends.
type jsonOptions struct {
	sparseConvert           bool
	sparseRatio, sparseSafe int
	encodeDepth             int
	decodeDepth             int
	precision               int
	keepBuffer              bool
	encodeInvalid           int // of invalidNumbers
	decodeInvalid           bool
	markArrays              bool
}

var defaultJSON = jsonOptions{sparseRatio: 2, sparseSafe: 10, encodeDepth: 1000, decodeDepth: 1000, precision: 14, keepBuffer: true,
	decodeInvalid: true}

// maxJSONDepth bounds the recursion, whatever the settings.
const maxJSONDepth = 8000

var invalidNumbers = []string{"off", "on", "null"}

func (s *State) openJSON() {
	library := s.Library("cjson", jsonLibrary)
	library.set(newString("null"), Null)
	library.set(newString("_NAME"), newString("cjson"))
	library.set(newString("_VERSION"), newString("2.1.0"))
}

// arrayMark is the field in the metatable of a table that cjson encodes as an array, even if it is empty.
var arrayMark = String("__is_cjson_array")

// MarkJSONArrays adds cjson.decode_array_with_array_mt of Redis 8, and makes cjson.encode respect the metatables that it causes.
func (s *State) MarkJSONArrays() {
	s.marksArrays = true
	s.register(s.globals.Field("cjson").table(), []Function{{"decode_array_with_array_mt", func(t *Thread, a Arguments) error {
		a.atMost(1)
		a.jsonBool(0, &t.state.json.markArrays)
		return a.err
	}}})
}

// markArray gives a table a read-only metatable with arrayMark.
func (t *Thread) markArray(array *Table) (err error) {
	if array.meta, err = t.NewTable(0, 1); err == nil {
		err = t.Set(array.meta, arrayMark, True)
		array.meta.Freeze()
	}
	return err
}

// marked reports whether a table is an array whatever its keys are.
func (w *jsonWriter) marked(t *Table) bool {
	if !w.t.state.marksArrays || t.meta == nil {
		return false
	}
	mark := t.meta.Get(arrayMark)
	return !mark.IsNil() && !mark.IsFalse()
}

// jsonInteger returns a function that changes a number of the settings.
func jsonInteger(name string, field func(*jsonOptions) *int, least, most int) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		a.atMost(1)
		a.jsonInteger(0, field(&t.state.json), least, most)
		return a.err
	}}
}

// atMost records an error if there are more than n arguments.
func (a *Arguments) atMost(n int) {
	if len(a.Values) > n {
		a.fail(n, "found too many arguments")
	}
}

func (a *Arguments) jsonInteger(i int, setting *int, least, most int) {
	if n := a.optional(i, *setting); n < least || n > most {
		a.fail(0, "expected integer between "+strconv.Itoa(least)+" and "+strconv.Itoa(most))
	} else if a.err == nil {
		*setting = n
	}
	a.t.results = append(a.t.results, Number(float64(*setting)))
}

// jsonChoice changes a setting with names. True means "on".
func (a *Arguments) jsonChoice(i int, setting *int, names []string) {
	switch v := a.at(i); v.n {
	case kindNil:
	case kindFalse, kindTrue:
		*setting = int(v.n - kindFalse)
	default:
		text := a.text(i)
		chosen := slices.Index(names, text)
		if chosen < 0 {
			a.fail(i, "invalid option '"+cString(text)+"'")
			return
		}
		*setting = chosen
	}
	v := Bool(*setting == 1)
	if *setting > 1 {
		v = newString(names[*setting])
	}
	a.t.results = append(a.t.results, v)
}

func (a *Arguments) jsonBool(i int, setting *bool) {
	n := 0
	if *setting {
		n = 1
	}
	a.jsonChoice(i, &n, invalidNumbers[:2])
	*setting = n == 1
}

var jsonLibrary = []Function{
	{"encode", func(t *Thread, a Arguments) error {
		if len(a.Values) != 1 {
			return a.wrong(0, "expected 1 argument")
		}
		w := jsonWriter{t: t, options: &t.state.json, b: t.state.buffer[:0]}
		err := w.value(a.Values[0], 0)
		t.state.buffer = w.b
		if err != nil {
			return err
		}
		return t.returnOne(t.newBytes(w.b))
	}},
	{"decode", func(t *Thread, a Arguments) error {
		if len(a.Values) != 1 {
			return a.wrong(0, "expected 1 argument")
		}
		text := a.text(0)
		if a.err != nil {
			return a.err
		}
		if len(text) >= 2 && (text[0] == 0 || text[1] == 0) {
			return t.Errorf("JSON parser does not support UTF-16 or UTF-32")
		}
		if t.state.live {
			t.state.Spend(len(text) * jsonByteWork)
		} else {
			t.state.Spend(len(text) * elementWork)
		}
		r := jsonReader{t: t, options: &t.state.json, text: text}
		v, err := r.value(r.next())
		if err != nil {
			return err
		}
		if end := r.next(); end.kind != jsonEnd {
			return r.unexpected("the end", end)
		}
		t.Return(v)
		return nil
	}},
	{"encode_sparse_array", func(t *Thread, a Arguments) error {
		a.atMost(3)
		o := &t.state.json
		a.jsonBool(0, &o.sparseConvert)
		a.jsonInteger(1, &o.sparseRatio, 0, math.MaxInt32)
		a.jsonInteger(2, &o.sparseSafe, 0, math.MaxInt32)
		return a.err
	}},
	jsonInteger("encode_max_depth", func(o *jsonOptions) *int { return &o.encodeDepth }, 1, math.MaxInt32),
	jsonInteger("decode_max_depth", func(o *jsonOptions) *int { return &o.decodeDepth }, 1, math.MaxInt32),
	jsonInteger("encode_number_precision", func(o *jsonOptions) *int { return &o.precision }, 1, 14),
	{"encode_keep_buffer", func(t *Thread, a Arguments) error {
		a.atMost(1)
		a.jsonBool(0, &t.state.json.keepBuffer) // it has no effect
		return a.err
	}},
	{"encode_invalid_numbers", func(t *Thread, a Arguments) error {
		a.atMost(1)
		a.jsonChoice(0, &t.state.json.encodeInvalid, invalidNumbers)
		return a.err
	}},
	{"decode_invalid_numbers", func(t *Thread, a Arguments) error {
		a.atMost(1)
		a.jsonBool(0, &t.state.json.decodeInvalid)
		return a.err
	}},
	{"new", func(t *Thread, _ Arguments) error {
		t.Return(t.state.globals.Field("cjson")) // scripts get the same settings
		return nil
	}},
}

// jsonWriter encodes values.
type jsonWriter struct {
	t       *Thread
	options *jsonOptions
	b       []byte
}

func (w *jsonWriter) fail(v Value, why string) error {
	return w.t.Errorf("Cannot serialise %s: %s", v.typeName(), why)
}

func (w *jsonWriter) value(v Value, depth int) error {
	w.t.state.Spend(Step)
	if err := w.t.fits(len(w.b)); err != nil {
		return err
	}
	switch {
	case v.n == kindString:
		w.text(v.str().s)
	case v.isNumber():
		return w.number(v)
	case v.n == kindTrue:
		w.b = append(w.b, "true"...)
	case v.n == kindFalse:
		w.b = append(w.b, "false"...)
	case v.n == kindNil || v.n == kindNull:
		w.b = append(w.b, "null"...)
	case v.n == kindTable:
		return w.table(v, depth+1)
	default:
		return w.fail(v, "type not supported")
	}
	return nil
}

func (w *jsonWriter) table(v Value, depth int) error {
	if depth > min(w.options.encodeDepth, maxJSONDepth) {
		return w.t.Errorf("Cannot serialise, excessive nesting (%d)", depth)
	}
	t := v.table()
	n, marked := 0, w.marked(t)
	var err error
	if marked {
		n = t.Len()
	} else if n, err = w.length(v); err != nil {
		return err
	}
	if n > 0 || marked {
		w.b = append(w.b, '[')
		for i := 1; i <= n; i++ {
			if i > 1 {
				w.b = append(w.b, ',')
			}
			if err := w.value(t.At(i), depth); err != nil {
				return err
			}
		}
		w.b = append(w.b, ']')
		return nil
	}
	w.b = append(w.b, '{')
	start := len(w.b)
	for key, element := range t.all {
		if len(w.b) > start {
			w.b = append(w.b, ',')
		}
		switch {
		case key.isNumber():
			w.b = append(w.b, '"')
			if err := w.number(key); err != nil {
				return err
			}
			w.b = append(w.b, '"')
		case key.n == kindString:
			w.text(key.str().s)
		default:
			return w.fail(key, "table key must be a number or string")
		}
		w.b = append(w.b, ':')
		if err := w.value(element, depth); err != nil {
			return err
		}
	}
	w.b = append(w.b, '}')
	return nil
}

// length returns the length of a table that is a list, or -1 for one that is an object.
func (w *jsonWriter) length(v Value) (int, error) {
	most, n := 0.0, 0
	for key := range v.table().all {
		if !key.isNumber() || key.num() < 1 || key.num() != math.Floor(key.num()) {
			return -1, nil
		}
		most = max(most, key.num())
		n++
	}
	if o := w.options; o.sparseRatio > 0 && most > float64(n*o.sparseRatio) && most > float64(o.sparseSafe) {
		if !o.sparseConvert {
			return 0, w.fail(v, "excessively sparse array")
		}
		return -1, nil
	}
	if most > 1<<26 {
		return 0, w.fail(v, "excessively sparse array")
	}
	return int(most), nil
}

func (w *jsonWriter) number(v Value) error {
	f := v.num()
	if f != f || math.IsInf(f, 0) {
		switch w.options.encodeInvalid {
		case 0:
			return w.fail(v, "must not be NaN or Inf")
		case 2:
			w.b = append(w.b, "null"...)
			return nil
		}
		if f != f {
			w.b = append(w.b, "nan"...)
			return nil
		}
	}
	w.t.state.Spend(numberWork)
	w.b = appendDigits(w.b, f, w.options.precision)
	return nil
}

func (w *jsonWriter) text(s string) {
	const hex = "0123456789abcdef"
	b := append(w.b, '"')
	from := 0
	for i := range len(s) {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' && c != '/' && c != 0x7f {
			continue
		}
		b = append(append(b, s[from:i]...), '\\')
		from = i + 1
		if k := strings.IndexByte("\b\t\n\f\r\"\\/", c); k >= 0 {
			b = append(b, `btnfr"\/`[k])
		} else {
			b = append(b, 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}
	b = append(append(b, s[from:]...), '"')
	w.t.state.Spend(4 * (len(b) - len(w.b)))
	w.b = b
}

// jsonKind is a kind of token. Errors show its name.
type jsonKind string

const (
	jsonObject      jsonKind = "T_OBJ_BEGIN"
	jsonObjectEnd   jsonKind = "T_OBJ_END"
	jsonArray       jsonKind = "T_ARR_BEGIN"
	jsonArrayEnd    jsonKind = "T_ARR_END"
	jsonString      jsonKind = "T_STRING"
	jsonNumber      jsonKind = "T_NUMBER"
	jsonBoolean     jsonKind = "T_BOOLEAN"
	jsonNull        jsonKind = "T_NULL"
	jsonColon       jsonKind = "T_COLON"
	jsonComma       jsonKind = "T_COMMA"
	jsonEnd         jsonKind = "T_END"
	jsonWrongToken  jsonKind = "invalid token"
	jsonWrongNumber jsonKind = "invalid number"
	jsonWrongEscape jsonKind = "invalid escape code"
	jsonWrongCode   jsonKind = "invalid unicode escape code"
	jsonUnfinished  jsonKind = "unexpected end of string"
)

type jsonToken struct {
	kind  jsonKind
	at    int
	value Value
}

// jsonReader decodes a text.
type jsonReader struct {
	t       *Thread
	options *jsonOptions
	text    string
	at      int
	depth   int
	err     error // of the memory budget
}

func (r *jsonReader) unexpected(expected string, found jsonToken) error {
	if r.err != nil {
		return r.err
	}
	return r.t.Errorf("Expected %s but found %s at character %d", expected, string(found.kind), found.at+1)
}

// peek returns a byte of the text, or 0 at the end. As in Redis, a zero byte ends the text.
func (r *jsonReader) peek(i int) byte {
	if i < len(r.text) {
		return r.text[i]
	}
	return 0
}

// jsonByteWork is the work for a byte of a decoded text with Limits.Live. The first byte of a token costs elementWork.
const jsonByteWork = 2

func (r *jsonReader) next() jsonToken {
	if r.t.state.live {
		r.t.state.Spend(elementWork - jsonByteWork)
	}
	for c := r.peek(r.at); c == ' ' || c == '\t' || c == '\n' || c == '\r'; c = r.peek(r.at) {
		r.at++
	}
	token := jsonToken{at: r.at}
	one := func(kind jsonKind) jsonToken {
		token.kind = kind
		r.at++
		return token
	}
	switch c := r.peek(r.at); c {
	case 0:
		token.kind = jsonEnd
		return token
	case '{':
		return one(jsonObject)
	case '}':
		return one(jsonObjectEnd)
	case '[':
		return one(jsonArray)
	case ']':
		return one(jsonArrayEnd)
	case ':':
		return one(jsonColon)
	case ',':
		return one(jsonComma)
	case '"':
		return r.string()
	case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
		return r.number(!r.options.decodeInvalid && r.isInvalidNumber())
	case 't', 'f', 'n', 'i', 'I', 'N', '+':
		for _, word := range jsonWords {
			if strings.HasPrefix(r.text[r.at:], word.text) {
				r.at += len(word.text)
				token.kind, token.value = word.kind, word.value
				return token
			}
		}
		if r.options.decodeInvalid && r.isInvalidNumber() {
			return r.number(false)
		}
	}
	token.kind = jsonWrongToken
	return token
}

var jsonWords = []struct {
	text  string
	kind  jsonKind
	value Value
}{{"true", jsonBoolean, True}, {"false", jsonBoolean, False}, {"null", jsonNull, Null}}

// isInvalidNumber reports whether a number follows that JSON does not allow, such as 0x10, 007, +1 or inf.
func (r *jsonReader) isInvalidNumber() bool {
	i := r.at
	if r.peek(i) == '+' {
		return true
	}
	if r.peek(i) == '-' {
		i++
	}
	if r.peek(i) == '0' {
		return r.peek(i+1)|0x20 == 'x' || isDigit(r.peek(i+1))
	}
	if r.peek(i) <= '9' || i+3 > len(r.text) {
		return false
	}
	word := strings.ToLower(r.text[i : i+3])
	return word == "inf" || word == "nan"
}

func (r *jsonReader) number(invalid bool) jsonToken {
	token := jsonToken{kind: jsonNumber, at: r.at}
	n := numberLength(r.text[r.at:])
	f, ok := r.t.state.parseNumber(r.text[r.at : r.at+n])
	if invalid || n == 0 || !ok {
		token.kind = jsonWrongNumber
		return token
	}
	token.value = Number(f)
	r.at += n
	return token
}

// numberLength returns the length of the number at the beginning of a text, as C's strtod finds it.
func numberLength(s string) int {
	i := 0
	for i < len(s) && isDigit(s[i]) {
		i++
	}
	if i > 0 && (i == len(s) || s[i] == ',' || s[i] == ']' || s[i] == '}') { // most numbers
		return i
	}
	i = 0
	if i < len(s) && (s[i] == '-' || s[i] == '+') {
		i++
	}
	rest := strings.ToLower(s[i:min(len(s), i+8)])
	for _, word := range []string{"infinity", "inf", "nan"} {
		if strings.HasPrefix(rest, word) {
			return i + len(word)
		}
	}
	digit, exponent := isDigit, byte('e')
	if strings.HasPrefix(rest, "0x") {
		i += 2
		digit, exponent = func(c byte) bool { return isDigit(c) || c|0x20-'a' < 6 }, 'p'
	}
	digits := 0
	count := func() {
		for i < len(s) && digit(s[i]) {
			i++
			digits++
		}
	}
	count()
	if i < len(s) && s[i] == '.' {
		i++
		count()
	}
	if digits == 0 {
		return 0
	}
	if i < len(s) && s[i]|0x20 == exponent {
		j := i + 1
		if j < len(s) && (s[j] == '-' || s[j] == '+') {
			j++
		}
		if j < len(s) && isDigit(s[j]) {
			for j < len(s) && isDigit(s[j]) {
				j++
			}
			i = j
		}
	}
	return i
}

func (r *jsonReader) string() jsonToken {
	token := jsonToken{kind: jsonString, at: r.at}
	wrong := func(kind jsonKind) jsonToken {
		token.kind, token.at = kind, r.at
		return token
	}
	r.at++
	from := r.at
	var b []byte
	for {
		c := r.peek(r.at)
		switch {
		case c == 0:
			return wrong(jsonUnfinished)
		case c == '"':
			s := r.text[from:r.at]
			if b != nil {
				s = string(append(b, s...))
			}
			r.at++
			token.value, r.err = r.t.NewString(s)
			if r.err != nil {
				token.kind = jsonWrongToken
			}
			return token
		case c != '\\':
			r.at++
			continue
		}
		b = append(b, r.text[from:r.at]...)
		switch e := r.peek(r.at + 1); e {
		case '"', '\\', '/':
			b = append(b, e)
		case 'b', 'f', 'n', 'r', 't':
			b = append(b, escapes[e])
		case 'u':
			code, length := r.codePoint()
			if length == 0 {
				return wrong(jsonWrongCode)
			}
			b = utf8.AppendRune(b, code)
			r.at += length - 2
		default:
			return wrong(jsonWrongEscape)
		}
		r.at += 2
		from = r.at
	}
}

// codePoint reads an escape like \u00e4, or two of them that form a pair. It returns the length of the escape, or 0 if it is wrong.
func (r *jsonReader) codePoint() (rune, int) {
	unit := func(i int) int {
		if i+6 > len(r.text) || r.text[i] != '\\' || r.text[i+1] != 'u' {
			return -1
		}
		n, err := strconv.ParseUint(r.text[i+2:i+6], 16, 16)
		if err != nil {
			return -1
		}
		return int(n)
	}
	first := unit(r.at)
	switch {
	case first < 0:
		return 0, 0
	case first&0xF800 != 0xD800:
		return rune(first), 6
	}
	second := unit(r.at + 6)
	if first&0x400 != 0 || second&0xFC00 != 0xDC00 || second < 0 {
		return 0, 0
	}
	return rune(first&0x3FF<<10|second&0x3FF) + 0x10000, 12
}

func (r *jsonReader) value(token jsonToken) (Value, error) {
	switch token.kind {
	case jsonString, jsonNumber, jsonBoolean, jsonNull:
		return token.value, nil
	case jsonObject, jsonArray:
	default:
		return Nil, r.unexpected("value", token)
	}
	if r.depth++; r.depth > min(r.options.decodeDepth, maxJSONDepth) {
		return Nil, r.t.Errorf("Found too many nested data structures (%d) at character %d", r.depth, r.at)
	}
	defer func() { r.depth-- }()
	table, err := r.t.NewTable(0, 0)
	if err != nil {
		return Nil, err
	}
	object, end, expected := token.kind == jsonObject, jsonArrayEnd, "comma or array end"
	if object {
		end, expected = jsonObjectEnd, "comma or object end"
	} else if r.options.markArrays {
		if err := r.t.markArray(table); err != nil {
			return Nil, err
		}
	}
	if token = r.next(); token.kind == end {
		return tableValue(table), nil
	}
	for i := 1; ; i++ {
		key := number(float64(i))
		if object {
			if token.kind != jsonString {
				return Nil, r.unexpected("object key string", token)
			}
			key = token.value
			if colon := r.next(); colon.kind != jsonColon {
				return Nil, r.unexpected("colon", colon)
			}
			token = r.next()
		}
		v, err := r.value(token)
		if err != nil {
			return Nil, err
		}
		if err := r.t.Set(table, key, v); err != nil {
			return Nil, err
		}
		if token = r.next(); token.kind == end {
			return tableValue(table), nil
		}
		if token.kind != jsonComma {
			return Nil, r.unexpected(expected, token)
		}
		token = r.next()
	}
}

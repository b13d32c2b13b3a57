package resp

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Kind is the type of a reply, given by its first byte.
type Kind byte

const (
	KindSimple    Kind = '+'
	KindError     Kind = '-'
	KindInt       Kind = ':'
	KindBulk      Kind = '$'
	KindArray     Kind = '*'
	KindNull      Kind = '_' // this and all following kinds are RESP3 only
	KindBool      Kind = '#'
	KindDouble    Kind = ','
	KindBigNumber Kind = '('
	KindBulkError Kind = '!'
	KindVerbatim  Kind = '='
	KindMap       Kind = '%'
	KindSet       Kind = '~'
	KindPush      Kind = '>'

	kindAttribute Kind = '|' // Decode drops attributes, so no Value has this kind
)

// Value is one decoded reply.
type Value struct {
	Kind Kind
	Null bool    // $-1, *-1 or _
	Int  int64   // KindInt; KindBool: 0 or 1
	Text []byte  // the text of all kinds that have one; aliases the input
	List []Value // the elements of an array, set or push; the alternating keys and values of a map
}

// Err returns the text of an error reply, beginning with its code. For other replies it returns "".
func (v Value) Err() string {
	if v.Kind == KindError || v.Kind == KindBulkError {
		return string(v.Text)
	}
	return ""
}

// Double returns the number of a double, or of a bulk string, which replaces it in RESP2. It returns NaN if the
// text is not a number.
func (v Value) Double() float64 {
	f, err := strconv.ParseFloat(string(v.Text), 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return math.NaN()
	}
	return f
}

// String returns the reply on one line, for tests and logs:
//
//	+OK  -ERR no  :1  "bulk"  nil  ["a" :1 nil]  {"k" "v"}  ~["a"]  >["message"]  ,1.5  #t
func (v Value) String() string {
	var b strings.Builder
	v.show(&b)
	return b.String()
}

func (v Value) show(b *strings.Builder) {
	switch {
	case v.Null:
		b.WriteString("nil")
	case v.Kind == KindInt:
		fmt.Fprintf(b, ":%d", v.Int)
	case v.Kind == KindBulk:
		fmt.Fprintf(b, "%q", v.Text)
	case v.Kind == KindVerbatim || v.Kind == KindBulkError:
		fmt.Fprintf(b, "%c%q", v.Kind, v.Text)
	case !v.Kind.isAggregate():
		fmt.Fprintf(b, "%c%s", v.Kind, v.Text)
	default:
		open, shut := "[", "]"
		if v.Kind == KindMap {
			open, shut = "{", "}"
		} else if v.Kind != KindArray {
			b.WriteByte(byte(v.Kind))
		}
		b.WriteString(open)
		for i := range v.List {
			if i > 0 {
				b.WriteByte(' ')
			}
			v.List[i].show(b)
		}
		b.WriteString(shut)
	}
}

// Value appends a decoded reply in the protocol version of r.
func (r *Reply) Value(v Value) {
	switch {
	case v.Null && v.Kind == KindArray:
		r.NullArray()
	case v.Null:
		r.Null()
	case v.Kind == KindMap:
		r.Map(len(v.List) / 2)
	case v.Kind.isAggregate():
		r.aggregate(byte(v.Kind), len(v.List))
	case v.Kind == KindInt:
		r.Int(v.Int)
	case v.Kind == KindBool:
		r.Bool(v.Int != 0)
	case v.Kind == KindBulk:
		r.Blob(v.Text)
	case v.Kind == KindError || v.Kind == KindSimple || r.Proto == 3 && v.Kind.isLine():
		r.Buf = appendLine(append(r.Buf, byte(v.Kind)), string(v.Text))
	case r.Proto == 3: // KindVerbatim, KindBulkError
		r.Buf = appendNumber(r.Buf, byte(v.Kind), int64(len(v.Text)))
		r.Buf = append(append(r.Buf, v.Text...), '\r', '\n')
	case v.Kind == KindBulkError:
		r.Error(string(v.Text))
	case v.Kind == KindVerbatim:
		r.Bulk(v.Text[min(4, len(v.Text)):])
	default: // KindDouble, KindBigNumber
		r.Bulk(v.Text)
	}
	for _, e := range v.List {
		r.Value(e)
	}
}

func (k Kind) isAggregate() bool {
	return k == KindArray || k == KindMap || k == KindSet || k == KindPush || k == kindAttribute
}

func (k Kind) isBlob() bool { return k == KindBulk || k == KindVerbatim || k == KindBulkError }

func (k Kind) isLine() bool { return strings.IndexByte("+-:_#,(", byte(k)) >= 0 }

// Decode returns ErrShort if the reply is incomplete: more input may help. All errors for invalid replies wrap
// ErrReply.
var (
	ErrShort = errors.New("resp: reply is not complete")
	ErrReply = errors.New("resp: not a reply")
)

// maxDepth limits how deeply replies may be nested. The deepest reply of Redis, COMMAND DOCS, has about 10 levels.
const maxDepth = 64

// Decode reads the first reply in b, in RESP2 or RESP3, and returns its length. Texts alias b. The length of b
// limits the memory, not the numbers in it: an element of 3 bytes takes at most about 200.
//
// Attributes are dropped. Streamed strings and aggregates ($?, *?) are rejected, because Redis does not send them.
func Decode(b []byte) (v Value, n int, err error) {
	d := decoder{in: b}
	v, err = d.value(0)
	return v, d.at, err
}

type decoder struct {
	in []byte
	at int
}

func (d *decoder) value(depth int) (v Value, err error) {
	i := bytes.IndexByte(d.in[d.at:], '\n')
	if i < 0 {
		return v, ErrShort
	}
	kind, text, err := splitLine(d.in[d.at : d.at+i])
	if err != nil {
		return v, err
	}
	d.at += i + 1
	v.Kind = kind
	if kind.isLine() {
		return v, v.line(text)
	}
	n, err := replyLength(kind, text)
	switch {
	case err != nil:
		return v, err
	case n < 0:
		v.Null = true
		return v, nil
	case kind.isBlob():
		if len(d.in)-d.at < n+2 {
			return v, ErrShort
		}
		v.Text = d.in[d.at : d.at+n : d.at+n]
		if string(d.in[d.at+n:d.at+n+2]) != "\r\n" {
			return v, fmt.Errorf("%w: no line end after %d bytes", ErrReply, n)
		}
		d.at += n + 2
		return v, nil
	case depth == maxDepth:
		return v, fmt.Errorf("%w: nested deeper than %d", ErrReply, maxDepth)
	}
	for range n {
		e, err := d.value(depth + 1)
		if err != nil {
			return v, err
		}
		v.List = append(v.List, e)
	}
	if kind == kindAttribute { // the last element is the reply that the attribute describes
		v = v.List[n-1]
	}
	return v, nil
}

// line sets the value of a reply that consists of a single line.
func (v *Value) line(text []byte) (err error) {
	v.Text = text
	switch v.Kind {
	case KindInt:
		v.Int, err = strconv.ParseInt(string(text), 10, 64)
		v.Text = nil
	case KindNull:
		v.Null = true
		v.Text = nil
	case KindBool:
		switch string(text) {
		case "t":
			v.Int = 1
		case "f":
		default:
			err = errors.New("neither t nor f")
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %c%.30q: %w", ErrReply, v.Kind, text, err)
	}
	return nil
}

// splitLine splits a line, given without its line feed, into its type and its text.
func splitLine(line []byte) (kind Kind, text []byte, err error) {
	if len(line) < 2 || line[len(line)-1] != '\r' {
		return 0, nil, fmt.Errorf("%w: line %.30q", ErrReply, line)
	}
	kind, text = Kind(line[0]), line[1:len(line)-1]
	if !kind.isLine() && !kind.isBlob() && !kind.isAggregate() {
		return 0, nil, fmt.Errorf("%w: type %q", ErrReply, line[0])
	}
	return kind, text[:len(text):len(text)], nil
}

// replyLength reads the length of a blob in bytes, or of an aggregate in elements, which are two for each pair of a
// map. It returns -1 for null.
func replyLength(kind Kind, text []byte) (int, error) {
	n, ok := ParseInt(text)
	most := int64(defaultMaxBulk)
	if kind.isAggregate() {
		most = math.MaxInt32
	}
	null := n == -1 && (kind == KindBulk || kind == KindArray)
	if !ok || n < 0 && !null || n > most {
		return 0, fmt.Errorf("%w: length %c%.30q", ErrReply, kind, text)
	}
	switch kind {
	case KindMap:
		n *= 2
	case kindAttribute: // the pairs and the reply that they describe
		n = 2*n + 1
	}
	return int(n), nil
}

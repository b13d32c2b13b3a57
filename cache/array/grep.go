package array

import (
	"bytes"
	"math"
	"slices"

	"duva/cache/internal/glob"
	"duva/cache/internal/posixre"
	"duva/cache/module"
)

// Grep implements ARGREP key start end predicate [predicate ...] [AND|OR] [LIMIT count] [WITHVALUES] [NOCASE].
func Grep(c *module.MapCall) {
	var bounds [2]uint64
	for i, arg := range c.Args[2:4] {
		if ok := true; string(arg) != "-" && string(arg) != "+" {
			if bounds[i], ok = index(c, arg); !ok {
				return
			}
		}
	}
	q := &search{limit: math.MaxUint64}
	if !q.parse(c) {
		return
	}
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	h := parseHead(v.Head())
	for i, arg := range c.Args[2:4] {
		if string(arg) == "+" {
			bounds[i] = max(h.length, 1) - 1
		}
	}
	q.span = between(bounds[0], bounds[1])
	run(c, v, h.work(q.span.size())*q.weight, q)
}

// search is the query of ARGREP.
type search struct {
	span       span
	predicates []predicate
	weight     uint64 // estimated work per short element
	limit      uint64

	all, withValues, noCase bool

	folded []byte // the current element in lowercase
}

type predicateKind int

const (
	exact predicateKind = iota
	substring
	wildcard
	expression
)

var predicateNames = []string{exact: "exact", substring: "match", wildcard: "glob", expression: "re"}

type predicate struct {
	kind   predicateKind
	text   []byte // in lowercase with NOCASE, unless it is an expression
	glob   glob.Pattern
	regexp *posixre.Regexp
}

// Redis's limits.
const (
	maxPredicates = 250
	maxExpression = 2048 // bytes
)

// parse reads the predicates and options, which may come in any order. If one is invalid, parse appends an error to the
// reply.
func (q *search) parse(c *module.MapCall) (ok bool) {
	for args := c.Args[4:]; len(args) > 0; args = args[1:] {
		word, fault := args[0], ""
		kind := predicateKind(slices.IndexFunc(predicateNames, func(name string) bool { return module.Is(word, name) }))
		switch {
		case module.Is(word, "and"), module.Is(word, "or"):
			q.all = module.Is(word, "and")
		case module.Is(word, "withvalues"):
			q.withValues = true
		case module.Is(word, "nocase"):
			q.noCase = true
		case len(args) == 1 || kind < 0 && !module.Is(word, "limit"):
			fault = module.ErrSyntax
		case kind < 0:
			args = args[1:]
			if q.limit, ok = limitArgument(c, args[0]); !ok {
				return false
			}
		case len(q.predicates) == maxPredicates:
			fault = "ERR too many predicates, maximum is 250"
		case kind == expression && len(args[1]) > maxExpression:
			fault = "ERR regular expression is too long, maximum is 2048 bytes"
		default:
			args = args[1:]
			q.predicates = append(q.predicates, predicate{kind: kind, text: args[0]})
		}
		if fault != "" {
			c.Reply.Error(fault)
			return false
		}
	}
	if fault := q.compile(c); fault != "" {
		c.Reply.Error(fault)
		return false
	}
	return true
}

// compile prepares the predicates, and makes them independent of the arguments. It returns an error reply, or "".
func (q *search) compile(c *module.MapCall) (fault string) {
	if len(q.predicates) == 0 {
		return module.ErrSyntax
	}
	for i := range q.predicates {
		p := &q.predicates[i]
		q.weight++
		if p.kind != expression {
			if p.text = bytes.Clone(p.text); q.noCase {
				appendLower(p.text[:0], p.text)
			}
			if p.kind == wildcard {
				p.glob = glob.New(p.text)
			}
			continue
		}
		if len(p.text) == 0 {
			return "ERR regular expression is empty"
		}
		var err error
		if p.regexp, err = posixre.Compile(p.text, q.noCase); err == posixre.ErrBackreference {
			return "ERR regular expression backreferences are not supported"
		} else if err != nil {
			return "ERR invalid regular expression: " + err.Error()
		}
		q.weight += uint64(p.regexp.Size())
		c.Pause(p.regexp.Size())
	}
	return ""
}

func appendLower(dst, text []byte) []byte {
	for _, b := range text {
		dst = append(dst, module.Lower(b))
	}
	return dst
}

func (q *search) read(s module.Scan) {
	start, found := s.Reply.Mark(), uint64(0)
	var room numeral
	q.span.elements(s.Map, s.Pause, func(index uint64, e element) (int, bool) {
		work, ok := q.matches(e.bytes(&room))
		if !ok {
			return work, true
		}
		if found++; q.withValues {
			replyPair(s.Reply, index, &e)
		} else {
			replyUnsigned(s.Reply, index)
		}
		return work, found < q.limit
	})
	s.Reply.InsertArray(start, int(found))
}

// matches tests an element, and also returns the work that took.
func (q *search) matches(text []byte) (work int, ok bool) {
	folded := text
	if q.noCase {
		q.folded = appendLower(q.folded[:0], text)
		folded = q.folded
	}
	for i := range q.predicates {
		work += 1 + len(text)/bytesPerWork
		switch p := &q.predicates[i]; p.kind {
		case exact:
			ok = bytes.Equal(folded, p.text)
		case substring:
			ok = bytes.Contains(folded, p.text)
		case wildcard: // unlike in KEYS, a lone star does not match the empty string
			ok = p.glob.Match(folded) && (len(text) > 0 || len(p.text) == 0)
			work += glob.Work(&p.glob, text) - 1
		case expression:
			var steps int
			ok, steps = p.regexp.Match(text)
			work += steps / posixre.StepsPerWork
		}
		if ok != q.all {
			break
		}
	}
	return work, ok
}

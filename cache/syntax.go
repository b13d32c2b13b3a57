package cache

import (
	"cmp"
	"slices"
	"strings"
)

// Argument is a part of a command's syntax, as COMMAND DOCS describes it.
type Argument struct {
	Name  string
	Type  string // one of argumentTypes, "pure-token", "oneof" or "block"
	Token string // the word before the argument; for a pure-token, the word itself

	Optional      bool
	Multiple      bool // the argument may be repeated ...
	MultipleToken bool // ... together with its token

	Args []Argument // the alternatives of a oneof, or the parts of a block
}

// parseSyntax reads the Syntax of a row, which is written as in a manual:
//
//	key              an argument: a name in lower case
//	NX               a word to type as it is: capitals
//	COUNT count      an argument with a word in front
//	[ ... ]          optional
//	< ... >          required; groups alternatives
//	EX a|PX b|KEEP   alternatives, within brackets of either kind
//	key [key ...]    repeated one or more times; also key value [key value ...]
//	[name ...]       repeated any number of times, or absent
//
// The type of an argument follows from its name (see argumentType) or is written behind a colon:
// "increment:double". parseSyntax panics if the syntax is invalid, because the rows are part of the program.
func parseSyntax(syntax string) []Argument {
	p := &syntaxParser{tokens: splitSyntax(syntax), syntax: syntax}
	args := p.sequence(false)
	if len(p.tokens) > 0 {
		p.fail()
	}
	return args
}

// derive sets the fields of a row that follow from others, unless the row sets them itself. container is nil unless the row is a
// subcommand.
func (c *Command) derive(container *Command) {
	if container != nil {
		c.Group, c.Since = cmp.Or(c.Group, container.Group), cmp.Or(c.Since, container.Since)
	}
	if c.Handler != nil {
		c.Scope = cmp.Or(c.Scope, ScopeSession)
	}
	args, at := parseSyntax(c.Syntax), 1+strings.Count(c.Name, "|")
	switch {
	case c.Sub != nil:
		c.Arity, c.Complexity = cmp.Or(c.Arity, -2), cmp.Or(c.Complexity, "Depends on subcommand.")
	case c.Arity == 0:
		least, more := countWords(args)
		if c.Arity = at + least; more {
			c.Arity = -c.Arity
		}
	}
	if c.Categories == 0 && c.Sub == nil {
		c.Categories = categoryOfGroup(c.Group)
	}
	if c.KeyAccess == "" || c.FirstKey+c.CountAt+c.StreamsFrom != 0 {
		return
	}
	for i := range args {
		a := &args[i]
		switch {
		case i > 0 && args[i-1].Name == "numkeys":
			c.CountAt = at - 1
			if a.Type == "block" {
				c.KeyStep = len(a.Args)
			}
		case a.Type == "block" && a.Multiple && a.Args[0].Type == "key": // key value [key value ...]
			c.FirstKey, c.LastKey, c.KeyStep = at, -1, len(a.Args)
		case a.Type == "key" && !a.Optional:
			if c.FirstKey == 0 {
				c.FirstKey, c.KeyStep = at, 1
			}
			if c.LastKey = at; a.Multiple {
				behind, _ := countWords(args[i+1:])
				c.LastKey = -1 - behind
			}
		}
		least, _ := countWords(args[i : i+1])
		at += least
	}
}

// groupCategories has the category of the commands in a group.
var groupCategories = map[string]Categories{"generic": CategoryKeyspace, "string": CategoryString, "bitmap": CategoryBitmap,
	"hyperloglog": CategoryHyperLogLog, "list": CategoryList, "hash": CategoryHash, "set": CategorySet, "sorted-set": CategorySortedSet,
	"stream": CategoryStream, "geo": CategoryGeo, "connection": CategoryConnection, "scripting": CategoryScripting,
	"transactions": CategoryTransaction}

// countWords returns the least number of words that arguments have, and reports whether there may be more. The first one of several
// alternatives is the shortest.
func countWords(args []Argument) (least int, more bool) {
	for _, a := range args {
		n, longer := 1, false
		switch a.Type {
		case "pure-token":
			n = 0
		case "oneof":
			n, longer = countWords(a.Args[:1])
		case "block":
			n, longer = countWords(a.Args)
		}
		if a.Token != "" {
			n++
		}
		if a.Optional {
			n, longer = 0, true
		}
		least, more = least+n, more || longer || a.Multiple
	}
	return least, more
}

// Usage returns the syntax without the types, for people.
func (c *Command) Usage() string {
	words := strings.Fields(strings.ReplaceAll(c.Syntax, "|", " | "))
	for i, w := range words {
		if colon := strings.LastIndexByte(w, ':'); colon >= 0 && argumentTypes[strings.TrimRight(w[colon+1:], "]>")] {
			words[i] = w[:colon] + w[colon+1+len(strings.TrimRight(w[colon+1:], "]>")):]
		}
	}
	return strings.ReplaceAll(strings.Join(words, " "), " | ", "|")
}

type syntaxParser struct {
	tokens []string
	syntax string // for the message of fail
}

func (p *syntaxParser) fail() { panic("cache: cannot read the syntax " + p.syntax) }

// splitSyntax splits a syntax into words and brackets.
func splitSyntax(s string) []string {
	for _, c := range []string{"[", "]", "<", ">", "|"} {
		s = strings.ReplaceAll(s, c, " "+c+" ")
	}
	return strings.Fields(s)
}

func (p *syntaxParser) peek() string {
	if len(p.tokens) == 0 {
		return ""
	}
	return p.tokens[0]
}

func (p *syntaxParser) next() string {
	t := p.peek()
	if t == "" {
		p.fail()
	}
	p.tokens = p.tokens[1:]
	return t
}

// sequence reads arguments up to a closing bracket, a bar, dots or the end. In an alternative, a word before
// several plain arguments belongs to all of them.
func (p *syntaxParser) sequence(alternative bool) (args []Argument) {
	leading := alternative && isWord(p.peek())
	for {
		switch t := p.peek(); {
		case t == "", t == "]", t == ">", t == "|", t == "...":
			if leading && len(args) > 1 && args[0].Token != "" && args[0].Type != "pure-token" && allPlain(args[1:]) {
				token := args[0].Token
				args[0].Token = ""
				b := block(args)
				b.Token = token
				return []Argument{b}
			}
			if leading && len(args) > 1 && args[0].Type == "pure-token" && allOptional(args[1:]) { // FULL [COUNT count]
				return []Argument{{Name: args[0].Name, Type: "block", Token: args[0].Token, Args: args[1:]}}
			}
			return args
		case t == "[":
			args = p.optional(args)
		default:
			args = append(args, p.one())
		}
	}
}

func allPlain(args []Argument) bool {
	return !slices.ContainsFunc(args, func(a Argument) bool { return a.Token != "" || a.Optional || a.Args != nil })
}

func allOptional(args []Argument) bool {
	return !slices.ContainsFunc(args, func(a Argument) bool { return !a.Optional })
}

// one reads a single required argument.
func (p *syntaxParser) one() Argument {
	t := p.next()
	switch {
	case t == "<":
		a, _ := p.choice(">")
		return a
	case isWord(t):
		if follows := p.peek(); follows == "<" || follows != "" && !strings.Contains("[]|>...", follows) && !isWord(follows) {
			a := p.one()
			if a.Token != "" || a.Type == "pure-token" {
				p.fail()
			}
			a.Token = t
			return a
		}
		return Argument{Name: strings.ToLower(t), Type: "pure-token", Token: t}
	}
	name, kind := t, argumentType(t)
	if colon := strings.LastIndexByte(t, ':'); colon >= 0 && argumentTypes[t[colon+1:]] {
		name, kind = t[:colon], t[colon+1:]
	}
	return Argument{Name: name, Type: kind}
}

// optional reads [ ... ] and appends it to args. If it only repeats the last arguments, optional marks those as
// repeatable instead.
func (p *syntaxParser) optional(args []Argument) []Argument {
	p.next()
	a, repeated := p.choice("]")
	if !repeated {
		a.Optional = true
		return append(args, a)
	}
	again := []Argument{a}
	if a.Type == "block" {
		again = slices.Clone(a.Args)
		again[0].Token = cmp.Or(a.Token, again[0].Token)
	}
	if n := len(args) - len(again); n >= 0 && sameArguments(args[n:], again) {
		b := block(args[n:])
		if a.Type == "block" && a.Token != "" { // the word belongs to all of them
			b.Token, b.Args[0].Token = a.Token, ""
		}
		b.Multiple, b.MultipleToken = true, b.Token != "" && again[0].Token != ""
		return append(args[:n:n], b)
	}
	a.Optional, a.Multiple = true, true
	return append(args, a)
}

// choice reads alternatives up to the closing bracket. repeated reports whether they end with dots.
func (p *syntaxParser) choice(closing string) (a Argument, repeated bool) {
	var from []Argument
	for {
		from = append(from, block(p.sequence(true)))
		switch p.next() {
		case "...":
			repeated = true
			if p.next() != closing {
				p.fail()
			}
		case "|":
			continue
		case closing:
		default:
			p.fail()
		}
		if len(from) == 1 {
			return from[0], repeated
		}
		return Argument{Name: joinNames(from), Type: "oneof", Args: from}, repeated
	}
}

// block combines several arguments into one.
func block(args []Argument) Argument {
	if len(args) == 1 {
		return args[0]
	}
	return Argument{Name: joinNames(args), Type: "block", Args: args}
}

func joinNames(args []Argument) string {
	names := make([]string, len(args))
	for i, a := range args {
		names[i] = a.Name
	}
	return strings.Join(names, "_")
}

// sameArguments reports whether b repeats a. The word before the first argument need not be repeated.
func sameArguments(a, b []Argument) bool {
	for i := range a {
		if a[i].Name != b[i].Name || a[i].Token != b[i].Token && (i > 0 || b[i].Token != "") {
			return false
		}
	}
	return true
}

// isWord reports whether t is a word to type as it is: it has capitals and no lower-case letters, or is a sign.
func isWord(t string) bool {
	return t != strings.ToLower(t) && t == strings.ToUpper(t) || len(t) == 1 && strings.Contains("=~*$", t)
}

// argumentTypes are Redis's types for plain arguments.
var argumentTypes = map[string]bool{"string": true, "integer": true, "double": true, "key": true, "pattern": true,
	"unix-time": true}

// argumentType returns the type of an argument with this name.
func argumentType(name string) string {
	switch name {
	case "key", "newkey", "source", "destination", "key1", "key2":
		return "key"
	case "pattern":
		return "pattern"
	case "unix-time-seconds", "unix-time-milliseconds":
		return "unix-time"
	case "seconds", "milliseconds", "increment", "decrement", "offset", "start", "stop", "end", "cursor", "count", "index",
		"index1", "index2", "db", "destination-db", "protover", "client-id", "timeout", "numkeys":
		return "integer"
	case "score":
		return "double"
	}
	return "string"
}

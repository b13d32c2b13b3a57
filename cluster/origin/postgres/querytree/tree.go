package querytree

import (
	"bytes"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// maxDepth limits the nesting of a tree. A deeper one is not translated.
const maxDepth = 1000

var errUntranslatable = errors.New("the server's form of the query is missing, unknown or too large")

// token matches a bracket or a word, as pg_strtok does.
var token = regexp.MustCompile(`(?s)[(){}]|(?:\\.|[^ \n\t(){}\\])+`)

// value is a node, a list or a word. The zero value is a missing value, which the server prints as <>.
type value struct {
	text  string  // the word, or the type of the node
	items []value // the elements of the list, or the fields of the node
	name  string  // name of the field that holds this value
}

// Tree is a parsed query tree.
type Tree struct{ query value }

// IsTree reports whether a server notice contains a query tree.
func IsTree(notice []byte) bool { return bytes.Contains(notice, []byte("({QUERY ")) }

// Parse finds a Statement's tree in the details of the server's notices. If it fails, Analyze reports the error.
func Parse(details []string) Tree {
	for _, detail := range details {
		p := parser{rest: token.FindAllString(detail, -1)}
		with := p.value(0).at(0).field("cteList").at(0)
		if !p.failed && len(p.rest) == 0 && with.word("ctename") == wrapper {
			return Tree{with.field("ctequery")}
		}
	}
	return Tree{}
}

type parser struct {
	rest   []string
	failed bool
}

func (p *parser) next() (word string) {
	if p.failed = p.failed || len(p.rest) == 0; !p.failed {
		word, p.rest = p.rest[0], p.rest[1:]
	}
	return word
}

// ends consumes bracket if it comes next, and reports whether the list or node has ended.
func (p *parser) ends(bracket string) bool {
	if len(p.rest) > 0 && p.rest[0] == bracket {
		p.next()
		return true
	}
	return p.failed
}

func (p *parser) value(depth int) (v value) {
	p.failed = p.failed || depth > maxDepth
	switch word := p.next(); word {
	case "<>":
	case ")", "}":
		p.failed = true
	case "(":
		for !p.ends(")") {
			v.items = append(v.items, p.value(depth+1))
		}
	case "{":
		for v.text = p.next(); !p.ends("}"); {
			item := p.value(depth + 1) // usually a field name, but a constant's bytes have none
			if name, isField := strings.CutPrefix(item.text, ":"); isField {
				item = p.value(depth + 1)
				item.name = name
			}
			v.items = append(v.items, item)
		}
	default:
		// Undo the server's line wrapping, which also breaks lines at escaped spaces.
		v.text = strings.ReplaceAll(word, "\n", " ")
	}
	return v
}

func (v value) at(i int) value {
	if i < 0 || i >= len(v.items) {
		return value{}
	}
	return v.items[i]
}

func (v value) field(name string) value {
	return v.at(slices.IndexFunc(v.items, func(item value) bool { return item.name == name }))
}

func (v value) word(field string) string { return v.field(field).text }

// number returns the number in a field, or -1.
func (v value) number(field string) int {
	n, err := strconv.Atoi(v.word(field))
	if err != nil {
		return -1
	}
	return n
}

// has reports whether any of fields is true, or holds a node or a list.
func (v value) has(fields ...string) bool {
	return slices.ContainsFunc(fields, func(name string) bool {
		return v.word(name) == "true" || v.field(name).items != nil
	})
}

// collect appends the distinct words in fields, at any depth.
func (v value) collect(words []string, fields ...string) []string {
	if slices.Contains(fields, v.name) && !slices.Contains(words, v.text) {
		words = append(words, v.text)
	}
	for _, item := range v.items {
		words = item.collect(words, fields...)
	}
	return words
}

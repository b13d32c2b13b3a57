package querytree

import (
	"regexp"
	"slices"
	"strings"
)

// Function is a user-defined SQL or PL/pgSQL function that a query may call. IMMUTABLE promises that it reads no table,
// but the server neither enforces that nor records what a quoted body reads, so we have to scan the text.
type Function struct {
	Name, Signature, Body string

	Promised  bool     // the query calls it, and the catalog says that it reads no table
	Reads     bool     // the catalog says that it uses a relation
	Relations []string // relations whose names appear in Body
}

// bodyWord matches one token: a comment (as group 1), a quoted string, an identifier or a symbol.
var bodyWord = regexp.MustCompile(`(?s)(--[^\n]*|/\*.*?\*/)|[eE]'(?:[^'\\]|\\.|'')*'|'[^']*'|\$\$.*?\$\$|"[^"]*"|` +
	`[\w$[:^ascii:]]+|\S`)

var (
	takeFrom = strings.Fields("extract overlay substring trim") // functions with FROM in their arguments
	endFrom  = strings.Fields("select values with where group order window loop ;")
)

// brokenPromises returns the functions that are declared to read no table, although their bodies do.
func (n *Names) brokenPromises() (sources []string) {
	for i, f := range n.Functions {
		if f.Promised && n.reads(i, map[int]bool{}) {
			sources = append(sources, "the function "+f.Signature)
		}
	}
	return sources
}

// reads reports whether Functions[index] reads a relation, or calls a function with the same name as one that does.
func (n *Names) reads(index int, seen map[int]bool) bool {
	seen[index] = true
	f := n.Functions[index]
	words := splitBody(f.Body)
	if f.Reads || readsOneOf(f.Relations, words) {
		return true
	}
	for i := 1; i < len(words); i++ {
		for j, inner := range n.Functions {
			if words[i] == "(" && inner.Name == strings.Trim(words[i-1], `"`) && !seen[j] && n.reads(j, seen) {
				return true
			}
		}
	}
	return false
}

// splitBody tokenizes body, and adds a ";" token at each end. It lowercases all but quoted identifiers.
func splitBody(body string) (words []string) {
	for _, match := range bodyWord.FindAllStringSubmatch(";"+body+"\n;", -1) {
		if match[0][0] == '"' {
			words = append(words, match[0])
		} else if match[1] == "" {
			words = append(words, strings.ToLower(match[0]))
		}
	}
	return words
}

// readsOneOf reports whether a tokenized body uses one of relations as a table, or contains dynamic SQL.
func readsOneOf(relations, words []string) bool {
	type level struct{ takesFrom, inFrom bool }
	levels := []level{{}} // one for the body, and one per open parenthesis
	expected := false
	for i := 1; i < len(words)-1; i++ {
		switch top, before, word, after := &levels[len(levels)-1], words[i-1], words[i], words[i+1]; {
		case word == "execute":
			return true
		case word == "from" && !top.takesFrom && before != "distinct", word == "join", word == "table":
			top.inFrom, expected = true, true
		case slices.Contains(endFrom, word):
			top.inFrom, expected = false, false
		case word == "(":
			levels = append(levels, level{takesFrom: slices.Contains(takeFrom, before), inFrom: expected})
		case word == ")":
			levels, expected = levels[:max(len(levels)-1, 1)], false
		case word == ",":
			expected = top.inFrom
		case word == "only" || word == "." || after == ".": // the name is still to come
		case expected && after != "(" && slices.Contains(relations, strings.Trim(word, `"`)):
			return true
		default:
			expected = false
		}
	}
	return false
}

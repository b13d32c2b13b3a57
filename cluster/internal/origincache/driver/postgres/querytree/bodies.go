package querytree

import (
	"regexp"
	"slices"
	"strings"
)

// Function is a user's function in SQL or PL/pgSQL that a query may call. The server neither enforces IMMUTABLE nor
// records what a body in quotes reads, so only the text can contradict that promise.
type Function struct {
	Name, Signature, Body string

	Promised  bool     // the query calls it, and the catalogue says that it reads no table
	Reads     bool     // the catalogue says that it uses a relation
	Relations []string // those whose names are words in the body
}

// bodyWord matches a comment as its first group, or else a quoted text, a name or a sign.
var bodyWord = regexp.MustCompile(`(?s)(--[^\n]*|/\*.*?\*/)|[eE]'(?:[^'\\]|\\.|'')*'|'[^']*'|\$\$.*?\$\$|"[^"]*"|` +
	`[\w$[:^ascii:]]+|\S`)

var (
	takeFrom = strings.Fields("extract overlay substring trim") // as in EXTRACT(DAY FROM x)
	endFrom  = strings.Fields("select values with where group order window loop ;")
)

// brokenPromises returns the functions that are declared to read no table, although their bodies do.
func (n *Names) brokenPromises() (ways []string) {
	for i, f := range n.Functions {
		if f.Promised && n.reads(i, map[int]bool{}) {
			ways = append(ways, "the function "+f.Signature)
		}
	}
	return ways
}

// reads reports whether the function with an index reads a relation, or calls the name of one that does.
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

// splitBody returns the words of a body between two semicolons. Only quoted names keep their capitals.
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

// readsOneOf reports whether a body has one of some relations where a query has its tables, or has dynamic SQL.
func readsOneOf(relations, words []string) bool {
	type level struct{ takesFrom, inFrom bool }
	levels := []level{{}} // for the body and each open parenthesis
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

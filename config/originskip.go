package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// An origin may span several lines (see originwrap.go). This file limits the damage from an invalid continuation line,
// which must not prevent startup.

const maxTypos = 2 // edit distance up to which a word counts as a misspelled option

// nearestOption returns the origin option that an unknown name probably means, or "".
func nearestOption(name string) (nearest string) {
	if resemblesColumns(name) {
		return "columns"
	}
	minDistance := maxTypos + 1
	for _, option := range slices.Sorted(maps.Keys(originOptions)) {
		if d := distance(name, option); d < minDistance {
			nearest, minDistance = option, d
		}
	}
	return nearest
}

// optionHint suggests a replacement for an unknown option name. It does not echo the name, which may be a secret.
func optionHint(name string) string {
	if near := nearestOption(name); near != "" {
		return "did you mean " + near + "?"
	}
	return "put quotes around a value that contains spaces, or use one of " +
		strings.Join(slices.Sorted(maps.Keys(originOptions)), ", ")
}

func resemblesColumns(word string) bool {
	word = strings.ToLower(word)
	return word == "cols" || distance(word, "columns") <= maxTypos
}

// meantColumns extracts the value of the columns option from an invalid line, or returns "". The list ends at a comment
// or at the next option. A wrong guess is safe: if the list includes a word that is not a column, the origin refuses
// all loads rather than exposing other columns.
func meantColumns(words []string) string {
	if comment := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "#") }); comment >= 0 {
		words = words[:comment]
	}
	at := slices.IndexFunc(words, resemblesColumns)
	if at < 0 {
		return ""
	}
	var names []string
	for i := at + 1; i < len(words); i++ {
		if len(names) > 0 && isOriginOption(words[i]) && !strings.HasSuffix(words[i-1], ",") {
			break
		}
		for name := range strings.SplitSeq(words[i], ",") {
			if name = strings.TrimSpace(name); name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return strings.Join(names, ",")
}

// skippedLine describes a continuation line that was not joined to the origin above it.
type skippedLine struct {
	origin  []string // the origin's words, without the skipped line
	problem string
}

// warning identifies the origin, and explains how it behaves without the line at source.
func (s *skippedLine) warning(source string) string {
	o, _ := parseOrigin(s.origin) // an invalid origin is reported separately
	text := fmt.Sprintf("origin %s ignores an invalid line (%s): %s", withoutPassword(s.origin[0]), source, s.problem)
	switch {
	case o.Columns != nil:
		text += "; it serves only the listed columns"
	case o.Table != "":
		text += "; it serves all columns of " + o.Table
	}
	if !o.Writes() {
		text += "; writes change only the cache"
	}
	return text
}

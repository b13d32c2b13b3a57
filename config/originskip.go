package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file limits the harm of a wrong line of a wrapped origin, which must not end the start.

const mostTypos = 2 // changed letters in the name of an option

// nearestOption returns the option of an origin that an unknown name may mean, or "".
func nearestOption(name string) (nearest string) {
	if resemblesColumns(name) {
		return "columns"
	}
	least := mostTypos + 1
	for _, option := range slices.Sorted(maps.Keys(originOptions)) {
		if d := distance(name, option); d < least {
			nearest, least = option, d
		}
	}
	return nearest
}

// optionHint says what should stand in the place of an unknown name. It does not repeat the name, which may be secret.
func optionHint(name string) string {
	if near := nearestOption(name); near != "" {
		return "did you mean " + near + "?"
	}
	return "put quotes around a value that contains spaces, or use one of " +
		strings.Join(slices.Sorted(maps.Keys(originOptions)), ", ")
}

func resemblesColumns(word string) bool {
	word = strings.ToLower(word)
	return word == "cols" || distance(word, "columns") <= mostTypos
}

// meantColumns returns the value for the option columns that a wrong line has, or "". The list ends at a comment or at
// the next option. If it has a word that is no column, the origin refuses all loads, so it never serves too much.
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

// skippedLine describes a line that is not joined to the origin above it.
type skippedLine struct {
	origin  []string // the words of the origin without it
	problem string
}

// warning names the origin, and says what it does without the line at source.
func (s *skippedLine) warning(source string) string {
	o, _ := parseOrigin(s.origin) // a wrong origin gets a fault of its own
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

package config

import (
	"maps"
	"slices"
	"strings"
)

const maxTypos = 2 // edit distance up to which a word counts as a misspelled option

// nearestOption returns the origin option that an unknown name probably means, or "".
func nearestOption(name string) (nearest string) {
	if resemblesColumns(name) {
		return "columns"
	}
	minDistance := maxTypos + 1
	for _, option := range slices.Sorted(maps.Keys(originOptions)) {
		// People rarely mistype the first letter, so it breaks a tie.
		d := distance(name, option)
		if d < minDistance || d == minDistance && nearest != "" && strings.HasPrefix(name, option[:1]) {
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

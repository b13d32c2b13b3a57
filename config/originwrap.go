package config

import (
	"slices"
	"strings"
)

// An origin may continue on the next lines of a file:
//
//	origin user:* postgres://db/shop table users
//	    columns id,name
//	    write through
//
// Earlier releases skipped such lines, and their files must still start. So a further line that would make a valid
// origin wrong is skipped with a warning.

// fileLine is a line of a settings file.
type fileLine struct {
	number int
	text   string
	wrap   wrapping
}

// wrapping describes the part that a line has in a wrapped origin.
type wrapping struct {
	problem  string   // why the line is not joined to the origin above it
	unlogged []string // the words of an origin without those further lines that need a log; nil: it has none
}

// unwrap returns the lines of a file, with each origin in one line.
func unwrap(text string) (lines []fileLine) {
	for line := range strings.Lines(text) {
		lines = append(lines, fileLine{number: len(lines) + 1, text: line})
	}
	for i := range lines {
		if words := lines[i].words(); len(words) > 1 && canonical(words[0]) == "origin" {
			lines[i].absorb(lines[i].continuations(lines[i+1:]))
		}
	}
	return slices.DeleteFunc(lines, func(l fileLine) bool { return l.text == "" })
}

// words returns the words of a line without a final backslash, or nil for a comment or unbalanced quotes.
func (l *fileLine) words() []string {
	text := strings.TrimSpace(l.text)
	words, ok := splitWords(strings.TrimSuffix(text, ` \`))
	if !ok || strings.HasPrefix(text, "#") {
		return nil
	}
	return words
}

func (l *fileLine) indent() int { return len(l.text) - len(strings.TrimLeft(l.text, " \t")) }

func isOriginOption(name string) bool { return originOptions[strings.ToLower(name)] != nil }

// continuations returns those of the next lines that belong to the origin in l.
func (l *fileLine) continuations(next []fileLine) (more []*fileLine) {
	last := l
	for i := range next {
		words := next[i].words()
		if len(words) == 0 {
			continue
		}
		name := canonical(words[0])
		marked := next[i].indent() > l.indent() || strings.HasSuffix(strings.TrimSpace(last.text), ` \`)
		last = &next[i]
		switch {
		case isOriginOption(name) && lookup(name) != nil && len(words) == 2: // timeout and ttl are settings, too
			if marked && originOptions[name](new(Origin), words[1]) == "" {
				more = append(more, last)
			}
		case isOriginOption(name), strings.Contains(name, "://"):
			more = append(more, last)
		case !marked, name == "origin", name == "include":
			return more
		}
	}
	return more
}

// absorb moves further lines into the origin in l, and empties them.
func (l *fileLine) absorb(more []*fileLine) {
	if len(more) == 0 {
		return
	}
	first := l.words()[1:]
	words, refused := joinLines(first, more, true)
	if unlogged, _ := joinLines(first, more, false); !slices.Equal(words, unlogged) {
		l.wrap.unlogged = unlogged
	}
	l.text = "origin " + join(words, " ", quoted)
	for _, m := range more {
		if m.wrap.problem = refused[m]; m.wrap.problem == "" {
			m.text = ""
		}
	}
}

// joinLines returns the words of an origin, and the problems of the lines that it has left out.
func joinLines(first []string, more []*fileLine, logged bool) (words []string, refused map[*fileLine]string) {
	problem := func(words []string) string {
		origins, err := parseOrigins(words)
		if err != nil {
			return err.Error()
		}
		if !logged && slices.ContainsFunc(origins.([]Origin), func(o Origin) bool { return o.Behind }) {
			return needsLog
		}
		return ""
	}
	words = slices.Clone(first)
	for _, m := range more {
		words = append(words, m.words()...)
	}
	if problem(words) == "" || problem(first) != "" {
		return words, nil
	}
	words, refused = first, map[*fileLine]string{}
	for _, m := range more {
		longer := slices.Concat(words, m.words())
		if refused[m] = problem(longer); refused[m] == "" {
			words = longer
		}
	}
	return words, refused
}

// skipWrappedBehind takes a write behind on a further line from each origin of a server without a log.
func (l *loader) skipWrappedBehind(all []assignment) {
	c := l.config
	for _, a := range all {
		if a.wrap.unlogged == nil || c.AppendOnly || c.Member() {
			continue
		}
		if i := slices.IndexFunc(c.Origins, func(o Origin) bool { return slices.Equal(o.words, a.words) }); i >= 0 {
			c.Origins[i], _ = parseOrigin(a.wrap.unlogged) // joinLines has checked them
			l.warn("origin %s (%s) gets no writes, because %s", c.Origins[i].Pattern, a.source, needsLog)
		}
	}
}

// joinOptions adds each line of a variable that begins with an option, and not with a pattern and a URL, to the last.
func joinOptions(lines [][]string) (joined [][]string) {
	for _, words := range lines {
		last := len(joined) - 1
		if _, problems := parseOrigin(words); last >= 0 && isOriginOption(words[0]) && len(problems) > 0 {
			joined[last] = append(joined[last], words...)
		} else {
			joined = append(joined, words)
		}
	}
	return joined
}

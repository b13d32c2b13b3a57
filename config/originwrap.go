package config

import (
	"fmt"
	"maps"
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
// origin wrong is skipped with a warning. Only its list of columns still counts, because that hides the other ones.

// fileLine is a line of a settings file.
type fileLine struct {
	number int
	text   string
	wrap   wrapping
}

// wrapping describes the part that a line has in a wrapped origin.
type wrapping struct {
	skipped  *skippedLine // nil: it is no wrong line of an origin
	ttl      string       // the value of an origin's last further line that has only ttl
	ttlLine  int          // the number of that line
	unlogged []string     // the words of an origin without those further lines that need a log; nil: it has none
	strayTTL bool         // it is a ttl of the server that looks like an option of the origin above

	// times are the wrong further lines that have only ttl or timeout, by their numbers. They have become comments,
	// because the server has settings with these names.
	times map[int]*skippedLine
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

// isTime reports whether a line has only ttl or timeout, which are options of origins and settings of the server.
func isTime(words []string) bool {
	return len(words) == 2 && isOriginOption(words[0]) && lookup(words[0]) != nil
}

// timeProblem returns the reason why the words of such a line are no option, or "".
func timeProblem(words []string) string {
	name := canonical(words[0])
	if want := originOptions[name](new(Origin), words[1]); want != "" {
		return name + " must be " + want
	}
	return ""
}

// continuesOrigin reports whether a further line of an origin may begin with a word.
func continuesOrigin(word string) bool { return isOriginOption(word) || strings.Contains(word, "://") }

// continuations returns those of the next lines that belong to the origin in l.
func (l *fileLine) continuations(next []fileLine) (more []*fileLine) {
	last, amongSettings := l, false
	for i := range next {
		words := next[i].words()
		if len(words) == 0 {
			continue
		}
		name := canonical(words[0])
		marked := next[i].indent() > l.indent() || strings.HasSuffix(strings.TrimSpace(last.text), ` \`)
		outdented := next[i].indent() < last.indent()
		last = &next[i]
		switch {
		case isTime(words):
			if marked && !amongSettings && (!outdented || timeProblem(words) == "") {
				more = append(more, last)
			} else {
				last.wrap.strayTTL = name == "ttl"
			}
		case continuesOrigin(name):
			more = append(more, last)
		case name == "origin", name == "include":
			return more
		case lookup(name) == nil && lookupForeign(name) == nil && (marked || nearestOption(name) != ""):
			more = append(more, last)
		case !marked:
			return more
		default: // this file indents the settings of the server, too
			amongSettings = true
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
	l.wrap.times = map[int]*skippedLine{}
	for _, m := range more {
		option := m.words()
		if isTime(option) && canonical(option[0]) == "ttl" {
			l.wrap.ttl, l.wrap.ttlLine = option[1], m.number
		}
		switch {
		case refused[m] == "":
			m.text = ""
		case isTime(option):
			l.wrap.times[m.number] = &skippedLine{words, refused[m]}
			m.text = garbledMark + strings.TrimSpace(m.text)
		default:
			m.wrap.skipped = &skippedLine{words, refused[m]}
		}
	}
}

// unknownWord does not repeat the word, which may be the rest of a secret.
const unknownWord = "its first word is neither an origin option nor a setting"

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
	words, refused = slices.Clone(first), map[*fileLine]string{}
	var options []*fileLine
	for _, m := range more {
		switch line := m.words(); {
		case isTime(line) && timeProblem(line) != "":
			refused[m] = timeProblem(line)
		case continuesOrigin(line[0]):
			words, options = append(words, line...), append(options, m)
		case nearestOption(canonical(line[0])) != "":
			refused[m] = unknownWord + "; " + optionHint(canonical(line[0]))
		default:
			refused[m] = unknownWord + hint(line[0])
		}
	}
	add := func(option ...string) string {
		longer := slices.Concat(words, option)
		wrong := problem(longer)
		if wrong == "" {
			words = longer
		}
		return wrong
	}
	if problem(words) != "" && problem(first) == "" {
		words = first
		for _, m := range options {
			refused[m] = add(m.words()...)
		}
	}
	for _, m := range more {
		if refused[m] != "" {
			add("columns", meantColumns(m.words()))
		}
	}
	return words, refused
}

// skipWrappedBehind takes a write behind on a further line from each origin of a server without a log.
func (l *loader) skipWrappedBehind(all []assignment) {
	c := l.config
	reason := needsLog
	if c.InMemory() {
		reason = "write behind requires a write-ahead log: use write through, or storage disk"
	} else if c.AppendOnly || c.Member() {
		return
	}
	for _, a := range all {
		if a.wrap.unlogged == nil {
			continue
		}
		if i := slices.IndexFunc(c.Origins, func(o Origin) bool { return slices.Equal(o.words, a.words) }); i >= 0 {
			c.Origins[i], _ = parseOrigin(a.wrap.unlogged) // joinLines has checked them
			l.warn("origin %s (%s) will not receive writes, because %s", c.Origins[i].Pattern, a.source, reason)
		}
	}
}

// reclaimTTL takes the last indented ttl from its origin if the server cannot start without it. In earlier releases
// such a line was always the setting of the server. It warns of the wrong times that it leaves to their origins.
func (l *loader) reclaimTTL(all []assignment) {
	defer l.warnOfTimes(all)
	c := l.config
	if c.TTL >= 3*c.Heartbeat || strings.HasPrefix(l.given[lookup("ttl")], "DUVA_") {
		return
	}
	for _, a := range slices.Backward(all) {
		if canonical(a.name) == "ttl" { // it overrides the earlier lines
			return
		}
		if a.wrap.ttl == "" {
			continue
		}
		l.apply([]assignment{{name: "ttl", words: []string{a.wrap.ttl}, source: a.source, included: a.included}}, nil)
		joined := a.wrap.times[a.wrap.ttlLine] == nil
		delete(a.wrap.times, a.wrap.ttlLine)
		for i, o := range c.Origins {
			if joined && (slices.Equal(o.words, a.words) || slices.Equal(o.words, a.wrap.unlogged)) {
				c.Origins[i], _ = parseOrigin(withoutTTL(o.words)) // no other option needs it
			}
		}
		l.warn("the ttl below origin %s (%s) applies to the server instead of the origin, because hf requires a "+
			"longer ttl than the default: set the server's ttl on a line above the origins",
			withoutPassword(a.words[0]), a.source)
		return
	}
}

// warnOfTimes warns of the lines in wrapping.times, and of those with wrapping.strayTTL.
func (l *loader) warnOfTimes(all []assignment) {
	for _, a := range all {
		if a.wrap.strayTTL {
			l.warn("this ttl (%s) does not apply to the origin above it, but sets how long a cluster waits before it "+
				"considers a silent node dead: move it to the origin's line with a unit, as in ttl 300s, or above "+
				"the origins if you mean the server setting",
				a.source)
		}
		for _, number := range slices.Sorted(maps.Keys(a.wrap.times)) {
			source := fmt.Sprint(strings.TrimRight(a.source, "0123456789"), number)
			l.warn("%s; if you mean the server setting, do not indent it", a.wrap.times[number].warning(source))
		}
	}
}

// withoutTTL returns the words of a valid origin without that option.
func withoutTTL(words []string) []string {
	kept := slices.Clone(words[:2])
	for option := range slices.Chunk(words[2:], 2) {
		if !strings.EqualFold(option[0], "ttl") {
			kept = append(kept, option...)
		}
	}
	return kept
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

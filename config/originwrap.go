package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// An origin may be continued on the following lines of a file:
//
//	origin user:* postgres://db/shop table users
//	    columns id,name
//	    write through
//
// Earlier releases skipped such lines, and files written for them must still work. So a continuation line that would
// make a valid origin invalid is skipped with a warning. A columns option on that line still applies if it can, because
// otherwise the origin would expose the columns that the operator meant to hide.

// fileLine is a line of a configuration file.
type fileLine struct {
	number int
	text   string
	wrap   wrapping
}

// wrapping describes a line's role in an origin that spans several lines.
type wrapping struct {
	skipped  *skippedLine // non-nil if this is an invalid continuation line
	ttl      string       // the value on the origin's last "ttl VALUE" continuation line
	ttlLine  int          // that line's number
	unlogged []string     // the origin's words without the lines that need a write-ahead log; nil if none does
	strayTTL bool         // this is the server's ttl, but looks like an option of the origin above

	// times holds the invalid continuation lines that have only ttl or timeout, by line number. They are turned into
	// comments, because they would otherwise be read as the server settings with the same names.
	times map[int]*skippedLine
}

// unwrap splits a file into lines, joining each origin's continuation lines into one.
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

// words returns a line's words without any trailing backslash, or nil for a comment or unbalanced quotes.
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

// isTTLOrTimeout reports whether a line has only ttl or timeout, which are both origin options and server settings.
func isTTLOrTimeout(words []string) bool {
	return len(words) == 2 && isOriginOption(words[0]) && lookup(words[0]) != nil
}

// timeProblem explains why a ttl or timeout line is not a valid origin option, or returns "" if it is.
func timeProblem(words []string) string {
	name := canonical(words[0])
	if want := originOptions[name](new(Origin), words[1]); want != "" {
		return name + " must be " + want
	}
	return ""
}

// continuesOrigin reports whether word can start an origin's continuation line.
func continuesOrigin(word string) bool { return isOriginOption(word) || strings.Contains(word, "://") }

// continuations returns the lines in next that belong to the origin in l.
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
		case isTTLOrTimeout(words):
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
		default: // this file also indents server settings
			amongSettings = true
		}
	}
	return more
}

// absorb joins continuation lines to the origin in l, and empties the lines that it has joined.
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
		if isTTLOrTimeout(option) && canonical(option[0]) == "ttl" {
			l.wrap.ttl, l.wrap.ttlLine = option[1], m.number
		}
		switch {
		case refused[m] == "":
			m.text = ""
		case isTTLOrTimeout(option):
			l.wrap.times[m.number] = &skippedLine{words, refused[m]}
			m.text = garbledMark + strings.TrimSpace(m.text)
		default:
			m.wrap.skipped = &skippedLine{words, refused[m]}
		}
	}
}

// unknownWord is the problem with an unrecognized line. It omits the word itself, which may be part of a secret.
const unknownWord = "its first word is neither an origin option nor a setting"

// joinLines returns an origin's words including its continuation lines, and the problem with each line that it skipped.
// If hasLog is false, it also skips lines that need a write-ahead log.
func joinLines(first []string, more []*fileLine, hasLog bool) (words []string, refused map[*fileLine]string) {
	problem := func(words []string) string {
		origins, err := parseOrigins(words)
		if err != nil {
			return err.Error()
		}
		if !hasLog && slices.ContainsFunc(origins.([]Origin), func(o Origin) bool { return o.Behind }) {
			return needsLog
		}
		return ""
	}
	words, refused = slices.Clone(first), map[*fileLine]string{}
	var options []*fileLine
	for _, m := range more {
		switch line := m.words(); {
		case isTTLOrTimeout(line) && timeProblem(line) != "":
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

// skipWrappedBehind drops each continuation line that has `write behind`, along with any other options on that line, if
// the server has no write-ahead log.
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
			c.Origins[i], _ = parseOrigin(a.wrap.unlogged) // already validated by joinLines
			l.warn("origin %s (%s) will not receive writes, because %s", c.Origins[i].Pattern, a.source, reason)
		}
	}
}

// reclaimTTL reassigns the last indented ttl from its origin to the server, if the server cannot start without it.
// Earlier releases always read such a line as the server setting. It also warns about the invalid ttl and timeout lines
// that remain with their origins.
func (l *loader) reclaimTTL(all []assignment) {
	defer l.warnOfTimes(all)
	c := l.config
	if c.TTL >= 3*c.Heartbeat || strings.HasPrefix(l.given[lookup("ttl")], "DUVA_") {
		return
	}
	for _, a := range slices.Backward(all) {
		if canonical(a.name) == "ttl" { // a server ttl overrides all earlier lines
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
				c.Origins[i], _ = parseOrigin(withoutTTL(o.words)) // cannot fail: no other option requires ttl
			}
		}
		l.warn("the ttl below origin %s (%s) applies to the server instead of the origin, because hf requires a "+
			"longer ttl than the default: set the server's ttl on a line above the origins",
			withoutPassword(a.words[0]), a.source)
		return
	}
}

// warnOfTimes warns about the lines in wrapping.times, and about those marked with wrapping.strayTTL.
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

// withoutTTL returns a valid origin's words without the ttl option.
func withoutTTL(words []string) []string {
	kept := slices.Clone(words[:2])
	for option := range slices.Chunk(words[2:], 2) {
		if !strings.EqualFold(option[0], "ttl") {
			kept = append(kept, option...)
		}
	}
	return kept
}

// joinOptions joins the continuation lines in an environment variable. A line that starts with an option, rather than a
// pattern and a URL, is appended to the previous one.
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

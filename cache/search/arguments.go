package search

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	"duva/cache/module"
)

// Error is the text of an error reply.
type Error string

func (e Error) Error() string { return string(e) }

// ErrUnknownIndex uses Redis's exact wording, because client libraries match on it.
const ErrUnknownIndex Error = "Unknown index name"

// shownBytes limits how much of a client's input an error message quotes.
const shownBytes = 64

// quoted quotes and truncates a client's input for use in an error message.
func quoted[T ~string | ~[]byte](text T) string {
	if len(text) > shownBytes {
		return strconv.Quote(string(text[:shownBytes])) + "..."
	}
	return strconv.Quote(string(text))
}

// arguments reads a command's arguments from left to right. After the first error it behaves as if no arguments were
// left, so a parser needs to check err only once, at the end.
type arguments struct {
	rest [][]byte
	err  error
}

func (a *arguments) more() bool { return len(a.rest) > 0 }

func (a *arguments) fail(text string) {
	if a.err == nil {
		a.err = Error("ERR " + text)
	}
	a.rest = nil
}

// unsupported reports an error for a Redis feature that Duva does not implement. advice says what to do instead.
func (a *arguments) unsupported(feature, advice string) {
	a.fail(feature + " is not supported: " + advice)
}

// take consumes the next argument if it matches keyword, and reports whether it did.
func (a *arguments) take(keyword string) bool {
	if !a.more() || !module.Is(a.rest[0], keyword) {
		return false
	}
	a.rest = a.rest[1:]
	return true
}

// value consumes and returns the next argument. option is used in the error message if the argument is missing.
func (a *arguments) value(option string) []byte {
	if !a.more() {
		a.fail(option + " lacks an argument")
		return nil
	}
	value := a.rest[0]
	a.rest = a.rest[1:]
	return value
}

// keyword returns the next argument in upper case, truncated if it is too long to be a keyword.
func (a *arguments) keyword(option string) string {
	word := a.value(option)
	return strings.ToUpper(string(word[:min(len(word), shownBytes+1)]))
}

// text returns a copy of the next argument, which may be at most maxNameBytes long.
func (a *arguments) text(option string) string {
	value := a.value(option)
	if len(value) > maxNameBytes {
		a.fail(fmt.Sprintf("%s has an argument of %d bytes; the limit is %d", option, len(value), maxNameBytes))
		return ""
	}
	return string(value)
}

func (a *arguments) integer(option string, lo, hi int) int {
	value := a.value(option)
	n, ok := parseInteger(value, lo, hi)
	if !ok {
		a.fail(fmt.Sprintf("%s is %s; want an integer from %d to %d", option, quoted(value), lo, hi))
	}
	return n
}

// number reads a finite, non-negative number.
func (a *arguments) number(option string) float64 {
	value := a.value(option)
	f, ok := parseNumber(value)
	if !ok || f < 0 || math.IsInf(f, 0) {
		a.fail(fmt.Sprintf("%s is %s; want a number that is not negative", option, quoted(value)))
	}
	return f
}

// list reads a count and that many arguments.
func (a *arguments) list(option string, hi int) [][]byte {
	n := a.integer("the count of "+option, 0, hi)
	if n > len(a.rest) {
		a.fail(fmt.Sprintf("%s announces %d arguments, but only %d follow", option, n, len(a.rest)))
		return nil
	}
	list := a.rest[:n]
	a.rest = a.rest[n:]
	return list
}

// within calls parse repeatedly until all of the given arguments are consumed. Each call must consume at least one.
func (a *arguments) within(list [][]byte, parse func(*arguments)) {
	inner := arguments{rest: list}
	for inner.more() {
		parse(&inner)
	}
	a.adopt(inner.err)
}

// adopt records err, which comes from another parser, unless it is nil or there is already an error.
func (a *arguments) adopt(err error) {
	if err != nil && a.err == nil {
		a.err, a.rest = err, nil
	}
}

// alias reads an optional "AS alias" clause. It returns the alias, or name if there is none.
func (a *arguments) alias(name string) string {
	if a.take("AS") {
		return a.text("AS")
	}
	return name
}

// page reads the arguments of LIMIT.
func (a *arguments) page() (offset, count int) {
	return a.integer("the offset of LIMIT", 0, math.MaxInt/2), a.integer("the count of LIMIT", 0, math.MaxInt/2)
}

func (a *arguments) seesInteger() (ok bool) {
	if a.more() {
		_, ok = parseInteger(a.rest[0], math.MinInt, math.MaxInt)
	}
	return ok
}

// maxNumberBytes exceeds the length of the longest decimal representation of a float64.
const maxNumberBytes = 1100

func parseInteger(text []byte, lo, hi int) (int, bool) {
	n, err := strconv.Atoi(string(text[:min(len(text), maxNumberBytes)]))
	if err != nil || n < lo || n > hi || len(text) > maxNumberBytes {
		return lo, false
	}
	return n, true
}

// parseNumber accepts decimal numbers and infinities.
func parseNumber(text []byte) (float64, bool) {
	if len(text) > maxNumberBytes || bytes.ContainsAny(text, "_xX") { // ParseFloat would accept Go literal syntax
		return 0, false
	}
	f, err := strconv.ParseFloat(string(text), 64)
	return f, err == nil && !math.IsNaN(f)
}

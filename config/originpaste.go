package config

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"duva/config/pgurl"
)

// translateURLs converts the origin's URLs from the formats of other libraries, and returns any problems.
func (o *Origin) translateURLs() (problems []string) {
	var err error
	if o.redis, err = ParseRedisURL(o.URL); err != nil {
		problems = append(problems, err.Error())
	}
	o.URL, o.urlWarnings = o.redis.Text, o.redis.Warnings()
	o.PublicSchema = pgurl.AsksForPublic(o.URL)
	for _, u := range []*string{&o.URL, &o.FollowURL} {
		for _, name := range pgurl.Unused(*u) {
			const advice = "remove it; the options connections and timeout set the pool and the time limit"
			o.urlWarnings = append(o.urlWarnings, fmt.Sprintf(unusedParameter, name, advice))
		}
		if *u, err = pgurl.Translate(*u); err != nil {
			problems = append(problems, err.Error())
		}
	}
	return problems
}

// These patterns match one SQL token: a string, a quoted identifier, a comment or a word. Only a word can be a
// parameter.
var (
	postgresToken = regexp.MustCompile(
		`(?s)[eE]'(?:[^'\\]|\\.)*'|'[^']*'|"[^"]*"|\$\$.*?\$\$|/\*.*?\*/|--[^\r\n]*|[\w$]+`)
	mysqlToken = regexp.MustCompile(`(?s)'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|\x60[^\x60]*\x60|/\*.*?\*/|` +
		`(?:#|--[^\S\n])[^\n]*|[\w$]+`)
)

// hardToTokenize matches the syntax that these patterns would misread: a tagged dollar quote or a nested comment.
var hardToTokenize = regexp.MustCompile(`\$[A-Za-z_]\w*\$|/\*[^*]*/\*`)

// parameterName matches a name=value pair whose name is safe to show. Anything else may be part of a password.
var parameterName = regexp.MustCompile(`^[\w.-]{1,40}=[^@]*$`)

const unusedParameter = "the parameter %s of the URL has no effect: %s"

// warnOfOrigins warns about URL parameters without an effect, and notes the changes that affect each origin.
func (l *loader) warnOfOrigins() {
	for i := range l.config.Origins {
		o := &l.config.Origins[i]
		for _, warning := range o.urlWarnings {
			l.warn("origin %s: %s", o.Pattern, warning)
		}
		l.config.noteOriginChanges(o)
	}
}

// checkQuotes returns a problem for each statement that has a required parameter only in quotes or a comment. Such a
// statement would read or write the same row for every key.
func (o *Origin) checkQuotes() (problems []string) {
	wildcards := strings.Count(o.Pattern, "*")
	// Each statement takes one parameter per wildcard. The set statement also takes a value.
	for _, s := range []struct {
		option, sql string
		parameters  int
	}{{"get", o.Get, wildcards}, {"set", o.Set, wildcards + 1}, {"del", o.Del, wildcards}} {
		if p := o.quotedParameter(s.sql, s.parameters); p != "" {
			problems = append(problems, fmt.Sprintf("%s does not use its parameter %s, which appears only in quotes "+
				"or a comment: write name = %[2]s, not name = '%[2]s'", s.option, p))
		}
	}
	return problems
}

// quotedParameter returns the first parameter that appears in sql only inside quotes or comments, or "".
func (o *Origin) quotedParameter(sql string, parameters int) string {
	token := postgresToken
	if strings.HasPrefix(strings.ToLower(o.URL), "mysql") {
		token = mysqlToken
	}
	if hardToTokenize.MatchString(sql) {
		return ""
	}
	words := token.FindAllString(sql, -1)
	for n := range parameters {
		p := "$" + strconv.Itoa(n+1)
		used := func(word string) bool { return strings.HasPrefix(word, p) } // PostgreSQL 14 accepts $1AND
		if strings.Contains(sql, p) && !slices.ContainsFunc(words, used) {
			return p
		}
	}
	return ""
}

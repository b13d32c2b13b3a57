package config

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"duva/config/pgurl"
)

// translateURLs converts the URLs from the forms of other libraries, and returns their problems.
func (o *Origin) translateURLs() (problems []string) {
	for _, u := range []*string{&o.URL, &o.FollowURL} {
		if strings.HasPrefix(*u, "valkey://") || strings.HasPrefix(*u, "valkeys://") {
			*u = "redis" + strings.TrimPrefix(*u, "valkey")
		}
		var err error
		if *u, err = pgurl.Translate(*u); err != nil {
			problems = append(problems, err.Error())
		}
	}
	return problems
}

// These match a string, a quoted name, a comment or a word. Only a word can be a parameter.
var (
	postgresToken = regexp.MustCompile(`(?s)[eE]'(?:[^'\\]|\\.)*'|'[^']*'|"[^"]*"|\$\$.*?\$\$|/\*.*?\*/|--[^\n]*|[\w$]+`)
	mysqlToken    = regexp.MustCompile(`(?s)'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|\x60[^\x60]*\x60|/\*.*?\*/|` +
		`(?:#|--\s)[^\n]*|[\w$]+`)
)

// redisSecurity matches a URL of Redis with a parameter that concerns TLS or the login.
var redisSecurity = regexp.MustCompile(`(?i)^rediss?://.*[?&][\w.-]*(ssl|tls|cert|verify|password)[\w.-]*=`)

// redisTLSFile matches the parameters among these that have an effect with rediss://.
var redisTLSFile = regexp.MustCompile(`[?&](ca)?cert=[^&]*`)

// warnOfOrigins warns of lines that are valid, but cannot do what their writer means.
func (l *loader) warnOfOrigins() {
	for i := range l.config.Origins {
		o := &l.config.Origins[i]
		ignored := o.URL
		if strings.HasPrefix(strings.ToLower(o.URL), "rediss:") {
			ignored = redisTLSFile.ReplaceAllString(o.URL, "")
		}
		if redisSecurity.MatchString(ignored) {
			l.warn("origin %s: the parameters of a Redis URL have no effect: for TLS begin it with rediss://, and put "+
				"a password before the @", o.Pattern)
		}
		stars := strings.Count(o.Pattern, "*")
		for _, s := range []struct {
			option, sql string
			parameters  int
		}{{"get", o.Get, stars}, {"set", o.Set, stars + 2}, {"del", o.Del, stars}} { // set has a value and a deadline
			if p := o.quotedParameter(s.sql, s.parameters); p != "" {
				l.warn("origin %s: %s does not use its parameter %s, which is only within quotes or a comment: write "+
					"name = %[3]s, not name = '%[3]s'", o.Pattern, s.option, p)
			}
		}
	}
}

// quotedParameter returns the first parameter that a statement has only as plain text, or "".
func (o *Origin) quotedParameter(sql string, parameters int) string {
	token := postgresToken
	if strings.HasPrefix(strings.ToLower(o.URL), "mysql") {
		token = mysqlToken
	}
	words := token.FindAllString(sql, -1)
	for n := range parameters {
		if p := "$" + strconv.Itoa(n+1); strings.Contains(sql, p) && !slices.Contains(words, p) {
			return p
		}
	}
	return ""
}

package config

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"duva/config/pgurl"
)

// translateURLs converts the origin's URLs from the formats of other libraries, and returns any problems.
func (o *Origin) translateURLs() (problems []string) {
	for _, u := range []*string{&o.URL, &o.FollowURL} {
		o.urlWarnings = append(o.urlWarnings, URLWarnings(*u)...)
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

// These patterns match one SQL token: a string, a quoted identifier, a comment or a word. Only a word can be a
// parameter.
var (
	postgresToken = regexp.MustCompile(
		`(?s)[eE]'(?:[^'\\]|\\.)*'|'[^']*'|"[^"]*"|\$\$.*?\$\$|/\*.*?\*/|--[^\n]*|[\w$]+`)
	mysqlToken = regexp.MustCompile(`(?s)'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|\x60[^\x60]*\x60|/\*.*?\*/|` +
		`(?:#|--\s)[^\n]*|[\w$]+`)
)

// parameterName matches a name=value pair whose name is safe to show. Anything else may be part of a password.
var parameterName = regexp.MustCompile(`^[\w.-]{1,40}=[^@]*$`)

// URLWarnings returns a warning for each parameter that has no effect in a Redis or SQL database URL.
func URLWarnings(address string) (warnings []string) {
	const format = "the parameter %s of the URL has no effect: %s"
	for _, name := range pgurl.Unused(address) {
		const advice = "remove it; the options connections and timeout set the pool and the time limit"
		warnings = append(warnings, fmt.Sprintf(format, name, advice))
	}
	u, err := url.Parse(address)
	if err != nil || !slices.Contains([]string{"redis", "rediss", "valkey", "valkeys"}, u.Scheme) {
		return warnings
	}
	var used []string
	if u.Scheme == "rediss" || u.Scheme == "valkeys" {
		used = []string{"cacert", "cert", "insecure"}
		if u.Query().Get("cert") != "" {
			used = append(used, "key")
		}
	}
	for pair := range strings.SplitSeq(u.RawQuery, "&") {
		name, _, _ := strings.Cut(pair, "=")
		// u.Query drops a malformed pair, which therefore has no effect even if its name is valid.
		if pair == "" || slices.Contains(used, name) && u.Query().Has(name) {
			continue
		}
		if !parameterName.MatchString(pair) {
			name = "(hidden)"
		}
		const advice = "write redis://user:password@host:port/database, or for TLS rediss:// with cacert, cert and key"
		warnings = append(warnings, fmt.Sprintf(format, name, advice))
	}
	return warnings
}

// warnOfOrigins warns about origins that are valid but cannot do what their author intended.
func (l *loader) warnOfOrigins() {
	for i := range l.config.Origins {
		o := &l.config.Origins[i]
		for _, warning := range o.urlWarnings {
			l.warn("origin %s: %s", o.Pattern, warning)
		}
		wildcards := strings.Count(o.Pattern, "*")
		// Each statement takes one parameter per wildcard. The set statement also takes a value and a deadline.
		for _, s := range []struct {
			option, sql string
			parameters  int
		}{{"get", o.Get, wildcards}, {"set", o.Set, wildcards + 2}, {"del", o.Del, wildcards}} {
			if p := o.quotedParameter(s.sql, s.parameters); p != "" {
				l.warn("origin %s: %s does not use its parameter %s, which appears only in quotes or a comment: write "+
					"name = %[3]s, not name = '%[3]s'", o.Pattern, s.option, p)
			}
		}
	}
}

// quotedParameter returns the first parameter that appears in sql only inside quotes or comments, or "".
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

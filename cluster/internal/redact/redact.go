// Package redact hides secrets in the prefixes of keys, for texts that people pass on: the report of --assess, and the
// metrics of a server without a password. It judges by the form, so a secret that looks like a word stays visible.
package redact

import "regexp"

var (
	mailAddress = regexp.MustCompile(`[^:/|{]*(@|%40)[^:/|}]*`)
	segment     = regexp.MustCompile(`[A-Za-z0-9_+=-]{8,}`)
	idSign      = regexp.MustCompile(`(\d.*){3}|\d[A-Za-z]+\d|[A-Za-z0-9]{20}|([a-z][A-Z].*){4}|([a-z][A-Z]{2}.*){2}`)
)

// Prefix replaces the parts of a prefix that look like an API key or an e-mail address.
func Prefix(prefix string) string {
	return segment.ReplaceAllStringFunc(mailAddress.ReplaceAllString(prefix, "*"), func(part string) string {
		if idSign.MatchString(part) {
			return "*"
		}
		return part
	})
}

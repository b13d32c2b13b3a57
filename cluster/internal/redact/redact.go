// Package redact hides secrets in key prefixes, for output that people share: the --assess report, and the metrics of a
// server without a password. It goes by appearance, so a secret that looks like a word stays visible.
package redact

import (
	"regexp"
	"strings"
)

var (
	mailAddress = regexp.MustCompile(`[^:/|{]*(@|%40)[^:/|}]*`)
	segment     = regexp.MustCompile(`[A-Za-z0-9_+=-]{8,}`)
	idSign      = regexp.MustCompile(`(\d.*){3}|\d[A-Za-z]+\d|[A-Za-z0-9]{20}|([a-z][A-Z].*){4}|([a-z][A-Z]{2}.*){2}`)
	word        = regexp.MustCompile(`[A-Za-z][a-z]+`)
)

// Prefix masks the parts of a prefix that look like an API key or an email address.
func Prefix(prefix string) string {
	return segment.ReplaceAllStringFunc(mailAddress.ReplaceAllString(prefix, "*"), func(part string) string {
		if idSign.MatchString(part) && !hasOnlyWords(part) {
			return "*"
		}
		return part
	})
}

// hasOnlyWords reports whether part is a name such as userNotificationSettings, in which every word has a vowel.
func hasOnlyWords(part string) bool {
	const longestWord = 16
	for _, w := range word.FindAllString(part, -1) {
		if len(w) > longestWord || !strings.ContainsAny(strings.ToLower(w), "aeiouy") {
			return false
		}
	}
	return strings.Trim(word.ReplaceAllString(part, ""), "_-") == ""
}

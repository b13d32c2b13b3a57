package acl

import (
	"fmt"
	"slices"
	"strings"
)

// Public returns the reason of the error for a log. rules are all rules of the user. For a syntax error it adds the number of the rule, and
// the rule itself unless that may be a password: one that lacks its ">", or the rest of one with a blank.
func (e *RuleError) Public(rules []string) string {
	if joined, err := joinSelectors(rules); err == nil {
		rules = joined
	}
	at := slices.Index(rules, e.Rule)
	if e.Reason != badSyntax || at < 0 {
		return e.Reason
	}
	text := fmt.Sprintf("%s in rule %d", badSyntax, at+1)
	word := e.Rule
	if i := strings.IndexByte(word, '='); i >= 0 {
		word = word[:i+1]
	}
	isKeyword := strings.Trim(word, "abcdefghijklmnopqrstuvwxyz-=") == ""
	hasPassword := slices.ContainsFunc(rules, func(r string) bool {
		return strings.EqualFold(r, "nopass") || strings.HasPrefix(r, ">") || strings.HasPrefix(r, "#")
	})
	if isKeyword && hasPassword && (at == 0 || !strings.HasPrefix(rules[at-1], ">")) {
		text += ", '" + word + "'"
	}
	return text
}

package acl

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Public returns a description of the error that is safe to log. rules must be all of the user's rules. For a syntax
// error, it includes the rule's position, and also quotes the rule unless it could be a password: either one that is
// missing its ">", or the remainder of one that contains a space.
func (e *RuleError) Public(rules []string) string {
	if joined, err := joinSelectors(rules); err == nil {
		rules = joined
	}
	if isComment(e.Rule) {
		return trailingComment
	}
	if strings.HasPrefix(e.Rule, "#") { // such as #add or #1234
		return e.Reason + ". If # begins a comment, move the comment to a line of its own"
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

const trailingComment = "A comment cannot follow the rules, where # begins a password hash: move the comment to a " +
	"line of its own"

// isComment reports whether a rule begins a comment, and is not a mistyped password hash.
func isComment(rule string) bool {
	text, marked := strings.CutPrefix(rule, "#")
	return marked && (text == "" || len(text) < len(digest{}) && strings.Trim(text, "0123456789abcdefABCDEF") != "")
}

// hiddenRule matches a syntax error for which Public has withheld the rule, because it may be a password.
var hiddenRule = regexp.MustCompile(`(?m)` + badSyntax + ` in rule \d+(\.|$)`)

// StartupMessage rewords the errors of Load and Public for a server that is starting. ACL LOAD replies with the
// original text, which clients may match.
func StartupMessage(err error) string {
	text := strings.Replace(err.Error(), " "+rulesUnchanged, "", 1)
	if hiddenRule.MatchString(text) {
		text += "\nIf that rule is a password, put > in front of it, as in: user app on >password ~* +@all"
	}
	return text
}

package acl

import (
	"fmt"
	"strings"
)

// RuleError says which rule is wrong, and why. A rule can contain a password, so the error belongs only to the client
// that has sent the rule.
type RuleError struct{ Rule, Reason string }

// Error returns the text of ACL SETUSER.
func (e *RuleError) Error() string {
	return "Error in ACL SETUSER modifier '" + e.Rule + "': " + e.Reason
}

// Reasons of redis src/acl.c.
const (
	unknownName = "Unknown command or category name in ACL"
	badSyntax   = "Syntax error"
	afterAll    = "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. " +
		"Try 'resetkeys' to start with an empty list of patterns"
	afterAllChannels = "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. " +
		"Try 'resetchannels' to start with an empty list of channels"
	noPassword = "The password you are trying to remove from the user does not exist"
	badHash    = "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"
	firstOfSub = "Allowing first-arg of a subcommand is not supported"
)

// joinSelectors joins the arguments of each selector: a client may send "(+get ~a)" as one argument or as several.
func joinSelectors(rules []string) ([]string, error) {
	joined := make([]string, 0, len(rules))
	open := -1 // the argument that begins a selector
	for i, rule := range rules {
		switch {
		case open >= 0:
			if strings.HasSuffix(rule, ")") {
				joined = append(joined, strings.Join(rules[open:i+1], " "))
				open = -1
			}
		case strings.HasPrefix(rule, "(") && !strings.HasSuffix(rule, ")"):
			open = i
		default:
			joined = append(joined, rule)
		}
	}
	if open >= 0 {
		return nil, fmt.Errorf("Unmatched parenthesis in acl selector starting at '%s'.", rules[open]) // as in Redis
	}
	return joined, nil
}

// blanks separate rules. Other white space of Unicode may be part of a name or a pattern.
const blanks = " \t\n\v\f\r"

// Words splits a text such as that of User.Rules at its blanks.
func Words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(blanks, r) })
}

// hasSpace reports whether a text has a byte that cannot be in a name or a pattern.
func hasSpace(text string) bool { return strings.ContainsAny(text, blanks+"\x00") }

package logs

import (
	"log/slog"
	"regexp"
)

const redacted = "*redacted*"

// quotation matches from the first quote or parenthesis of a text to the last. Errors show keys and values that way.
var quotation = regexp.MustCompile(`(?s)("|\B'|\().*["')]`)

// HideUserData is a function for slog.HandlerOptions.ReplaceAttr that removes keys, commands, names of users, and
// quoted text.
func HideUserData(_ []string, a slog.Attr) slog.Attr {
	switch a.Key {
	case slog.MessageKey, "stack":
		return a
	case "key", "command", "client", "user", "missing", "subject", "meaning", "advice", "text":
		return slog.String(a.Key, redacted)
	}
	if text := a.Value.String(); quotation.MatchString(text) {
		return slog.String(a.Key, quotation.ReplaceAllLiteralString(text, redacted))
	}
	return a
}

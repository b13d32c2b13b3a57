package logs

import (
	"log/slog"
	"regexp"
)

const redacted = "*redacted*"

// quotation matches from the first quote or parenthesis in a string to the last. Error messages show keys and values
// inside such delimiters.
var quotation = regexp.MustCompile(`(?s)("|\B'|\().*["')]`)

// HideUserData is a slog.HandlerOptions.ReplaceAttr function that redacts keys, commands, user names and quoted
// strings. It leaves the log message and stack traces unchanged.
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

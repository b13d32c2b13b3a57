package auditlog

import (
	"bytes"
	"fmt"
	"regexp"

	"duva/cache"
	"duva/config"
)

// Limits for Show. Beyond them, it prints only the number of omitted arguments or bytes.
const (
	maxArgs     = 32
	maxArgBytes = 128
)

var (
	// plainWord matches printable ASCII with no spaces, quotes, parentheses or backslashes.
	plainWord = regexp.MustCompile(`^[!#-&*-\[\]-~]+$`)
	userName  = regexp.MustCompile(`^[^<>#!\s]\S*$`)
	safeRule  = regexp.MustCompile(`^(?i:[-+~%&]\S*|db=[\d,]+|on|off|nopass|clearselectors|` +
		`all(keys|channels|commands|dbs)|nocommands|reset(pass|keys|channels|dbs)?)$`)
)

// Show formats a command as one line of printable ASCII, with secrets redacted. name is its name in the command table.
func Show(name string, args [][]byte) string {
	var line []byte
	for i, arg := range args[:min(len(args), maxArgs)] {
		line = append(line, ' ')
		if !Shows(name, args, i) {
			line = append(line, "(redacted)"...)
			continue
		}
		shown := arg[:min(len(arg), maxArgBytes)]
		if name == "function|load" { // the first line names the library
			shown, _, _ = bytes.Cut(shown, []byte("\n"))
		}
		if plainWord.Match(shown) {
			line = append(line, shown...)
		} else {
			line = config.AppendQuoted(line, shown)
		}
		if len(shown) < len(arg) {
			line = fmt.Appendf(line, "(%d more bytes)", len(arg)-len(shown))
		}
	}
	if len(args) > maxArgs {
		line = fmt.Appendf(line, " (%d more arguments)", len(args)-maxArgs)
	}
	return string(line[1:])
}

// Shows reports whether argument i is known not to be a secret. A typo can put a secret in any position, so in commands
// that take secrets, an argument that is not recognized counts as a secret.
func Shows(name string, args [][]byte, i int) bool {
	if name == "replicaof" || name == "slaveof" || name == "cluster|meet" {
		return !bytes.Contains(args[i], []byte("@")) // a URL with a password may have been given as the host
	}
	if i < 2 {
		return true
	}
	arg := args[i][:min(len(args[i]), maxArgBytes)]
	switch name {
	case "acl|setuser":
		return i == 2 && userName.Match(arg) || onlySafeRules(args[i])
	case "config|set":
		setting := args[i-i%2]
		return len(setting) < maxArgBytes && config.IsSetting(string(setting)) &&
			(i%2 == 0 || !secretValue(setting, args[i]))
	case "import|from":
		return i < 4 && !bytes.ContainsAny(args[i], "@ ")
	}
	return name != "function|restore" || i > 2
}

// onlySafeRules reports whether an ACL SETUSER argument consists only of rules that contain no password. A selector
// contains several rules in parentheses, and may span arguments.
func onlySafeRules(arg []byte) bool {
	seen := 0
	for rule := range bytes.FieldsSeq(bytes.TrimSuffix(bytes.TrimPrefix(arg, []byte("(")), []byte(")"))) {
		if !safeRule.Match(rule[:min(len(rule), maxArgBytes)]) {
			return false
		}
		seen += len(rule)
		if seen >= maxArgBytes { // Show truncates the rest
			break
		}
	}
	return true
}

// secretValue reports whether a CONFIG SET value may contain a secret. A URL can have one in its user info or query.
func secretValue(setting, value []byte) bool {
	return config.IsSecret(string(setting)) || cache.Is(setting, "user") || bytes.ContainsAny(value, "@?")
}

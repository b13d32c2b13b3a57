package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// guards are the security settings. If the server skipped a misspelled one, it could run unprotected.
var guards = strings.Fields(`requirepass user aclfile acl-pubsub-default include bind protected-mode rename-command unixsocketperm
	enable-debug-command http-bind http-console http-tls cluster-secret-file
	tls-port tls-cluster tls-auth-clients tls-cert-file tls-key-file tls-ca-cert-file tls-protocols tls-ciphers
	tls-auth-clients-user tls-replication`)

// guardSynonyms maps other programs' names for a guard to Duva's name for it.
var guardSynonyms = map[string]string{
	"password": "requirepass", "pass": "requirepass", "passwd": "requirepass", "auth": "requirepass", "acl": "aclfile",
	"secret": "cluster-secret-file", "cluster-secret": "cluster-secret-file", "tls": "tls-port", "ssl": "tls-port",
}

// misspelledGuard returns the guard that an unknown name probably means, or "".
func misspelledGuard(name string) string {
	name = canonical(name)
	if meant := nearest(name); meant != "" && !slices.Contains(guards, meant) {
		return ""
	}
	for _, guard := range guards {
		short := len(guard) <= len("bind") // two edits easily turn one short word into another
		if d := distance(name, guard); d <= 1 || d == 2 && (!short || sameLetters(name, guard)) {
			return guard
		}
	}
	return ""
}

func sameLetters(a, b string) bool {
	return slices.Equal(slices.Sorted(slices.Values([]byte(a))), slices.Sorted(slices.Values([]byte(b))))
}

// meantGuard is like misspelledGuard, but for a line in a file. It also recognizes guardSynonyms, and a guard with a
// missing or extra space.
func meantGuard(a assignment) string {
	name := canonical(a.name)
	if guard := misspelledGuard(name); guard != "" {
		return guard
	}
	if strings.Contains(name, "requirepass") {
		return "requirepass"
	}
	if len(a.words) > 0 {
		first := canonical(a.words[0])
		for _, guard := range guards {
			if guard == name+first || guard == name+"-"+first {
				return guard
			}
		}
	}
	return guardSynonyms[name]
}

// unknownInFile skips an unknown setting with a warning, so that a file from a newer Redis works unchanged. It rejects
// the line if skipping it could be unsafe. Its messages omit the value, and any name that looks like a password.
func (l *loader) unknownInFile(a assignment) {
	if l.skipForeign(a) {
		return
	}
	switch guard := meantGuard(a); {
	case guard != "":
		l.faults = append(l.faults, Fault{"line", "(hidden)", a.source, unknownGuard(guard)})
	case len(a.words) == 0:
		l.faults = append(l.faults, Fault{"line", "(hidden)", a.source,
			"expected the name of a setting, a space and a value"})
	case canonical(a.name) == "sentinel":
		l.warnOfSentinel(a)
	case a.wrap.skipped != nil:
		l.warn("%s", a.wrap.skipped.warning(a.source))
	case isOriginOption(a.name):
		l.warn("ignoring the origin option %s (%s): put it directly below the origin that it belongs to", a.name,
			a.source)
	case strings.ContainsAny(a.name, "0123456789"): // few settings have digits, but most secrets do
		l.warn("ignoring an unknown setting (%s)%s", a.source, hint(a.name))
	default:
		l.warn("ignoring the unknown setting %s (%s)%s", a.name, a.source, hint(a.name))
	}
}

const mustNotSkip = "Ignoring it could leave the server unprotected"

// unknownGuard returns the error message for an unknown name that probably means a guard.
func unknownGuard(meant string) string {
	return "unknown setting; did you mean " + meant + "? " + mustNotSkip
}

// skipForeign handles a setting that only Redis has. It also rejects any unknown setting whose value hides a guard. It
// reports whether it did either.
func (l *loader) skipForeign(a assignment) bool {
	name := canonical(a.name)
	if guard := guardWithin(a); guard != "" {
		l.faults = append(l.faults, gluedFault(guard, a.source))
		return true
	}
	f := lookupForeign(name)
	if f == nil {
		return false
	}
	err := f.put(l.config, strings.Join(a.words, " "))
	switch missing := missingModule(a); {
	case missing != "":
		l.warn("ignoring loadmodule (%s): Duva cannot load modules, so %s will not work", a.source, missing)
	case err != nil && f.promises:
		const unsupported = "Duva does not support this Redis feature; remove the setting"
		l.warn("ignoring %s (%s): %s", name, a.source, cmp.Or(ignoredProtections[f.Name], unsupported))
	case err != nil || !f.isStock(l.config):
		l.idle = append(l.idle, name)
	}
	return true
}

// skipValue skips a setting's invalid value with a warning, or rejects it if it hides a guard.
func (l *loader) skipValue(s *Setting, a assignment) {
	if guard := guardWithin(a); guard != "" {
		l.faults = append(l.faults, gluedFault(guard, a.source))
		return
	}
	l.warn("ignoring %s (%s): expected %s", s.Name, a.source, s.expected())
}

// hint returns a "did you mean" suggestion for the setting with a similar name, or "".
func hint(name string) string {
	near := nearest(name)
	if near == "" {
		return ""
	}
	return "; did you mean " + near + "?"
}

// variableHint is like hint, but suggests an environment variable.
func variableHint(name string) string {
	near := nearest(name)
	if near == "" {
		return ""
	}
	return "; did you mean DUVA_" + strings.ToUpper(strings.ReplaceAll(near, "-", "_")) + "?"
}

// unknownInEnv skips an unknown environment variable with a warning, because other programs may use the same prefix. It
// rejects a misspelled guard.
func (l *loader) unknownInEnv(a assignment) {
	if l.skipForeign(a) {
		return
	}
	guard := misspelledGuard(a.name)
	if strings.HasPrefix(a.name, "requirepass") ||
		misspelledGuard(strings.TrimSuffix(a.name, "-file")) == "requirepass" {
		guard = "requirepass"
	}
	if guard == "" {
		l.warn("ignoring the unknown environment variable %s%s", a.source, variableHint(a.name))
		l.skipped = append(l.skipped, a)
		return
	}
	l.faults = append(l.faults, Fault{"variable", a.source, "environment", unknownGuard(guard)})
}

// unknownFlag skips a redis-server flag that Duva does not need. Any other unknown flag is probably a typo, so it
// prevents startup. Lines that come from --include go to unknownInFile instead.
func (l *loader) unknownFlag(a assignment) {
	if a.included {
		l.unknownInFile(a)
		return
	}
	switch name := leadingName(a.name); {
	case a.valueOf != "" && lookupForeign(a.name) == nil:
		l.faults = append(l.faults, Fault{"argument", "(hidden)", "command line", fmt.Sprintf("--%[1]s is followed by "+
			"an unknown flag; if that is the password, write it as --%[1]s=VALUE", a.valueOf)})
	case !l.skipForeign(a):
		l.faults = append(l.faults, Fault{"argument", "--" + name, "command line", "unknown flag; " + flagHint(name)})
	}
}

// refuseOtherWords rejects a variable such as DUVA_PASSWORD, which is probably meant as DUVA_REQUIREPASS, if the server
// has no password. It does the same for the cluster secret. If the server has one, the variable is tolerated, because
// a wrapper script may have copied its value to the real setting.
func (l *loader) refuseOtherWords() {
	for _, a := range l.skipped {
		name, inFile := strings.CutSuffix(a.name, "-file")
		meant := ""
		switch guard := guardSynonyms[name]; {
		case a.words[0] == "":
		case guard == "requirepass" && !l.config.namesPassword() && inFile:
			meant = "DUVA_REQUIREPASS_FILE"
		case guard == "requirepass" && !l.config.namesPassword():
			meant = "DUVA_REQUIREPASS"
		case guard == "cluster-secret-file" && l.config.ClusterSecretFile == "":
			meant = "DUVA_CLUSTER_SECRET_FILE"
		}
		if meant != "" {
			l.faults = append(l.faults, Fault{"variable", a.source, "environment", unknownGuard(meant)})
		}
	}
}

// namesPassword reports whether the configuration has requirepass, an ACL file, or a user line for the default user.
func (c *Config) namesPassword() bool {
	return c.RequirePass != "" || c.ACLFile != "" ||
		slices.ContainsFunc(c.Users, func(u User) bool { return u.Name == "default" })
}

// passwordVariables are the variables that set a password in Redis and Valkey images.
var passwordVariables = []string{"REDIS_PASSWORD", "REDIS_PASSWORD_FILE", "VALKEY_PASSWORD", "VALKEY_PASSWORD_FILE"}

// warnOfPasswords warns if the server has no password although the environment suggests that it should, for example
// with a variable meant for Redis.
func (l *loader) warnOfPasswords(env []string) {
	if l.config.namesPassword() {
		return
	}
	for _, entry := range env {
		switch variable, value, _ := strings.Cut(entry, "="); {
		case variable == "DUVA_REQUIREPASS" && value == "":
			l.warn("the server has no password, because DUVA_REQUIREPASS is empty: set it to a password")
		case value == "":
		case slices.Contains(passwordVariables, variable),
			(variable == "REDIS_ARGS" || variable == "VALKEY_EXTRA_FLAGS") && strings.Contains(value, "requirepass"):
			l.warn("the server has no password, because Duva does not read %s: set DUVA_REQUIREPASS or "+
				"DUVA_REQUIREPASS_FILE", variable)
		}
	}
}

// A line that is appended to a file without a trailing newline becomes part of the last line. If the server skips that
// line, it also skips the new setting. The same happens to a command that was pasted into the file, such as CONFIG SET
// requirepass.

// guardWithin returns a guard that is hidden in the values of a setting that the server would skip, or "".
func guardWithin(a assignment) string {
	words := strings.Fields(strings.ToLower(strings.Join(a.words, " ")))
	for i, word := range words {
		last := i == len(words)-1
		if strings.Contains(word, "requirepass") && !(last && IsSecret(a.name)) {
			return "requirepass"
		}
		if last || canonical(a.name) == "loadmodule" { // a module takes arbitrary arguments
			continue
		}
		if i := slices.IndexFunc(guards, func(guard string) bool { return strings.HasSuffix(word, guard) }); i >= 0 {
			return guards[i]
		}
	}
	return ""
}

// guardBehind returns requirepass, aclfile or cluster-secret-file if that setting has been appended, with its value, to
// the end of a comment, and otherwise "". This can happen because the stock redis.conf ends with a comment.
func guardBehind(comment string) string {
	words := strings.Fields(comment)
	if len(words) < 2 {
		return ""
	}
	for _, guard := range []string{"requirepass", "aclfile", "cluster-secret-file"} {
		if before, ok := strings.CutSuffix(words[len(words)-2], guard); ok && before != "" {
			if end := rune(before[len(before)-1]); unicode.IsLetter(end) || unicode.IsDigit(end) || end == '.' {
				return guard
			}
		}
	}
	return ""
}

// gluedFault returns the Fault for a line that hides a guard.
func gluedFault(guard, source string) Fault {
	return Fault{"line", "(hidden)", source, "it contains " + guard +
		", which must be on a line or in a variable of its own. " + mustNotSkip}
}

package config

import (
	"regexp"
	"slices"
	"strings"
)

// Other programs also use the prefix DUVA_, so an unknown variable is an error only if it resembles a setting.

// serviceVariable matches the canonical names of the variables that Kubernetes sets for a Service whose name begins with
// duva, except for NAME_PORT: see rejectURL.
var serviceVariable = regexp.MustCompile(
	`(^|-)(service-host|service-port(-.+)?|port-\d+-(tcp|udp|sctp)(-proto|-port|-addr)?)$`)

// serviceURL matches the values of those variables that are URLs.
var serviceURL = regexp.MustCompile(`^(tcp|udp|sctp)://\S+:\d+$`)

// rejectURL handles a variable whose value is a URL, unless its setting takes one. It reports whether it did. Clients
// use DUVA_HOST and DUVA_PORT for the server's address, and Kubernetes sets DUVA_HTTP_PORT=tcp://10.0.0.1:9121 for a
// Service named duva-http, so these are skipped.
func (l *loader) rejectURL(a assignment) bool {
	s, value := lookup(a.name), a.words[0]
	ofService := strings.HasSuffix(a.name, "-port") && serviceURL.MatchString(value)
	switch {
	case IsSecret(a.name):
		return false
	case ofService, a.name == "host", a.name == "port", s == nil && meantByVariable(a.name) == "":
		l.warn("ignoring %s: its value %s is a URL, which is probably meant for another program", a.source,
			withoutPassword(value))
	case s == nil:
		l.unknownInEnv(a)
	default:
		l.bad[s] = true
		l.refuse(s, value, a.source, "expected "+s.expected()+", not a URL")
	}
	return true
}

// unknownInEnv rejects a variable that is close to a setting, and skips any other with a warning.
func (l *loader) unknownInEnv(a assignment) {
	if l.skipForeign(a) {
		return
	}
	problem := ""
	switch meant := meantByVariable(a.name); {
	case meant == "":
		l.warn("ignoring the unknown environment variable %s", a.source)
		l.skipped = append(l.skipped, a)
		return
	case slices.Contains(guards, meant):
		problem = unknownGuard(meant)
	default:
		problem = "unknown setting; did you mean " + variableFor(meant) + "? Rename the variable, or unset it"
	}
	l.faults = append(l.faults, Fault{"variable", a.source, "environment", problem})
}

// meantByVariable returns the setting that an unknown variable probably means, or "".
func meantByVariable(name string) string {
	switch {
	case serviceVariable.MatchString(name):
		return ""
	case strings.HasPrefix(name, "requirepass"), misspelledGuard(strings.TrimSuffix(name, "-file")) == "requirepass":
		return "requirepass"
	case misspelledGuard(name) != "":
		return misspelledGuard(name)
	}
	if meant := misspelledSetting(name); lookup(meant) != nil || unsupportedProtections[meant] != "" {
		return meant
	}
	return ""
}

// variableFor returns the environment variable for a setting.
func variableFor(name string) string {
	return "DUVA_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

// misspelledSetting returns the Duva or Redis setting that differs from name only by a typo, or "". It is stricter than
// nearest, because two edits turn many short words into a setting: home into host, or name into save.
func misspelledSetting(name string) (meant string) {
	const shortest, short = len("ttl"), len("fsync")
	name = strings.ReplaceAll(canonical(name), "-", "")
	least := maxTypos + 1
	compare := func(s *Setting) {
		for _, other := range s.Names() {
			letters := strings.ReplaceAll(other, "-", "")
			d := distance(name, letters)
			if d == 2 && sameLetters(name, letters) { // swapping two letters is one typo
				d = 1
			}
			allowed := maxTypos
			if len(letters) <= short {
				allowed = 1
			}
			if len(letters) <= shortest && len(name) <= len(letters) && !sameLetters(name, letters) {
				continue
			}
			if d <= allowed && d < least {
				meant, least = other, d
			}
		}
	}
	for i := range Settings {
		compare(&Settings[i])
	}
	for _, f := range foreign {
		compare(&f.Setting)
	}
	return meant
}

// refuseOtherWords rejects a variable such as DUVA_PASSWORD, which is probably meant as DUVA_REQUIREPASS, if the server
// has no password. It does the same for the cluster secret, the ACL file and TLS. If the server has the protection, the
// variable is tolerated, because a wrapper script may have copied its value to the real setting.
func (l *loader) refuseOtherWords() {
	c := l.config
	for _, a := range l.skipped {
		name, inFile := strings.CutSuffix(a.name, "-file")
		meant := ""
		switch guard := guardSynonyms[name]; {
		case a.words[0] == "":
		case guard == "requirepass" && !c.namesPassword() && inFile:
			meant = passwordFile
		case guard == "requirepass" && !c.namesPassword(),
			guard == "cluster-secret-file" && c.ClusterSecretFile == "",
			guard == "aclfile" && c.ACLFile == "" && len(c.Users) == 0,
			guard == "tls-port" && !l.isGiven(guard) && isOn(a.words[0]):
			meant = guard
		}
		if meant != "" {
			l.faults = append(l.faults, Fault{"variable", a.source, "environment", unknownGuard(variableFor(meant))})
		}
	}
}

// isOn reports whether the value of another program's variable turns a feature on.
func isOn(value string) bool {
	return slices.Contains([]string{"yes", "true", "on", "1"}, strings.ToLower(value))
}

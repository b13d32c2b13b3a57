package config

import (
	"errors"
	"io/fs"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The hints in this file only add advice to an error. They never decide whether a value is accepted.

const fileComesFirst = "pass the configuration file as the first argument, as in: duva /etc/duva/duva.conf"

// familiarFlags maps the flags of other programs to those of Duva. See also guardSynonyms.
var familiarFlags = map[string]string{
	"p": "port", "a": "requirepass", "m": "maxmemory", "memory": "maxmemory", "data": "dir", "data-dir": "dir",
	"datadir": "dir", "listen": "bind", "address": "bind", "peers": "join", "password-file": passwordFile,
	"eviction": "maxmemory-policy", "eviction-policy": "maxmemory-policy", "compress": "compression",
}

// flagHint says what to use instead of an unknown flag. name has no leading dashes.
func flagHint(name string) string {
	name = canonical(name)
	if slices.Contains([]string{"c", "f", "conf", "config", "config-file", "file"}, name) {
		return fileComesFirst
	}
	if name == "sentinel" {
		return sentinelAdvice
	}
	meant := nearest(name)
	for _, flag := range plainFlags {
		if distance(name, flag.name) < min(3, len(flag.name)-2, distance(name, meant)) {
			meant = flag.name
		}
	}
	for _, known := range []map[string]string{guardSynonyms, familiarFlags} {
		if known[name] != "" {
			meant = known[name]
		}
	}
	if meant == "" || len(name) < 3 && familiarFlags[name] == "" { // any short word resembles the settings hz and hf
		return "run duva --help to list all flags"
	}
	return "did you mean --" + meant + "?"
}

// strayProblem explains an argument that is neither a flag nor a flag's value.
func strayProblem(arg string) string {
	if name, dashed := strings.CutPrefix(arg, "-"); dashed && strings.Trim(name, "-") != "" {
		return "flags begin with two dashes; " + flagHint(leadingName(name))
	}
	return "expected a flag such as --port 7000; only the first argument can be a configuration file"
}

// fileProblem explains why a configuration file cannot be read. Duva has no subcommands, so it treats the word in "duva
// help" as a file name.
func fileProblem(name, source string, err error) string {
	if withName, ok := errors.AsType[*fs.PathError](err); ok {
		err = withName.Err
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		return "permission denied; run Duva as a user that can read the file"
	case !errors.Is(err, fs.ErrNotExist):
		return "it cannot be read: " + err.Error()
	case source != "command line" || strings.ContainsAny(name, `./\`):
		return "it does not exist; check the path"
	}
	for _, flag := range plainFlags {
		if strings.EqualFold(name, flag.name) {
			return "it does not exist; did you mean duva --" + flag.name + "?"
		}
	}
	return "it does not exist. The first argument is a configuration file, not a subcommand: run duva without it " +
		"to start a server, duva --do COMMAND to send a command, or duva -h for help"
}

// valueHint returns advice about an invalid value, or "". It never echoes any part of a value that may be a secret.
func (s *Setting) valueHint(value string) string {
	words := strings.Fields(value)
	switch {
	case strings.Contains(value, " #"):
		return "put the comment on a line of its own"
	case len(words) > 1 && words[0] == "=":
		return "remove the =, and separate the name and the value with a space"
	case s.Kind == Secret || len(words) == 0:
	case len(words) > 1 && strings.HasSuffix(value, ".conf"):
		return fileComesFirst
	case s.Name == "port" && strings.Contains(value, ":"):
		return "use bind to set the address"
	case s.Name == "ttl":
		return ttlMeaning
	case s.Name == "maxmemory-policy":
		if policy := meantPolicy(value, s.Values); policy != "" {
			return "did you mean " + policy + "?"
		}
	case s.Kind == Memory || s.Kind == Part || s.Kind == Share:
		if size := meantSize(value); size != "" && size != value {
			if _, err := s.parse([]string{size}); err == nil {
				return "did you mean " + size + "?"
			}
		}
	}
	if len(words) > 1 && slices.Contains([]Kind{Secret, Text, Path, Label}, s.Kind) {
		return "put a value that contains spaces in quotes"
	}
	return ""
}

// meantPolicy returns the eviction policy that text abbreviates or misspells, or "". Given a choice, it prefers the
// policy for all keys.
func meantPolicy(text string, policies []string) (meant string) {
	text = canonical(text)
	minDistance := 3
	for _, spelling := range []string{text, "allkeys-" + text, "volatile-" + text} {
		for _, policy := range policies {
			if d := distance(spelling, policy); d < minDistance && (d == 0 || spelling == text) {
				meant, minDistance = policy, d
			}
		}
	}
	return meant
}

// looseSize matches the sizes that other programs accept, such as 1.5gb, 1GiB, 512Mi and 2 GB.
var looseSize = regexp.MustCompile(`^(\d*\.?\d+) ?([kmgt])i?b?$`)

// meantSize converts a size that matches looseSize to Duva's syntax. It returns "" for anything else.
func meantSize(text string) string {
	parts := looseSize.FindStringSubmatch(strings.ToLower(text))
	if parts == nil {
		return ""
	}
	number, _ := strconv.ParseFloat(parts[1], 64) // already validated by looseSize
	bytes := math.Ldexp(number, 10*(1+strings.Index("kmgt", parts[2])))
	if bytes >= math.MaxInt64 {
		return ""
	}
	if mb := float64(units["mb"]); bytes >= 100*mb {
		bytes = math.Round(bytes/mb) * mb
	}
	return memoryText(int64(bytes))
}

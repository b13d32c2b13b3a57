package config

import (
	"regexp"
	"slices"
	"strings"
)

// Init holds the --init flag and the settings passed along with it.
type Init struct {
	Dir string

	// Lines holds the other flags as configuration file lines, using each setting's canonical name.
	Lines []Pair
}

// addInit parses the --init flag.
func (f *flagList) addInit(words []string) {
	if len(words) != 1 || words[0] == "" || f.init != "" {
		f.faults = append(f.faults, Fault{"init", strings.Join(words, " "), "flag --init",
			"expected one directory to write to, as in --init prod"})
		return
	}
	f.init = words[0]
}

// loadInit finishes loading for --init. It ignores the environment, which the nodes will not have. It validates only
// individual values, because the flags are not any node's complete configuration.
func (l *loader) loadInit(f flagList, inFlags []assignment) (*Config, error) {
	if f.file != "" || f.state != "" || f.check || f.health || f.do != nil || f.scale != nil || f.recovery != nil {
		const want = "--init can only be combined with settings; pass them as flags, or with --include FILE"
		l.faults = append(l.faults, Fault{"init", f.init, "command line", want})
	}
	for i, a := range inFlags {
		if canonical(a.name) == "join" {
			inFlags[i].words = withPorts(a.words)
		}
	}
	l.apply(inFlags, func(a assignment) {
		if a.name != "tls-names" { // tls-names is not a server setting, and only goes into Lines
			l.unknownFlag(a)
		}
	})
	if len(l.faults) > 0 {
		return nil, l.faults
	}
	l.config.Init = &Init{Dir: f.init}
	for _, a := range inFlags {
		name, words := canonical(a.name), a.words
		if s := lookup(name); s != nil {
			name, words = s.Name, s.lenient(words)
		}
		if len(words) == 0 {
			words = []string{""}
		}
		l.config.Init.Lines = append(l.config.Init.Lines, Pair{name, join(words, " ", asWord)})
	}
	return l.config, nil
}

var withoutPort = regexp.MustCompile(`^([^:@]+|\[.*\])(@\d+)?$`)

// withPorts adds the default port to join addresses that have none.
func withPorts(words []string) []string {
	if _, err := parseTargets(words); err == nil { // the port may be a separate word
		return words
	}
	complete := func(target string) string { return withoutPort.ReplaceAllString(target, "${1}:6379${2}") }
	return []string{join(strings.Split(strings.Join(words, ","), ","), ",", complete)}
}

// asWord formats text as a single word in a configuration file, quoting it only if necessary.
func asWord(text string) string {
	if words, _ := splitWords(text); slices.Equal(words, []string{text}) && quoted(text) == `"`+text+`"` {
		return text
	}
	return quoted(text)
}

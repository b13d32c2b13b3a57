package config

import (
	"slices"
	"strings"
)

const assessPassword = "Set REDISCLI_AUTH to pass a password."

// addAssess parses the --assess flag. Its errors do not show the value, which may contain a password.
func (f *flagList) addAssess(words []string) {
	if len(words) != 1 || words[0] == "" || f.assess != "" {
		const want = "expected one RDB file, or one URL such as redis://user@host:6379. " + assessPassword
		f.faults = append(f.faults, Fault{"assess", "", "flag --assess", want})
		return
	}
	f.assess = words[0]
}

// loadAssess finishes loading for --assess, whose only setting is the password. It reads redis-cli's environment
// variable and ignores Duva's own, so that a local Duva's password is never sent to another server.
func (l *loader) loadAssess(f flagList, inFlags []assignment, env []string) (*Config, error) {
	otherTool := f.init != "" || f.check || f.health || f.do != nil || f.scale != nil || f.recovery != nil
	otherSetting := slices.ContainsFunc(inFlags, func(a assignment) bool { return canonical(a.name) != "requirepass" })
	// A stray argument may be a password that follows redis-cli's -a, so replace its error, which would show it.
	isStray := func(f Fault) bool { return f.Setting == "argument" }
	if otherTool || otherSetting || slices.ContainsFunc(l.faults, isStray) || f.file != "" || f.state != "" {
		const want = "the only other flag allowed is --requirepass-file; put everything else in the URL, as in " +
			"rediss://user@host:6379?cacert=FILE"
		return nil, Faults{{"assess", "", "command line", want + ". " + assessPassword}}
	}
	for _, variable := range env {
		if password, ok := strings.CutPrefix(variable, "REDISCLI_AUTH="); ok {
			l.config.RequirePass = password
		}
	}
	l.apply(inFlags, l.unknownFlag)
	if len(l.faults) > 0 {
		return nil, l.faults
	}
	l.config.Assess = f.assess
	return l.config, nil
}

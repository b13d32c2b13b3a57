package config

import (
	"regexp"
	"strings"
)

// The modules of Redis and Valkey have many tuning settings, and each release adds more. They are therefore recognized
// by their prefix. Redis's own modules use a dash, as in search-timeout, and all others a dot, as in json.max-path-limit.
var (
	knownModuleSetting = regexp.MustCompile(`^((search|ts|cf)-|(search|json|bf|lua)\.)[a-z0-9.-]+$`)
	anyModuleSetting   = regexp.MustCompile(`^[a-z0-9-]+\.[a-z0-9.-]+$`)
)

// isModuleSetting reports whether name belongs to a module that comes with Redis or Valkey, and is not a typo in one of
// Duva's settings. None of those has a dot.
func isModuleSetting(name string) bool {
	return knownModuleSetting.MatchString(name) && (strings.Contains(name, ".") || nearest(name) == "")
}

// hasModuleForm is like isModuleSetting, but for any module.
func hasModuleForm(name string) bool {
	return anyModuleSetting.MatchString(name) && nearest(name) == ""
}

func isLoadModule(a assignment) bool { return canonical(a.name) == "loadmodule" }

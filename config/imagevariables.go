package config

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// The images of Redis, Valkey, KeyDB and Dragonfly take passwords and other protections from variables that Duva does
// not read. It cannot simply honor them, because clients use the same names for the server that they connect to.

// imagePrefixes are the prefixes of those variables.
var imagePrefixes = []string{"REDIS", "VALKEY", "KEYDB", "DFLY"}

// imageSettings maps the rest of a variable's name to the setting that it stands for.
var imageSettings = map[string]string{
	"PASSWORD": "requirepass", "PASSWORD_FILE": "requirepass", "PASS": "requirepass", "REQUIREPASS": "requirepass",
	"ACLFILE": "aclfile", "DISABLE_COMMANDS": "rename-command", "TLS_ENABLED": "tls-port", "AOF_ENABLED": "appendonly",
}

// imageFlags are the protections that count in a variable that holds flags, such as REDIS_ARGS.
var imageFlags = []string{"requirepass", "aclfile", "user", "rename-command", "tls-port", "appendonly"}

// requestedBy returns the protections that a variable asks for.
func requestedBy(variable, value string) (settings []string) {
	prefix, name, _ := strings.Cut(strings.ToUpper(variable), "_")
	switch setting := imageSettings[name]; {
	case variable == "DUVA_REQUIREPASS" && value == "": // probably the result of expanding an unset variable
		return []string{"requirepass"}
	case !slices.Contains(imagePrefixes, prefix), value == "", strings.HasSuffix(name, "_ENABLED") && !isOn(value):
	case setting != "":
		return []string{setting}
	case name == "ARGS", name == "EXTRA_FLAGS":
		words := strings.Fields(strings.ReplaceAll(value, "=", " "))
		for i, word := range words {
			flag, isFlag := strings.CutPrefix(canonical(word), "--")
			next := strings.ToLower(strings.Trim(strings.Join(words[i+1:min(i+2, len(words))], ""), `"'`))
			off := next == "" || flag == "appendonly" && next == "no" || flag == "tls-port" && next == "0"
			if isFlag && !off && slices.Contains(imageFlags, flag) && !slices.Contains(settings, flag) {
				settings = append(settings, flag)
			}
		}
	}
	return settings
}

// noteImageVariables records the protections that the environment asks for, unless Duva's own settings decide them.
// Only CheckVariables can tell whether there is a password.
func (l *loader) noteImageVariables(env []string) {
	c := l.config
	for _, entry := range env {
		variable, value, _ := strings.Cut(entry, "=")
		for _, setting := range requestedBy(variable, value) {
			hasUsers := (setting == "aclfile" || setting == "user") && (c.ACLFile != "" || len(c.Users) > 0)
			if setting == "requirepass" || !hasUsers && !l.isGiven(setting) {
				c.unread = append(c.unread, Pair{variable, setting})
			}
		}
	}
}

// CheckVariables reports the variables that ask for a protection that the server lacks. It returns an error if that
// would lose writes or admit other hosts, and otherwise a warning. open says whether clients need no password, and
// logged whether the data directory has a write-ahead log.
func (c *Config) CheckVariables(open, logged bool) (warnings []string, err error) {
	for _, u := range c.unread {
		variable, setting := u.Name, u.Value
		problem := fmt.Sprintf("Duva does not read %s, so the server runs without %s: set %s instead, or unset %[1]s",
			variable, setting, variableFor(setting))
		harmful := c.admitsOtherHosts(open)
		switch {
		case setting == "appendonly" && (logged || c.Member()), setting == "requirepass" && !open:
			continue
		case setting == "appendonly":
			harmful = true
		case variable == "DUVA_REQUIREPASS":
			problem = "the server has no password, because DUVA_REQUIREPASS is empty: set it to a password, or unset it"
		case setting == "requirepass":
			problem = fmt.Sprintf("the server has no password, because Duva does not read %s: set DUVA_REQUIREPASS or "+
				"DUVA_REQUIREPASS_FILE instead, or unset %[1]s", variable)
		}
		if harmful {
			err = errors.Join(err, errors.New(problem))
		} else {
			warnings = append(warnings, problem)
		}
	}
	return warnings, err
}

// admitsOtherHosts reports whether the server is set up for clients on other hosts that have no certificate. Turning
// off protected mode counts even with the default bind, because the only reason to do so is to admit such clients.
func (c *Config) admitsOtherHosts(open bool) bool {
	if open && c.ProtectedMode {
		return false
	}
	plain := c.Port != 0 || c.TLSPort == 0 && (c.UnixSocket == "" || c.Member())
	clients := plain || c.TLSPort != 0 && c.TLSAuthClients != TLSAuthYes
	_, bound := c.places.outside[lookup("bind")] // has an entry for each setting that was given
	exposed := slices.ContainsFunc(c.Bind, IsOutside) || !bound && !c.ProtectedMode
	console := c.HTTPPort != 0 && c.HTTPConsole != ConsoleNo
	return clients && exposed || console && slices.ContainsFunc(c.HTTPBind, IsOutside)
}

// IsOutside reports whether other hosts may be able to reach an address in bind.
func IsOutside(address string) bool {
	address = strings.TrimPrefix(address, "-")
	ip, err := netip.ParseAddr(address)
	return address != "localhost" && (err != nil || !ip.IsLoopback())
}

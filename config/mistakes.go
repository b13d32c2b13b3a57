package config

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file warns about settings that are valid, but probably not what the operator meant. Each warning makes
// --check --strict fail, so a deliberate configuration must have a way to avoid it.

// Warnings that other packages show, too.
const (
	// TwoNodesWarning explains what a cluster of two nodes does not provide.
	TwoNodesWarning = "with two nodes, every write needs both of them, so writes stop while either is down; list " +
		"three nodes in join"

	// DaemonizeWarning is the warning about daemonize yes.
	DaemonizeWarning = "ignoring daemonize yes: Duva always runs in the foreground; use systemd to run it in the " +
		"background"
)

// isGiven reports whether a flag, a variable or a file has set the named setting.
func (l *loader) isGiven(name string) bool { return l.given[lookup(name)] != "" }

// effective returns the assignment that gave the named setting its value, or the zero value if it has its default.
func (l *loader) effective(name string) assignment {
	for _, a := range slices.Backward(l.applied) {
		if lookup(canonical(a.name)) == lookup(name) {
			return a
		}
	}
	return assignment{}
}

// warnOfMistakes warns about likely mistakes in the final values, and records what UnusedSettingWarnings and
// ReplicaOfWarning need.
func (l *loader) warnOfMistakes() {
	c := l.config
	limit := l.effective("maxmemory")
	if c.MaxMemory > 0 && c.MaxMemory < 1<<20 && slices.Contains(limit.words, fmt.Sprint(c.MaxMemory)) {
		l.warn("maxmemory %[1]d (%[2]s) means %[1]d bytes; did you mean %[1]dmb?", c.MaxMemory, limit.source)
	}
	if l.given[lookup("requirepass")] == "flag --requirepass" && !c.namesPassword() {
		l.warn("the server has no password, because --requirepass is empty: set it to a password, or remove the flag")
	}
	c.givenMaxMemory, c.givenTLSPort = l.isGiven("maxmemory"), l.isGiven("tls-port")
	if join := l.effective("join"); len(c.Join) > 0 && canonical(join.name) != "join" {
		c.replicaOf = fmt.Sprintf("%s (%s)", canonical(join.name), join.source)
	}
}

// UnusedSettingWarnings warns about maxmemory-policy without maxmemory, and about tls-cert-file without tls-port.
// Explicitly setting maxmemory or tls-port to 0 avoids the warning. joined says whether the data directory belongs to a
// cluster, which may have stored a maxmemory of its own.
func (c *Config) UnusedSettingWarnings(joined bool) (all []string) {
	if c.MaxMemoryPolicy != NoEviction && !c.givenMaxMemory && !joined {
		all = append(all, fmt.Sprintf("maxmemory-policy %s has no effect without maxmemory, so no keys are evicted; "+
			"set a limit, such as --maxmemory 50%%", c.MaxMemoryPolicy))
	}
	usesCertificate := c.TLSCluster || c.HTTPTLS && c.HTTPPort != 0
	if c.TLSCertFile != "" && !usesCertificate && !c.givenTLSPort {
		all = append(all, "tls-cert-file is set but tls-port is not, so clients connect without TLS; set tls-port "+
			"6379 and port 0, or set tls-port 0 if that is intended")
	}
	return all
}

// ReplicaOfWarning returns a warning if Join was given as replicaof or slaveof, and otherwise "".
func (c *Config) ReplicaOfWarning() string {
	if c.replicaOf == "" {
		return ""
	}
	return fmt.Sprintf("%s is read as join, so this server waits for a Duva cluster at %s. Duva cannot be a replica "+
		"of Redis: remove the setting, or rename it to join if that is a Duva node", c.replicaOf, c.Join[0])
}

// DoWarning returns a warning if the command of --do contains a word that looks like a setting's flag, and otherwise
// "". The word may be a legitimate argument, so the command is sent anyway.
func (c *Config) DoWarning() string {
	for _, word := range c.Do {
		body, isFlag := strings.CutPrefix(word, "--")
		name, _, _ := strings.Cut(body, "=")
		if isFlag && (lookup(canonical(name)) != nil || name == passwordFile) {
			return fmt.Sprintf("--%s comes after --do, so it is sent as an argument of the command; to use it as a "+
				"flag, put it before --do", name)
		}
	}
	return ""
}

const sentinelAdvice = "Duva does not run as a separate Sentinel; start the nodes with --replicated and " +
	"sentinel-port instead"

// builtInModule matches the file names of the Redis and Valkey modules whose features Duva has built in.
var builtInModule = regexp.MustCompile(`(?i)json|search|bloom|timeseries|vset|vectorset`)

// missingModule describes the features that are lost by ignoring a loadmodule line. It returns "" for any other line,
// and for a module whose features Duva has built in. It omits the module's arguments, which may include a password.
func missingModule(a assignment) string {
	words := strings.Fields(strings.Join(a.words, " "))
	if !isLoadModule(a) || len(words) == 0 {
		return ""
	}
	if file := filepath.Base(words[0]); !builtInModule.MatchString(file) {
		return "the commands and data types of " + file
	}
	return ""
}

package session

import (
	"strings"

	"duva/cache"
	"duva/cluster/session/rename"
)

// Reasons why some Redis and Valkey commands are not supported.
const (
	noMigration  = "no slot ever changes its shard, and the cluster moves the shards itself: see CLUSTER MOVES"
	noLanguage   = "search has no dictionaries, synonyms or suggestions: a query such as pre* finds words by their beginning"
	noRedisLinks = "Duva is no replica of Redis. To copy the keys of a Redis server, send IMPORT FROM host port"
)

// omitted maps each Redis or Valkey command that is deliberately unsupported to the reason. These commands are not in
// the command table, so that libraries which check COMMAND do not rely on them.
var omitted = func() map[string]string {
	reasons := map[string]string{}
	for reason, names := range map[string]string{
		noMigration: "trimslots cluster|migration cluster|syncslots cluster|migrateslots cluster|getslotmigrations " +
			"cluster|cancelslotmigrations",
		noLanguage:   "ft.dictadd ft.dictdel ft.dictdump ft.spellcheck ft.sugadd ft.sugdel ft.sugget ft.suglen ft.syndump ft.synupdate",
		noRedisLinks: "replconf client|import-source",
		"use DUMP and RESTORE, or IMPORT FROM for all keys of a server": "migrate",
		"Duva cannot load modules":                                      "module|load module|loadex module|unload",
		"Duva has no debugger for scripts":                              "script|debug",
	} {
		for name := range strings.FieldsSeq(names) {
			reasons[name] = reason
		}
	}
	return reasons
}()

// maxOmittedWord exceeds the length of every word in omitted, so longer arguments can be truncated before the lookup.
const maxOmittedWord = 32

// omission returns the error for a deliberately unsupported command, or "". The error starts like any unknown-command
// error, because libraries look for that prefix.
func omission(args [][]byte) string {
	word := func(i int) string { return strings.ToLower(string(args[i][:min(len(args[i]), maxOmittedWord)])) }
	if reason := omitted[word(0)]; reason != "" {
		return "ERR unknown command '" + string(args[0]) + "': " + reason
	}
	if len(args) > 1 {
		if reason := omitted[word(0)+"|"+word(1)]; reason != "" {
			return "ERR unknown subcommand '" + string(args[1]) + "': " + reason
		}
	}
	return ""
}

var restoreName = []byte("restore")

// unalias rewrites RESTORE-ASKING, which MIGRATE sends in a Redis Cluster, to RESTORE. The alias is not in the command
// table, so the ACL rules for RESTORE apply to it, and it never reaches the log or a node on an older release.
func (s *Session) unalias(args [][]byte) {
	if cache.Is(args[0], rename.RestoreAlias) && s.shared.Names.AllowsAlias() {
		args[0] = restoreName
	}
}

// rename resolves a name set with rename-command to the name in the command table. If clients may not use the name,
// rename adds an unknown-command error and returns false.
func (s *Session) rename(r *Round, args [][]byte) bool {
	if name := s.shared.Names.Resolve(args[0]); name != nil {
		args[0] = name
		return true
	}
	c := s.addOwn(r)
	cache.AppendUnknownCommand(&r.mine, args)
	c.To, c.refused = r.mine.Mark(), true
	s.last = nil
	if s.multi != nil {
		s.multi.aborted = true
	}
	return false
}

package session

import (
	"strings"

	"duva/cache"
	"duva/cluster/internal/command/rename"
)

// The reasons why commands of Redis and Valkey are left out.
const (
	noArrays     = "Duva has no arrays: use a list or a hash"
	noMigration  = "no slot ever changes its shard, and the cluster moves the shards itself: see CLUSTER MOVES"
	noLanguage   = "search has no dictionaries, synonyms or suggestions: a query such as pre* finds words by their beginning"
	noRedisLinks = "Duva is no replica of Redis. To copy the keys of a Redis server, send IMPORT FROM host port"
)

// omitted has the commands of Redis and Valkey that are left out on purpose. They have no rows, so that libraries which ask COMMAND do
// not count on them.
var omitted = func() map[string]string {
	reasons := map[string]string{}
	for reason, names := range map[string]string{
		noArrays: "arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring arscan arseek arset",
		noMigration: "trimslots cluster|migration cluster|syncslots cluster|migrateslots cluster|getslotmigrations " +
			"cluster|cancelslotmigrations",
		noLanguage: "ft.dictadd ft.dictdel ft.dictdump ft.spellcheck ft.sugadd ft.sugdel ft.sugget ft.suglen ft.syndump ft.synupdate",
		"Duva shows no plans of queries: SLOWLOG shows the searches that take long": "ft.explain ft.explaincli ft.profile",
		"use FT.DROPINDEX, with DD to delete the keys too":                          "ft.drop",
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

// longestOmitted is more than the length of any word in omitted.
const longestOmitted = 32

// omission returns the error for a command that is left out on purpose, or "". It begins like the error for any unknown command, which
// libraries look for.
func omission(args [][]byte) string {
	word := func(i int) string { return strings.ToLower(string(args[i][:min(len(args[i]), longestOmitted)])) }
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

// unalias turns RESTORE-ASKING, which MIGRATE of a Redis Cluster sends, into RESTORE. The alias has no row: so the ACL
// rules for RESTORE cover it, and neither the log nor a node of an older release ever sees it.
func (s *Session) unalias(args [][]byte) {
	if cache.Is(args[0], rename.RestoreAlias) && s.shared.Names.AllowsAlias() {
		args[0] = restoreName
	}
}

// rename gives a command its name in the table. If clients must not use the name, it replies as for any unknown
// command, and returns false.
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

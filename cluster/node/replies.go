package node

import (
	"strings"

	"duva/cache"
	"duva/cluster/session"
	"duva/resp"
)

// appendStrings appends each text as a bulk string.
func appendStrings(r *resp.Reply, texts ...string) {
	for _, text := range texts {
		r.BulkString(text)
	}
}

// appendSubcommandSyntax replies with Redis's error for a wrong number of arguments after a subcommand. Only some
// subcommands use this text.
func appendSubcommandSyntax(call *cache.Call) {
	name := session.Shown(call.Args[1])
	container, _, _ := strings.Cut(call.Cmd.Name, "|")
	call.Reply.Error("ERR unknown subcommand or wrong number of arguments for '" + name[:min(len(name), 128)] + "'. Try " + strings.ToUpper(container) + " HELP.")
}

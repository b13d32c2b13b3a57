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

// appendList appends an array of bulk strings.
func appendList(r *resp.Reply, list []string) {
	r.Array(len(list))
	appendStrings(r, list...)
}

// errorOr returns write if err is nil, or else a function that appends the error behind the prefix.
func errorOr(prefix string, err error, write func(*resp.Reply)) func(*resp.Reply) {
	if err != nil {
		if strings.HasPrefix(err.Error(), "UNKNOWN ") { // clients must see that this is no failure
			prefix = ""
		}
		return func(r *resp.Reply) { r.Error(prefix + err.Error()) }
	}
	return write
}

// appendSubcommandSyntax replies with Redis's error for a wrong number of arguments after a subcommand. Only some
// subcommands use this text.
func appendSubcommandSyntax(call *cache.Call) {
	name := session.Shown(call.Args[1])
	container, _, _ := strings.Cut(call.Cmd.Name, "|")
	call.Reply.Error("ERR unknown subcommand or wrong number of arguments for '" + name[:min(len(name), 128)] + "'. Try " + strings.ToUpper(container) + " HELP.")
}

package entry

import (
	"slices"

	"duva/cache"
	"duva/resp"
)

// Outline summarizes an entry without its keys and values.
type Outline struct {
	Time     cache.Millis
	Commands []string // the distinct names of its write commands
	Flushes  bool     // one of them deletes all keys of a database, shard or slot
	Scripted bool     // one of them runs a script
}

// OutlineOf summarizes as much of an entry as this release can decode.
func OutlineOf(data []byte) (o Outline) {
	if len(data) < PrefixBytes {
		return o
	}
	o.Time = Time(data)
	args, rest, ok := resp.CutCommand(make([][]byte, 0, 8), data[PrefixBytes:])
	for ; ok; args, rest, ok = resp.CutCommand(args[:0], rest) {
		cmd := Commands.Find(args)
		writes := cmd != nil && (cmd.Flags&cache.Write != 0 || cmd.Scope == cache.ScopeScript)
		if writes && !slices.Contains(o.Commands, cmd.Name) {
			o.Commands = append(o.Commands, cmd.Name)
			o.Flushes = o.Flushes || slices.Contains(emptyingRows[:], cmd)
			o.Scripted = o.Scripted || cmd.Scope == cache.ScopeScript
		}
	}
	return o
}

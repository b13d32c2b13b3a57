package entry

import (
	"slices"

	"duva/cache"
	"duva/resp"
)

// Relief classifies a write by whether it can free disk space. A log whose disk is full refuses all NoRelief writes.
type Relief uint8

// The kinds of relief, in increasing order.
const (
	NoRelief Relief = iota // the write may add data
	Deletes                // it needs no memory, so it would also be allowed at maxmemory
	Empties                // it deletes all keys of a database, shard or slot
)

var emptyingRows = [...]*cache.Command{row("flushall"), row("flushdb"), row(cache.ClearShard.Name)}

// ReliefOfWrite classifies one write. It takes the arguments rather than the call's Cmd, so that it agrees with
// ReliefOf: a script call's Cmd differs from the command that its entry names.
func ReliefOfWrite(args [][]byte) Relief {
	cmd := Commands.Find(args)
	if slices.Contains(emptyingRows[:], cmd) {
		return Empties
	}
	if cmd == nil || cmd.Flags&cache.DenyOOM != 0 || cmd.Scope == cache.ScopeScript {
		return NoRelief
	}
	return Deletes
}

// ReliefOf returns the lowest Relief of any write in an entry.
func ReliefOf(data []byte) Relief {
	lowest := Empties
	var args [][]byte
	for rest := data[PrefixBytes:]; len(rest) > 0 && lowest != NoRelief; {
		var ok bool
		if args, rest, ok = resp.CutCommand(args[:0], rest); !ok {
			return NoRelief
		}
		if cmd := Commands.Find(args); cmd == nil || cmd.Flags&cache.Write != 0 || cmd.Scope == cache.ScopeScript {
			lowest = min(lowest, ReliefOfWrite(args))
		}
	}
	return lowest
}

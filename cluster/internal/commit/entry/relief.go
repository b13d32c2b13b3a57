package entry

import (
	"slices"

	"duva/cache"
	"duva/resp"
)

// Relief says how a write can help a log whose disk is full. Such a log refuses all writes that offer none.
type Relief uint8

// The kinds of relief, from the least to the greatest.
const (
	NoRelief Relief = iota // the write may add data
	Deletes                // it needs no memory, so that it would also run at maxmemory
	Empties                // it deletes all keys of a database
)

var emptyingRows = [...]*cache.Command{row("flushall"), row("flushdb"), row(cache.ClearShard.Name)}

// ReliefOfWrite returns the relief of a write. It goes by the arguments, which are the same in a call and in its entry: the call of a script
// has another row.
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

// ReliefOf returns the least relief among the writes of an entry.
func ReliefOf(data []byte) Relief {
	least := Empties
	var args [][]byte
	for rest := data[HeaderBytes:]; len(rest) > 0 && least != NoRelief; {
		var ok bool
		if args, rest, ok = resp.CutCommand(args[:0], rest); !ok {
			return NoRelief
		}
		if cmd := Commands.Find(args); cmd == nil || cmd.Flags&cache.Write != 0 || cmd.Scope == cache.ScopeScript {
			least = min(least, ReliefOfWrite(args))
		}
	}
	return least
}

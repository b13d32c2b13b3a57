package node

import (
	"duva/cache"
	"duva/resp"
)

// Relief says how a write can help a log whose disk is full. Such a log refuses all writes that offer none.
type Relief uint8

const (
	NoRelief Relief = iota // the write may add data
	Deletes                // it needs no memory, so that it would also run at maxmemory
	Empties                // it deletes all keys of a database
)

var emptyingRows = [...]*cache.Command{
	entryCommands.Lookup([]byte("flushall")), entryCommands.Lookup([]byte("flushdb")), entryCommands.Lookup([]byte(cache.ClearShard.Name)),
}

// reliefOf returns the relief of a write. It goes by the arguments, which are the same in a call and in its entry: the call of a script
// has another row.
func reliefOf(args [][]byte) Relief {
	cmd := entryCommands.Find(args)
	for _, row := range emptyingRows {
		if cmd == row {
			return Empties
		}
	}
	if cmd == nil || cmd.Flags&cache.DenyOOM != 0 || cmd.Scope == cache.ScopeScript {
		return NoRelief
	}
	return Deletes
}

// ReliefOf returns the least relief among the writes of an entry that the node has proposed.
func ReliefOf(entry []byte) Relief {
	least := Empties
	var args [][]byte
	for rest := entry[entryHeader:]; len(rest) > 0 && least != NoRelief; {
		var ok bool
		if args, rest, ok = resp.CutCommand(args[:0], rest); !ok {
			return NoRelief
		}
		if cmd := entryCommands.Find(args); cmd == nil || cmd.Flags&cache.Write != 0 || cmd.Scope == cache.ScopeScript {
			least = min(least, reliefOf(args))
		}
	}
	return least
}

// reliefs returns the least and the greatest relief among the writes that a request has in its entry.
func (r *request) reliefs() (least, most Relief) {
	least = Empties
	for c := r.batch.First; ; c = c.Next {
		if proposed(c) {
			least, most = min(least, reliefOf(c.Args)), max(most, reliefOf(c.Args))
		}
		if c == r.last {
			return least, most
		}
	}
}

// diskRefused handles the batches of an entry for which the disk had no room. If some of their writes offer more relief than others,
// they get another entry without those. Otherwise one client's SET would keep the DEL of another one from making room.
func (f *front) diskRefused(parts *queue) {
	least, most := Empties, NoRelief
	for r := parts.first; r != nil; r = r.next {
		l, m := r.reliefs()
		least, most = min(least, l), max(most, m)
	}
	var again queue
	for r := parts.pop(); r != nil; r = parts.pop() {
		if _, m := r.reliefs(); m == most && most > least && r.effects == nil {
			again.push(r)
		} else {
			f.refuse(r, cache.DiskFull)
		}
	}
	if again.first != nil {
		f.relief = most
		f.writes.precede(&again)
	}
}

// relieving returns the judge for the next entry. After diskRefused, it refuses the writes that offer too little relief.
func (f *front) relieving(judge func(*cache.Call) cache.Verdict) func(*cache.Call) cache.Verdict {
	least := f.relief
	f.relief = NoRelief
	return func(c *cache.Call) cache.Verdict {
		if c.Cmd.Flags&cache.Write != 0 && reliefOf(c.Args) < least {
			return cache.DiskFull
		}
		return judge(c)
	}
}

// DataBytes returns the memory of all keys and values. Any goroutine may call it.
func (n *Node) DataBytes() int64 { return n.memory.ofOwners() }

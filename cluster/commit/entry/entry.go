package entry

import (
	"bytes"
	"encoding/binary"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// PrefixBytes is the length of an entry's fixed-size prefix, which holds its time and ID.
const PrefixBytes = 16

// Time returns the time at which the commands of an entry run.
func Time(data []byte) cache.Millis { return cache.Millis(binary.LittleEndian.Uint64(data)) }

// SetTime changes the time of an entry that has not been appended to a log yet.
func SetTime(data []byte, at cache.Millis) { binary.LittleEndian.PutUint64(data, uint64(at)) }

// ID returns the id of an entry.
func ID(data []byte) uint64 { return binary.LittleEndian.Uint64(data[8:]) }

// Commands is the table of all commands that an entry may contain.
var Commands = cache.NewTable(cache.Commands, script.Commands, cache.Messages,
	[]cache.Command{
		cache.ExpireDue, cache.Evict, cache.ClearShard, cache.Load, cache.Unload, cache.Outdate,
		cache.RestoreParts, cache.Spare,
	},
	[]cache.Command{
		{Name: "level", Arity: -2},
		{Name: "timing", Arity: 2},
		{Name: "texts", Arity: -2},
		{Name: "skip", Arity: 2},
		{Name: "rehearsed", Arity: -3},
		{Name: "check", Arity: 1},
		{Name: "bound", Arity: -2},
		{Name: "behind", Arity: -2},
		{Name: "backlog", Arity: -6, Flags: cache.Write, KeyAccess: "RM delete"},
		{Name: "rewind", Arity: 3},
		{Name: "select", Arity: 2},
		{Name: "multi", Arity: -1},
		{Name: "exec", Arity: 1},
		{Name: "past", Arity: 2},
	})

// Command definitions from the Commands table. The arguments of Preamble and Record are opaque to this package.
var (
	Preamble = row("behind")        // precedes an entry's writes, and applies to all of them
	Record   = row("backlog")       // changes replicated state other than keys; ordered like a write
	Rewind   = row("rewind")        // sets the log's clock back from Call.Now to the entry's time
	Load     = row(cache.Load.Name) // stores a value that did not come from a client

	Checkpoint = row("check") // the entry stops here if its scripts have used too much time or memory

	levelRow  = row("level")
	timingRow = row("timing")
	textsRow  = row("texts")
	boundRow  = row("bound")
	pastRow   = row("past")
	skipRow   = row("skip")
	selectRow = row("select")
	multiRow  = row("multi")
	execRow   = row("exec")
)

func row(name string) *cache.Command { return Commands.Lookup([]byte(name)) }

// HasScript reports whether an entry may run a script. *words is a budget, from which HasScript subtracts the number of
// arguments that it reads. If the entry exceeds the budget or is damaged, it conservatively returns true.
func HasScript(data []byte, words *int) bool {
	var buf [128][]byte // only a longer command allocates
	for rest, _ := cutUsualHeader(data); len(rest) > 0; {
		args, after, ok := resp.CutCommand(buf[:0], rest)
		if *words -= len(args); !ok || *words < 0 ||
			bytes.HasPrefix(args[0], []byte("eval")) || bytes.HasPrefix(args[0], []byte("fcall")) {
			return true
		}
		rest = after
	}
	return false
}

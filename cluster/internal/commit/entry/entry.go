package entry

import (
	"bytes"
	"encoding/binary"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// HeaderBytes is the length of the header of an entry.
const HeaderBytes = 16

// Time returns the time at which the commands of an entry run.
func Time(data []byte) cache.Millis { return cache.Millis(binary.LittleEndian.Uint64(data)) }

// SetTime changes the time of an entry that is not in a log yet.
func SetTime(data []byte, at cache.Millis) { binary.LittleEndian.PutUint64(data, uint64(at)) }

// ID returns the id of an entry.
func ID(data []byte) uint64 { return binary.LittleEndian.Uint64(data[8:]) }

// Commands has all commands that an entry may contain.
var Commands = cache.NewTable(cache.Commands, script.Commands, cache.Messages,
	[]cache.Command{cache.ExpireDue, cache.Evict, cache.ClearShard, cache.Load, cache.Unload, cache.Outdate, cache.RestoreParts, cache.Spare},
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

// Rows of Commands. This package does not know the meaning of the arguments of Preamble and Record.
var (
	Preamble = row("behind")        // stands before the writes of an entry, and concerns all of them
	Record   = row("backlog")       // changes replicated state beside the keys; it is ordered like a write
	Rewind   = row("rewind")        // sets the clock of the log back from Call.Now to the time of the entry
	Load     = row(cache.Load.Name) // stores a value that no client has written

	Checkpoint = row("check") // the entry ends here if its scripts have run long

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

// HasScript reports whether an entry may run a script. It reads at most *words arguments and subtracts their number. It reports true for an
// entry that has more, or is damaged.
func HasScript(data []byte, words *int) bool {
	var room [128][]byte // only a longer command allocates
	for rest, _ := cutUsualTerms(data); len(rest) > 0; {
		args, after, ok := resp.CutCommand(room[:0], rest)
		if *words -= len(args); !ok || *words < 0 || bytes.HasPrefix(args[0], []byte("eval")) || bytes.HasPrefix(args[0], []byte("fcall")) {
			return true
		}
		rest = after
	}
	return false
}

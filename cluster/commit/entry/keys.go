package entry

import (
	"duva/cache"
	"duva/cluster/commit/pendingkeys"
	"duva/cluster/level"
	"duva/resp"
)

// maxScannedBytes bounds the time spent in NoteKeys, which delays the reply to the leader. A longer entry is assumed to
// change all keys.
const maxScannedBytes = 2 << 20

// NoteKeys records in the given set which keys an entry may change. If in doubt, it records all keys.
func NoteKeys(data []byte, to *pendingkeys.Keys) {
	if len(data) > maxScannedBytes || HeaderOf(data).Level < level.FollowerLeases || !noteNamedKeys(data, to) {
		to.AddAll()
	}
}

// noteNamedKeys adds the keys in the entry's arguments, and reports whether those are the only keys that it can change,
// apart from keys that are already linked to them: see cache.Space.ReadsLinked.
func noteNamedKeys(data []byte, to *pendingkeys.Keys) (complete bool) {
	args, confined := make([][]byte, 0, 32), false
	types := HeaderOf(data).Types
	createsLinked := types != nil && len(types.Series.Compactions) > 0
	for rest, _ := cutUsualHeader(data); len(rest) > 0; {
		var ok bool
		if args, rest, ok = resp.CutCommand(args[:0], rest); !ok {
			return false
		}
		switch cmd := Commands.Find(args); {
		case cmd == nil || !cmd.AllowsArity(len(args)):
			return false
		case cmd == timingRow:
			confined = len(args[1]) == timingValue && parseTiming(args[1]).Confined
		case changesNoKey(cmd):
		case cmd.Scope == cache.ScopeScript && !confined, cmd.Scope == cache.ScopeAll:
			return false
		case createsLinked && (cmd.Scope == cache.ScopeScript || cmd.Has(cache.CreatesLinked)):
			return false
		default:
			keys, _ := cmd.CountKeys(args)
			if keys == 0 {
				return false
			}
			for i := range keys {
				to.Add(args[cmd.KeyAt(args, i)])
			}
		}
	}
	return true
}

func changesNoKey(cmd *cache.Command) bool {
	switch cmd {
	case levelRow, textsRow, skipRow, rehearsedRow, boundRow, selectRow, multiRow, execRow, pastRow,
		Checkpoint, Preamble:
		return true
	}
	return cmd.Flags&cache.PubSub != 0
}

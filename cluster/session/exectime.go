package session

import (
	"iter"
	"slices"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// The session answers the TIME commands of a transaction after all its scripts have run, each with a time of its own
// and perhaps by the clock of another node. So that time does not fall from reply to reply, TIME shows the last
// cache.Call.Tick before it. If another node runs the scripts, it also gets the TIME commands, and its replies become
// their ticks.

// execCalls returns the calls of the transaction of an Exec round. The last one is EXEC.
func (r *Round) execCalls() []call { return r.calls[r.exec.header+1:] }

// execBegan returns the time before the first tick of a transaction that has run. admitted is the time of its round.
func (r *Round) execBegan(admitted int64) int64 {
	calls := r.execCalls()
	for i := range calls {
		if tick := calls[i].Tick; tick != 0 {
			return min(admitted, tick)
		}
	}
	return admitted
}

// awayCalls returns the calls of a transaction that another node runs: its batch, and TIME if it has a script.
func (r *Round) awayCalls() iter.Seq[*call] {
	return func(yield func(*call) bool) {
		calls := r.execCalls()
		scripts := slices.ContainsFunc(calls, func(c call) bool {
			p, _ := script.Of(c.Cmd)
			return p != nil
		})
		for i := range calls {
			if c := &calls[i]; (c.by != own || scripts && c.Cmd.Name == "time") && !yield(c) {
				return
			}
		}
	}
}

// tickIn returns the microseconds in a reply to TIME, or 0 if it is an error.
func tickIn(reply []byte) int64 {
	var room [2][]byte
	parts, _, ok := resp.CutCommand(room[:0], reply)
	if !ok || len(parts) != len(room) {
		return 0
	}
	seconds, _ := cache.ParseInt(parts[0])
	micros, _ := cache.ParseInt(parts[1])
	return seconds*1e6 + micros
}

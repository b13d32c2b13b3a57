package session

import (
	"duva/cache"
	"duva/cluster/internal/command/splitcheck"
)

// noteHazard reports to the node that the client uses a feature which a split of the shard would break.
func (s *Session) noteHazard(kind splitcheck.Kind, shard int) {
	if s.shared.Hazard != nil {
		s.shared.Hazard(kind, shard)
	}
}

// noteUnsharded notes a command of a replicated cluster that a sharded one would refuse, or run in several steps.
func (s *Session) noteUnsharded(cmd *cache.Command, args [][]byte) {
	switch {
	case cmd == s.shared.swapDB:
		s.noteHazard(splitcheck.SwapDB, 0)
	case cmd.Scope == cache.ScopePatterns && cmd.Patterns(args) != "":
		s.noteHazard(splitcheck.Patterns, 0)
	case cmd.HasOneKey(), cmd.Flags&cache.PubSub != 0, !spansSlots(cmd, args):
	case cmd == s.shared.watch:
		s.noteHazard(splitcheck.Watch, 0)
	case cmd.Scope == cache.ScopeScript:
		s.noteHazard(splitcheck.Script, 0)
	case !cmd.Separable(args):
		s.noteHazard(splitcheck.Command, 0)
	case cmd.Flags&cache.DenyOOM != 0: // it stores values
		s.noteHazard(splitcheck.MultiSet, 0)
	}
}

// noteSlot takes the slot of a WATCH or a transaction that the cluster accepts.
func (s *Session) noteSlot(slot int) {
	switch {
	case slot == manySlots:
		s.noteHazard(splitcheck.Transaction, 0)
	case slot != noSlot && s.watches != nil && s.watches.slot != slot:
		s.noteHazard(splitcheck.Watch, s.watches.shard)
	}
}

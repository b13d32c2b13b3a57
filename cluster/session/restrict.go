package session

import (
	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/session/trait"
)

// restricted reports whether some commands are forbidden now. It is the only check that most sessions need
// for a command.
func (s *Session) restricted() bool {
	return !s.inside || s.bound || s.subscribed || s.monitor || s.pause.mode != NoPause || s.shared.gate.Load() != 0
}

// restriction returns the error for a command that must not run here, or "". waits reports whether it has to
// wait, for the end of a pause or for a leader. The checks are in Redis's order.
func (s *Session) restriction(routes *Routes, cmd *cache.Command, args [][]byte) (text string, waits bool) {
	flags := cmd.Flags
	if s.multi != nil && cmd == s.shared.exec {
		flags = s.multi.allFlags(flags)
	}
	if flags&cache.NoAuth == 0 && s.Locked() {
		return errNoAuth, false
	}
	if s.bound && s.division == nil { // the whole command has been checked
		if refusal := s.user.CheckIn(s.nextDatabase(), cmd, args); refusal.Reason != acl.Allowed {
			s.deny(refusal, cmd, args, s.multi != nil)
			return refusal.Error(cmd), false
		}
	}
	if cmd.Scope == cache.ScopeScript && s.restricted() {
		flags = s.flagsOf(cmd, args)
	}
	if s.shared.Refuses(Restoring) { // before the command is forwarded, because the leader would trust it
		if !s.passesRestore(cmd, flags) {
			return ErrLoading, false
		}
		flags |= cache.Loading
	}
	listens := s.subscribed && s.proto < 3 && !cmd.Has(trait.WhileSubscribed)
	if routes != nil {
		if text, waits = s.redirectInOrder(routes, cmd, args); waits {
			s.pause.met, s.pause.leaderless, s.last = true, true, cmd
		}
		if s.multi != nil && (cmd.Flags&cache.PubSub == 0 || s.shared.Spreads(routes)) && s.forwards(text) {
			text = "" // the leader runs the commands for keys, and this node the others
		}
		if (text != "" || waits) && !(listens && s.forwards(text)) {
			return s.withStreamIDs(text, cmd, args), waits
		}
	}
	if listens {
		return errSubscribed(cmd), false
	}
	if text = s.shared.refusal(cmd, flags); text != "" {
		return text, false
	}
	if s.monitor && flags&(cache.Write|cache.ReadOnly|cache.MayReplicate) != 0 {
		return errMonitor, false
	}
	return "", s.pause.mode != NoPause && s.postpones(cmd, flags)
}

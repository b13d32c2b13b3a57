package session

import (
	"strings"

	"duva/cache"
	"duva/cluster/internal/level"
)

// With reads lease-all, a node answers a read from its own replica instead of forwarding it, as after READONLY.

// ReadReplicas sets whether the node does so. It may be called while sessions run.
func (sh *Shared) ReadReplicas(on bool) { sh.readsReplicas.Store(on) }

// readsReplica reports whether this node's replica answers a command that would be forwarded otherwise.
func (s *Session) readsReplica(to *Routes, cmd *cache.Command, args [][]byte) bool {
	if !s.shared.readsReplicas.Load() || !s.sharded(to) || to.Level < level.FollowerLeases {
		return false
	}
	// Only the leader watches and tracks keys, and gives the stamps of a parallelRead.
	needsLeader := s.multi != nil || s.watches != nil || s.tracking != 0 || s.Glancing()
	restricted := s.monitor || s.pause.mode != NoPause || s.shared.gate.Load() != 0
	reads := cmd.Flags&cache.ReadOnly != 0 && cmd.HasKeys() && !cmd.Blocks(args)
	onKeys := cmd.Scope == cache.ScopeKeys || cmd.Scope == cache.ScopeScript
	// Cursors and the use of keys differ between replicas.
	differs := strings.HasSuffix(cmd.Name, "scan") || strings.HasPrefix(cmd.Name, "object|")
	if needsLeader || restricted || !reads || !onKeys || differs {
		return false
	}
	return to.Shards[ShardOf(to.Layout, cmd, args)].Held
}

// continuesAtReplica is readsReplica for the rest of a batch, which has stopped after long replies, for example.
func (s *Session) continuesAtReplica(to *Routes, b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		if !s.readsReplica(to, c.Cmd, c.Args) {
			return false
		}
	}
	return !s.pause.misses // only the leader can load a key from its origin
}

package node

import (
	"slices"
	"sync/atomic"

	"duva/cluster/crossnode/quota"
	"duva/config"
)

// clusterPolicy restricts a cluster member's evictions to what all members' policies allow. The member's own policy
// still selects the order in which it evicts keys.
type clusterPolicy struct {
	limit atomic.Uint32 // a config.Protection; see Node.LimitEviction

	// The remaining fields are written with the tokens of all shard actors held.
	inForce atomic.Uint32 // the higher of limit and the protection of own
	own     config.Policy
}

// LimitEviction keeps a cluster member from evicting protected keys, whatever its own policy. The last call counts.
func (n *Node) LimitEviction(p config.Protection) {
	n.quotas.policy.limit.Store(uint32(p))
	n.holdAll(0, func() {
		if cfg := n.Config(); n.protectionUnder(cfg) != n.protection() {
			n.setMemory(cfg)
		}
	})
}

// protectionUnder returns the keys that this node must not evict if it has the given configuration.
func (n *Node) protectionUnder(cfg *config.Config) config.Protection {
	if n.quotas == nil {
		return cfg.MaxMemoryPolicy.Protection()
	}
	return max(cfg.MaxMemoryPolicy.Protection(), config.Protection(n.quotas.policy.limit.Load()))
}

// protection returns the keys that this node doesn't evict. It is safe for concurrent use.
func (n *Node) protection() config.Protection {
	if n.quotas == nil {
		return n.Config().MaxMemoryPolicy.Protection()
	}
	return config.Protection(n.quotas.policy.inForce.Load())
}

// setPolicy records the policy of a new configuration, and returns the protection that the caller must put in force.
func (n *Node) setPolicy(cfg *config.Config) config.Protection {
	protection := n.protectionUnder(cfg)
	if n.quotas == nil {
		return protection
	}
	p := &n.quotas.policy
	p.inForce.Store(uint32(protection))
	if p.own != "" && p.own != cfg.MaxMemoryPolicy && n.ports.Settings != nil {
		n.ports.Settings.PolicyChanged()
	}
	p.own = cfg.MaxMemoryPolicy
	return protection
}

// awaitsPolicy reports whether another node's memory report shows a policy that protects more keys than this node does.
// This node evicts nothing until LimitEviction has caught up. Otherwise, if one CONFIG SET lowered maxmemory and
// selected noeviction, the new limit could arrive before the policy, and cause evictions.
func (a *shardActor) awaitsPolicy(s *logState) bool {
	inForce := a.node.protection()
	return slices.ContainsFunc(s.grants, func(g quota.Grant) bool { return g.Report.Protection > inForce })
}

package node

import (
	"duva/cache"
	"duva/cluster/node/ledger"
)

// A short command or script can add far more data than its own length. If a logged one exhausted memory, it would kill
// every replica, and do so again on every restart. Each log entry and each script therefore gets a growth bound, with
// or without maxmemory, and fails if it would exceed it. The ledger derives the bound from the free memory, so there is
// none if the machine's size is unknown.

// budgetAt returns ledger.Sheet.Budget, assuming that the node's keys use the given number of bytes.
func budgetAt(n *Node, keys int64) (bound, spare cache.Mebibytes) {
	sheet := n.memory.sheet()
	sheet.Bytes[ledger.Keys] = keys
	return sheet.Budget()
}

// boundGrowth installs the callbacks from which scripts get their memory budget (see budgetAt).
func (n *Node) boundGrowth() {
	m := &n.memory
	keys := func(s *cache.Space) int64 { return max(m.ofOwners(), int64(s.Used())) }
	n.shared.Scripts.Bound = func(s *cache.Space) cache.Mebibytes {
		bound, _ := budgetAt(n, keys(s))
		return bound
	}
	n.shared.Scripts.Spare = func(s *cache.Space) cache.Mebibytes {
		_, spare := budgetAt(n, keys(s))
		return spare
	}
}

// Bound implements commit.Env. It measures the executor's own keys directly, because their published usage may not
// include the last entry.
func (a *executor) Bound() (bound, spare cache.Mebibytes) {
	m := &a.node.memory
	used := m.ofOwners() + int64(a.space.Used())
	for _, o := range a.owners {
		used -= m.owners[o].bytes.Load()
	}
	return budgetAt(a.node, used)
}

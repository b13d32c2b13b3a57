package session

import (
	"slices"
	"sync"
)

// requiredReplicas holds min-replicas-to-write. Its lock orders the updates of the gate, which depends on both the
// setting and the routes.
type requiredReplicas struct {
	mu    sync.Mutex
	count int
}

// SetMinReplicas makes the node refuse writes while the quorum of any shard includes fewer than count followers.
// That happens if the cluster has fewer nodes than its replication factor.
func (sh *Shared) SetMinReplicas(count int) {
	sh.required.mu.Lock()
	sh.required.count = count
	sh.required.mu.Unlock()
	sh.checkReplicas()
}

// checkReplicas updates the gate after a change of the setting or the routes.
func (sh *Shared) checkReplicas() {
	sh.required.mu.Lock()
	defer sh.required.mu.Unlock()
	tooFew := func(r Route) bool { return r.Voters > 0 && r.Voters/2 < sh.required.count }
	routes := sh.Routes()
	sh.SetGate(fewReplicas, routes != nil && slices.ContainsFunc(routes.Shards, tooFew))
}

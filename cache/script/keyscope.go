package script

import (
	"bytes"
	"slices"

	"duva/cache"
)

// bound decides whether the script that is about to run is restricted to one shard. That is the case in a sharded
// cluster, and in a replicated cluster once its only shard has split. All replicas apply the split at the same log
// position, so they agree.
func (e *Engine) bound(script *Script) {
	layout := e.space.Layout()
	e.bounded = e.sharded || layout.Numbers() > layout.Shards
	e.mayStray = e.store.Strayed != nil && !(e.bounded && (script.Confined || len(e.call.Keys) == 0))
	if e.mayStray && script.flags&noCluster != 0 {
		e.stray()
	}
}

// strays reports whether a call may use a key outside the slot of the script's first key or, if the script has no keys,
// outside the home shard.
func (e *Engine) strays(c *cache.Call) bool {
	var first []byte
	switch scope := c.Cmd.Scope; {
	case scope == cache.ScopeAll, scope == cache.ScopeWalk,
		scope == cache.ScopePatterns && e.deniedPatterns(c.Cmd, c.Args) != "":
		return true
	case e.conditions.anchored:
		first = e.call.Keys[0].Bytes
	case len(e.keyNames) == 0:
		layout := e.space.Layout()
		outsideHome := func(k cache.Key) bool { return !layout.HasHome() || layout.Spreads(k.Bytes) }
		return slices.ContainsFunc(c.Keys, outsideHome)
	default:
		first = e.keyNames[0]
	}
	layout := e.space.Layout()
	for i := range c.Keys {
		key := c.Keys[i].Bytes
		if !bytes.Equal(key, first) && layout.Slot(key) != layout.Slot(first) {
			if e.store.StrayedKeys != nil {
				e.store.StrayedKeys(int(c.Keys[i].Shard), first, key, e.call.Now)
			}
			return true
		}
	}
	return false
}

// stray reports through Store.Strayed that a shard split could break the script. It does so at most once per run.
func (e *Engine) stray() {
	shard := 0
	if len(e.call.Keys) > 0 {
		shard = int(e.call.Keys[0].Shard)
	}
	e.mayStray = false
	e.store.Strayed(shard, e.call.Now)
}

package script

import "duva/cache"

// In a cluster a script is an entry in the log of one shard, and all replicas of this shard run it. The Space of an engine also has
// other shards, which have logs of their own.

const (
	errOtherShards   = "This Redis command is not allowed from script in cluster mode"
	errOtherDatabase = "Scripts cannot use another database in cluster mode"
	errDiffers       = "The reply of this command differs between replicas, so only read-only scripts can use it in cluster mode"
)

// checkBounds returns the error for a command that a script in a cluster must not run, or "".
func (e *Engine) checkBounds(c *cache.Call) string {
	switch {
	case !e.missesKeys(c), e.mayScanShard(c):
	case e.anchoredBy(slotAnchor):
		return errUnlisted
	case e.conditions.ExpectsAll || e.conditions.anchored:
		return errSomeKeys
	case len(e.call.Keys) > 0 && c.Cmd.Group != "cluster":
		e.noteMissedKeys(false)
	}
	if c.Cmd.Has(cache.AllKeys) && c.Cmd.Flags&cache.Write != 0 {
		return errOtherShards
	}
	if c.Cmd.Has(cache.TwoDatabases) && e.oneDatabase() && c.Target() != 0 {
		return errOtherDatabase
	}
	switch c.Cmd.Name { // the levels below 4 know no further commands whose replies differ
	case "randomkey", "scan", "object|encoding", "object|freq", "object|idletime", "object|refcount", "memory|usage", "memory|survey",
		"cluster|getkeysinslot":
		if e.legacy && !e.reads && len(e.call.Keys) > 0 { // a script without keys cannot write
			return errDiffers
		}
	}
	return ""
}

// oneDatabase reports whether the script runs in a cluster that has only database 0.
func (e *Engine) oneDatabase() bool { return e.bounded && (e.legacy || e.conditions.OneDatabase) }

// inShard reports whether a key is in the shard of the script's first key.
func (e *Engine) inShard(k *cache.Key) bool {
	return len(e.call.Keys) > 0 && k.Shard == e.call.Keys[0].Shard
}

// runLegacy runs a call of a script below level 4. Only KEYS and ZSCAN have steady replies there, and only in a cluster.
func (e *Engine) runLegacy(c *cache.Call) {
	switch {
	case e.bounded && listsAllKeys(c.Cmd) && len(e.call.Keys) > 0:
		sortedKeys(e, c)
	case e.bounded && c.Cmd.Name == "zscan" && !e.reads:
		e.scanAll(c)
	default:
		e.runOnKeys(c)
	}
}

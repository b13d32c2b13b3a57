package script

import "duva/cache"

// In a cluster a script is an entry in the log of one shard, and all replicas of this shard run it. The Space of an engine also has
// other shards, which have logs of their own.

const (
	errOtherShards   = "This Redis command is not allowed from script in cluster mode"
	errOtherDatabase = "Scripts cannot use another database in cluster mode"
)

// checkBounds returns the error for a command that a script in a cluster must not run, or "".
func (e *Engine) checkBounds(c *cache.Call) string {
	switch c.Cmd.Name {
	case "flushall", "flushdb", "swapdb":
		return errOtherShards
	case "move", "copy":
		if c.Target() != 0 {
			return errOtherDatabase
		}
	}
	return ""
}

package commit

import (
	"duva/cache"
	"duva/cluster/internal/level"
)

// outgrows gives a write for the next entry its cache.Call.Bound, and reports whether it is known to exceed that.
func (p *Pipeline) outgrows(c *cache.Call) bool {
	c.Bound = 0
	if !c.Amplifies() || p.Terms.Level < level.Bounds {
		return false
	}
	if p.filling.bound == 0 {
		p.filling.bound = p.Env.Bound()
	}
	c.Bound = p.filling.bound
	return p.executor.space.Outgrows(c)
}

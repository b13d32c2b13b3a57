package script

import "duva/cache/lua"

// limits of each script. All nodes have the same, so a script that is too long ends at the same place everywhere.
var limits = lua.Limits{Steps: 50_000_000, Bytes: 512 << 20}

// liveLevel is the first level on which scripts have lua.Limits.Live.
const liveLevel = 5

// portableLevel is the first level on which scripts have lua.Limits.Portable.
const portableLevel = 7

// budget returns the limits of the script that runs.
func (e *Engine) budget() lua.Limits {
	budget := limits
	budget.Live = !e.call.Below(liveLevel)
	budget.Portable = !e.call.Below(portableLevel)
	budget.Room = e.growth.Room()
	if e.scout != nil {
		budget.Steps = min(budget.Steps, e.scout.steps)
	}
	return budget
}

package script

import (
	"duva/cache"
	"duva/cache/lua"
)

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

// stepWork is the work of commands that counts as one step of Lua before the discount.
const stepWork cache.Work = 32

// discountLevel is the first level on which the budget pays for only a third of the work of most commands. A loop of
// dear commands then ends about as late as one of cheap commands, whose time is mostly that of the calls themselves.
//
// No price may ever rise, because a script that has finished so far would be ended.
const discountLevel = 12

// usualDiscount is the number by which the work of most commands is divided.
const usualDiscount = 3

// discountOf returns the number by which the work of a command is divided. It is lower if the estimate of that work has
// less margin, or also limits the memory of messages.
func discountOf(cmd *cache.Command) int {
	switch cmd.Name {
	case "sunion", "sunionstore", "keys", "scan":
		return 2
	case "copy", "dump", "rename", "renamenx", "bitpos", "linsert", "lpos", "lrem", "hscan", "sscan", "zincrby",
		"xadd", "xautoclaim", "xclaim", "publish", "spublish",
		"geosearch", "geosearchstore", "georadius", "georadius_ro", "georadiusbymember", "georadiusbymember_ro":
		return 1
	}
	return usualDiscount
}

// spend counts the work of a command. If the script must end, spend panics: see lua.State.Spend.
func (e *Engine) spend(work cache.Work) {
	if !e.legacy {
		e.spendDiscounted(work*(lua.Step/stepWork), e.discount)
	}
}

// spendDiscounted is lua.State.Spend with a discount, if the level of the script has discounts.
func (e *Engine) spendDiscounted(units, discount int) {
	if discount > 1 && !e.call.Below(discountLevel) {
		paid := (units + discount - 1) / discount
		e.waived += int64(units - paid)
		units = paid
	}
	e.state.Spend(units)
}

// spent returns the work of the script so far in the unit of lua.Step, before the discount. Estimates of its time and
// of the data that it may have added follow from this.
func (e *Engine) spent() int64 { return limits.Steps*lua.Step - e.state.Left() + e.waived }

// steps is spent in whole steps.
func (e *Engine) steps() int64 { return limits.Steps - e.state.StepsLeft() + e.waived/lua.Step }

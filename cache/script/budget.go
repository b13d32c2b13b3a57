package script

import (
	"duva/cache"
	"duva/cache/script/lua"
)

// limits is the largest budget that a script can have. It is the same on all nodes, so a runaway script stops at the
// same point everywhere.
var limits = lua.Limits{Steps: 50_000_000, Bytes: 512 << 20}

// liveLevel is the first feature level at which scripts run with lua.Limits.Live.
const liveLevel = 5

// portableLevel is the first feature level at which scripts run with lua.Limits.Portable.
const portableLevel = 7

// budget returns the limits for the running script.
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

// stepWork is how much command work counts as one Lua step, before the discount.
const stepWork cache.Work = 32

// discountLevel is the first feature level at which most commands are charged for only a third of their work. A loop of
// expensive commands then runs about as long as a loop of cheap ones, whose time is mostly call overhead.
//
// Prices must never rise, because that would abort scripts that currently finish.
const discountLevel = 12

// usualDiscount is the divisor applied to the work of most commands.
const usualDiscount = 3

// discountOf returns the divisor applied to a command's work. It is below usualDiscount for commands whose work
// estimate has little safety margin, and for PUBLISH and SPUBLISH, whose price also limits the memory of queued
// messages.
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

// spend charges command work to the script's budget, except below level 4. It panics if the script must stop; see
// lua.State.Spend.
func (e *Engine) spend(work cache.Work) {
	if !e.legacy {
		e.spendDiscounted(work*(lua.Step/stepWork), e.discount)
	}
}

// spendDiscounted is like lua.State.Spend, but divides units by discount from discountLevel on.
func (e *Engine) spendDiscounted(units, discount int) {
	if discount > 1 && !e.call.Below(discountLevel) {
		paid := (units + discount - 1) / discount
		e.waived += int64(units - paid)
		units = paid
	}
	e.state.Spend(units)
}

// spent returns the script's undiscounted work so far, in units where one step is lua.Step. It is used to estimate how
// long the script has run and how much data it may have added.
func (e *Engine) spent() int64 { return limits.Steps*lua.Step - e.state.Left() + e.waived }

// steps is like spent, but in whole steps.
func (e *Engine) steps() int64 { return limits.Steps - e.state.StepsLeft() + e.waived/lua.Step }

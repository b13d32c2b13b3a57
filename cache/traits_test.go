package cache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBareRowsHaveTheFactsOfTheirNames(t *testing.T) {
	args := bytes.Fields([]byte("name key by row:*"))
	assert.True(t, (&Command{Name: "mget", KeyStep: 1}).Separable(args))
	assert.False(t, (&Command{Name: "mine", KeyStep: 1}).Separable(args))
	assert.True(t, (&Command{Name: "set"}).Borrows(make([]byte, 100_000)))
	assert.True(t, (&Command{Name: "restore", Flags: Write}).GrowthUnknown())
	assert.True(t, (&Call{Cmd: &Command{Name: "persist"}}).Retimes())
	assert.True(t, (&Call{Cmd: &Command{Name: "sort"}, Args: args}).PatternsOverlap("row:*"))
	assert.NotZero(t, CostOf(&Command{Name: "xinfo|stream"}))
}

func TestATableGivesRowsTheFactsOfTheirNames(t *testing.T) {
	table := NewTable([]Command{
		{Name: "move", Syntax: "key db", Flags: Write, KeyAccess: "RW access update"},
		{Name: "incr", Syntax: "key", Flags: Write, KeyAccess: "RW access update"},
	})
	call := func(command string) *Call {
		args := bytes.Fields([]byte(command))
		return &Call{Cmd: table.Find(args), Args: args}
	}
	assert.Equal(t, 3, call("move k 3").Target())
	assert.Equal(t, Created, call("incr k").Fate(0))
}

func TestTraitsLeaveTheUpperBitsToOtherPackages(t *testing.T) {
	assert.Less(t, inTable, Traits(1)<<40, "move the first trait of package trait up before you add one here")
}

package origincache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/origin"
)

func TestATransactionExpectsTheOldValuesThatAnyOfItsCommandsUses(t *testing.T) { // origin:O5
	a, b := []byte("a"), []byte("b")
	for commands, want := range map[string]*origin.Expected{
		"HSET k a 1":                   nil,
		"SET k 1; INCR k":              nil,
		"INCR k; SET k 1":              {Whole: true},
		"HINCRBY k a 1; HSET k b 1":    {Used: [][]byte{a}},
		"HINCRBY k a 1; HINCRBY k b 1": {Used: [][]byte{a, b}},
		"GETDEL k; HINCRBY k a 1":      {Whole: true, Used: [][]byte{a}},
	} {
		var k txnKey
		for command := range bytes.SplitSeq([]byte(commands), []byte(";")) {
			args := bytes.Fields(command)
			k.depend(&cache.Call{Cmd: entry.Commands.Find(args), Args: args}, 0)
		}
		assert.Equal(t, want, k.expects, commands)
	}
}

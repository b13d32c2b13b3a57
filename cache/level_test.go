package cache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

var levelTable = NewTable([]Command{
	{Name: "fresh", Syntax: "key", Level: 4},
	{Name: "grown", Syntax: "key [NEW]", Level: 3, LegacyArity: 2, OptionLevel: wordsOfLevel4(2, "new")},
}, streamCommands)

func TestAClusterRefusesCommandsAndOptionsAboveItsLevel(t *testing.T) {
	for _, tt := range []struct {
		call  string
		level int
		want  string
	}{
		{"fresh k", 3, "ERR FRESH needs level 4, the cluster has 3"},
		{"fresh k", 4, ""},
		{"grown new", 3, ""},
		{"grown k New", 2, "ERR GROWN needs level 3, the cluster has 2"},
		{"grown k New", 3, "ERR GROWN with NEW needs level 4, the cluster has 3"},
		{"grown k New", 4, ""},
	} {
		args := bytes.Fields([]byte(tt.call))
		assert.Equal(t, tt.want, levelTable.Find(args).Refusal(args, tt.level), "%s on level %d", tt.call, tt.level)
	}
}

func TestLegacyCallsHaveTheRowsOfLevel3(t *testing.T) {
	assert.Nil(t, levelTable.Lookup([]byte("fresh")).ForLegacy())

	grown := levelTable.Lookup([]byte("grown"))
	assert.True(t, grown.AllowsArity(3))
	assert.False(t, grown.ForLegacy().AllowsArity(3))
	assert.Equal(t, grown.ID, grown.ForLegacy().ID)

	args := bytes.Fields([]byte("xreadgroup group g c claim 10 streams k >"))
	row := levelTable.Find(args)
	assert.Equal(t, 7, row.KeyAt(args, 0))
	assert.Equal(t, 1, row.ForLegacy().KeyAt(args, 0), "the shard whose log has the call")
}

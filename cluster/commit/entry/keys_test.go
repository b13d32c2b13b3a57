package entry

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/commit/pendingkeys"
	"duva/resp"
)

func withCommands(commands string) []byte {
	data := make([]byte, PrefixBytes)
	for command := range strings.SplitSeq(commands, ";") {
		data = resp.AppendCommandString(data, strings.Fields(command)...)
	}
	return data
}

func notedKeys(data []byte) *pendingkeys.Keys {
	keys := new(pendingkeys.Keys)
	keys.Begin(1)
	NoteKeys(data, keys)
	return keys
}

func TestAnEntryIsPendingForItsKeysOrElseForAll(t *testing.T) {
	for commands, want := range map[string]string{
		"level 9; set a b":                            "a",
		"level 9 full; evict a 0; expiredue b":        "a b",
		"level 9; multi; move a 1; publish b c; exec": "a",
		"level 9; sort a store b":                     "a b",
		"level 9; xreadgroup group g c streams b >":   "b",
		"level 9; eval text 1 a":                      "a b c",
		"level 9; clearshard 0":                       "a b c",
		"level 9; rewind 5 1":                         "a b c",
		"level 9; unknown a":                          "a b c",
		"level 8; set a b":                            "a b c",
	} {
		keys := notedKeys(withCommands(commands))
		free := func(key string) bool { return !keys.Has([]byte(key)) }
		assert.Equal(t, strings.Fields(want), slices.DeleteFunc([]string{"a", "b", "c"}, free), commands)
		keys.Applied(1)
		assert.True(t, free("a") && free("b") && keys.Empty(), commands)
	}
}

func TestNotingKeysAllocatesNothing(t *testing.T) {
	data, keys := withCommands("level 9; set a b; del c d"), new(pendingkeys.Keys)
	assert.Zero(t, testing.AllocsPerRun(5, func() { NoteKeys(data, keys) }))
}

func FuzzNoteKeys(f *testing.F) {
	f.Add(withCommands("zunionstore a 2 b c; xread streams a 0; timing x; sort a store")[PrefixBytes:])
	f.Fuzz(func(t *testing.T, rest []byte) {
		assert.True(t, notedKeys(append(withCommands("level 9; del k"), rest...)).Has([]byte("k")))
	})
}

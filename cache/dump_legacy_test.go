package cache

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// Entries of earlier levels have refused these payloads of Redis 8.8, so a replica or a restart must refuse them again.
func TestRecentPayloadsAreRestoredFromLevel4On(t *testing.T) {
	const text, stream = "000568656c6c6f0e00112907093607347b", "1b011000000000000000010000000000000001c3333a073a00000018000201400007816102000102010020010201010460054009058162020201062012401a200e02630203200e00ff020301010103010301016702010202000000000000000100000000000000014b73c0b0a201000001000000000000000200000000000000014b73c0b0a201000001010263314b73c0b0a20100004b73c0b0a201000002000000000000000100000000000000010000000000000002000000000000000100406440640000000e00fae6e1e78e07330a"
	for _, tt := range []struct {
		payload  string
		level    uint8
		marks    Marks
		restored bool
	}{
		{text, 0, 0, true}, {text, legacyLevel, 0, false}, {text, legacyLevel, Loaded, true},
		{stream, 0, 0, true}, {stream, legacyLevel, Loaded, false},
	} {
		payload, err := hex.DecodeString(tt.payload)
		require.NoError(t, err)
		space := NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 1}).All()
		args := [][]byte{[]byte("restore"), []byte("k"), []byte("0"), payload}
		c := Call{Cmd: NewTable(Commands).Find(args), Args: args, Keys: []Key{space.Layout().Key(args[1])}, Level: tt.level, Marks: tt.marks, Reply: new(resp.Reply)}
		space.Do(&c)
		assert.Equal(t, tt.restored, space.count(0) == 1, "%+v", tt)
	}
}

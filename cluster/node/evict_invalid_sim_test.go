package node_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestAnInvalidCommandGetsItsOwnErrorInsteadOfOOM(t *testing.T) {
	options := nodetest.Options{Seeds: 2, Settings: words("--maxmemory 32mb --maxmemory-policy allkeys-lru")}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		for _, tt := range []struct {
			command []string
			want    string
		}{
			{words("SETBIT k 1234567890123456789 1"), "-ERR bit offset"},
			{words("SETBIT k 4294967296 1"), "-ERR bit offset"},
			{words("SETBIT k 4000000000 2"), "-ERR bit is not"},
			{words("SETRANGE k 536870911 xx"), "-ERR string exceeds"},
			{[]string{"SETRANGE", "k", "500000000", ""}, ":0"},
			{words("BITFIELD k SET u8 #999999999999 1"), "-ERR bit offset"},
			{words("BITFIELD k SET u64 4000000000 1"), "-ERR Invalid bitfield type"},
			{words("BITFIELD k SET u8 4000000000 1 GET"), "-ERR syntax"},
			{words("BF.RESERVE k 2 100000000"), "-ERR error rate"},
			{words("BF.RESERVE list 0.01 100000000"), "-WRONGTYPE"},
			{words("SETBIT list 4000000000 1"), "-WRONGTYPE"},
			{words("SETBIT k 4000000000 1"), "-OOM"},
		} {
			assert.Contains(t, w.Pipeline(words("RPUSH list x"), tt.command).Wait()[1], tt.want, tt.command)
		}
		assert.Contains(t, w.Pipeline(words("DEL list"), words("SETBIT list 4000000000 1")).Wait()[1], "-OOM")
	})
}

package cache

import (
	"math/bits"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestStoredTypeNumbersNeverChange(t *testing.T) {
	for number, name := range []string{"ReJSON-RL", "MBbloom--", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE"} {
		assert.Equal(t, number, moduleNumber(name), name)
	}
	assert.LessOrEqual(t, len(categoryNames), bits.OnesCount(uint(^Categories(0))), "each category needs a bit")
}

func TestCommandsFollowFromTheirType(t *testing.T) {
	for _, cmd := range NewTable(Commands).All() {
		if d := cmd.dataType; d != nil && cmd.Sub == nil {
			assert.Equal(t, CategoryNamed([]byte(d.category)), cmd.Categories, cmd.Name)
			assert.GreaterOrEqual(t, cmd.Level, d.level, cmd.Name)
			assert.Equal(t, d.module != "", cmd.Flags&Module != 0, cmd.Name)
		}
	}
	assert.Equal(t, []RedisModule{{Name: "ReJSON"}, {Name: "search"}, {Name: "bf"}}, RedisModules(12))
}

// The expected errors are those of release 1.1.0.
func TestRestoreOfANewTypeStillFailsAtLevel12(t *testing.T) {
	const module = "-ERR Bad data format: a module value: not supported\r\n"
	for create, want := range map[string]string{
		"CF.ADD k x": module, "TDIGEST.CREATE k": module, "TS.ADD k 1 1": module, "VADD k VALUES 1 1 x": module,
		"ARSET k 0 x": "-ERR Bad data format: an array: not supported\r\n",
	} {
		tc := newTestClient(t)
		tc.line(create)
		args := [][]byte{[]byte("RESTORE"), []byte("copy"), []byte("0"), []byte(tc.dumpOf("k"))}
		restore := tc.table.Find(args)
		assert.Contains(t, restore.Refusal(args, 12), "needs level 13", create)
		for _, level := range []uint8{12, 13} {
			c := tc.call(restore, args, new(resp.Reply))
			c.Level = level
			tc.all.Do(c)
			assert.Equal(t, map[uint8]string{12: want, 13: "+OK\r\n"}[level], string(c.Reply.AppendTo(nil)), create)
		}
	}
}

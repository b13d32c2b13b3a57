package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyOldEntriesChargeAScriptForPaddingThatNeverHappens(t *testing.T) {
	tc := newTestClient(t)
	tc.do("RPUSH", "list", "x")
	for _, line := range []string{"SETBIT k 800000000 2", "BITFIELD k SET u8 800000000 x", "SETRANGE list 100000000 x"} {
		c := tc.prepared(line)
		c.Level = 12
		assert.EqualValues(t, 100_000_000, tc.all.padding(c), line)
		c.Level = 13
		assert.Zero(t, tc.all.padding(c), line)
	}
}

func TestAnInvalidJSONCommandIsNotExpectedToGrow(t *testing.T) {
	tc := newTestClient(t)
	tc.do("JSON.SET", "j", "$", "["+strings.Repeat("[],", 1000)+"[]]")
	text := `"` + strings.Repeat("x", 100) + `"`
	for line, valid := range map[string]bool{
		"JSON.SET j $[*] TEXT XX": true, "JSON.SET j $[*] TEXT YY": false, "JSON.SET j $[*] {TEXT": false,
		"JSON.ARRINSERT j $[*] 0 TEXT": true, "JSON.ARRINSERT j $[*] x TEXT": false,
		"JSON.ARRAPPEND j $[*] TEXT 1": true, "JSON.ARRAPPEND j $[*] TEXT x": false,
		"JSON.STRAPPEND j $[*] TEXT": true, "JSON.STRAPPEND j $[*] [TEXT]": false,
		"JSON.MSET j $[*] TEXT": true, "JSON.MSET j $[*] TEXT j": false,
		"JSON.MERGE j $[*] TEXT": true, "JSON.MERGE j $[*] TEXT]": false,
	} {
		g := tc.all.Growth(tc.prepared(strings.Replace(line, "TEXT", text, 1)))
		assert.Equal(t, valid, g.Value > 0, line)
	}
}

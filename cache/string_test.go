package cache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSeparableCallsDivideByKeys(t *testing.T) {
	tc := newTestClient(t)
	for line, want := range map[string]string{
		"MGET a b c":                 "MGET a c",
		"MSET a 1 b 2 c 3":           "MSET a 1 c 3",
		"MSETEX 3 a 1 b nx c 3 EX 9": "MSETEX 2 a 1 c 3 EX 9",
		"MSETEX 3 a 1 b 2 c 3 XX":    "",
		"MSETEX 4 a 1 b 2 c 3":       "",
		"MSET a 1 b 2 c":             "",
		"MSETNX a 1 b 2 c 3":         "",
	} {
		c, got := tc.prepared(line), ""
		if c.Cmd.Separable(c.Args) {
			got = string(bytes.Join(c.Cmd.Part(c.Args, []int{0, 2}), []byte(" ")))
		}
		assert.Equal(t, want, got, line)
	}
}

func TestConditionsNeedTheValueOfAnOrigin(t *testing.T) {
	tc := newTestClient(t)
	for line, needs := range map[string]bool{
		"SET k v IFEQ w": true, "SET k v IFDNE w": true, "DELEX k IFEQ w": true, "DELIFEQ k w": true, "DIGEST k": true, "INCREX k": true,
		"MSETEX 1 k v NX": true, "MSETEX 1 k nx EX 5": false, "SET k ifeq": false,
	} {
		assert.Equal(t, needs, tc.prepared(line).Needs(0), line)
	}
}

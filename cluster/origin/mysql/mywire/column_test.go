package mywire

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist/binreader"
)

func TestIntegersKeepTheirSign(t *testing.T) {
	for want, c := range map[string]Column{"-2": {code: typeLong}, "4294967294": {code: typeLong, unsigned: true}} {
		assert.Equal(t, want, string(c.value(&fields{binreader.At([]byte{0xfe, 0xff, 0xff, 0xff})})))
	}
}

func TestAnIntegerHasOneSpelling(t *testing.T) {
	c := Column{Kind: Number, code: typeLong}
	for _, text := range []string{"42", "042", "+42", "42.0", "42x", "42 ", "-0", ""} {
		assert.Equal(t, text == "42", c.Spells([]byte(text)), text)
	}
}

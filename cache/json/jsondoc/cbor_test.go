package jsondoc

import (
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var cborDocuments = map[string]string{
	"a2616183f4f5f6600a":                         `{"a":[false,true,null],"":10}`,
	"821bffffffffffffffff3b7fffffffffffffff":     "[18446744073709551615,-9223372036854775808]",
	"83f90001fa47c35000fb3ff199999999999a":       "[5.960464477539063e-8,100000.0,1.1]",
	"64220ac3bc":                                 `"\"\nü"`,
	"83d84041ffd84d42feffd84f40":                 "[[255],[-2],[]]",
	"83d8544200c4da0001000042c03fd855440000003f": "[[-4.0],[1.5],[0.5]]",
}

func fromCBOR(t testing.TB, digits string) (Value, error) {
	item, err := hex.DecodeString(digits)
	require.NoError(t, err)
	return new(Workspace).FromCBOR(nil, item)
}

func TestCBORBecomesTextUnlessItIsCutShort(t *testing.T) {
	for digits, want := range cborDocuments {
		got, err := fromCBOR(t, digits)
		require.NoError(t, err, want)
		assert.Equal(t, want, string(got))
		for n := 0; n < len(digits); n += 2 {
			_, err := fromCBOR(t, digits[:n])
			assert.ErrorContains(t, err, "ends too early", digits[:n])
		}
	}
}

func TestCBORThatIsNoDocumentIsRefused(t *testing.T) {
	for digits, want := range map[string]string{
		"0000": "bytes follow", "9f": "not definite", "a10000": "name of a member", "40": "major type 2",
		"c100": "major type 6", "f97e00": "not finite", "d84d4100": "within an element", "61ff": "UTF-8",
		"9bffffffffffffffff": "ends too early", strings.Repeat("81", 10_000): "128 levels",
	} {
		_, err := fromCBOR(t, digits)
		assert.ErrorContains(t, err, want)
	}
	d := cborDecoder{rest: []byte("\x82\x00\x00"), text: make([]byte, MaxBytes, MaxBytes+8)}
	d.item(0)
	assert.Equal(t, ErrTooLarge, d.err)
}

func FuzzCBOR(f *testing.F) {
	for digits := range cborDocuments {
		item, _ := hex.DecodeString(digits)
		f.Add(item)
	}
	f.Fuzz(func(t *testing.T, item []byte) {
		text, err := new(Workspace).FromCBOR(nil, item)
		require.True(t, err != nil || json.Valid(text) && len(text) <= 16*len(item), "%s", text)
	})
}

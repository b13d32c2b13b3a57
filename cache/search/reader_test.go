package search

import (
	"math"
	"math/big"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzFormatWhole(f *testing.F) {
	for _, text := range []string{
		"1999.0", "+007", "-0.0", ".0", "5.", "1.5", "1e3", "1200E-2", "1200e-3", "0e9999", "1e-400", "-inf", "1e19",
		"9007199254740993.00", "1.700000000000000001e9", "-1.234567890123456789e+18", "0.000000000000000000000001e25",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		number, ok := parseNumber([]byte(text))
		if !ok {
			return
		}
		got := string(new(Reader).formatWhole([]byte(text), number))
		if math.Abs(number) >= 1<<63 {
			require.Equal(t, text, got)
			return
		}
		exact, ok := new(big.Rat).SetString(text)
		switch {
		case !ok: // the exponent is too large for big.Rat, so the number is zero or has underflowed
			require.Contains(t, []string{"0", text}, got)
		case exact.IsInt():
			require.Equal(t, exact.Num().String(), got)
		default:
			require.Equal(t, text, got)
		}
	})
}

package module

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShortDecimalsAreParsedAsByStrconv(t *testing.T) {
	const symbols = "0000123456789..-"
	random := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		text := make([]byte, random.IntN(18))
		for i := range text {
			text[i] = symbols[random.IntN(len(symbols))]
		}
		want, err := strconv.ParseFloat(string(text), 64)
		got, ok := ParseFloat(text)
		if ok != (err == nil) || math.Float64bits(want) != math.Float64bits(got) {
			require.Failf(t, "wrong result", "%s: got %v, %v", text, got, ok)
		}
	}
}

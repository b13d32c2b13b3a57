package longdouble

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNumbersAgreeWithBigFloats(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	random := func() string {
		digits := fmt.Sprintf("%019d", r.Uint64N(1e19)>>r.IntN(64))
		point := r.IntN(len(digits))
		return []string{"", "-"}[r.IntN(2)] + digits[:point] + "." + digits[point:]
	}
	for range 20_000 {
		a, b := random(), random()
		bigA, _ := Parse([]byte(a))
		bigB, _ := Parse([]byte(b))
		d, ok := ParseDecimal([]byte(a))
		require.True(t, ok, a)
		x := d.Number()
		require.True(t, x == FromBig(bigA), a)
		switch r.IntN(3) {
		case 0: // around the distance at which the smaller operand stops counting
			bigB.SetMantExp(bigB, bigA.MantExp(nil)-bigB.MantExp(nil)-62-r.IntN(6))
		case 1:
			bigA.SetMantExp(New().SetInt64(1), bigB.MantExp(nil)+r.IntN(68))
			x = FromBig(bigA)
		}
		y := FromBig(bigB)
		require.True(t, x.Add(y) == FromBig(Add(bigA, bigB)), "%v + %v", x, y)
		require.True(t, x.Less(y) == (bigA.Cmp(bigB) < 0), "%v < %v", x, y)
	}
}

package portablemath

import (
	"math"
	"math/big"
)

// hugeAngle is the magnitude at which the three-part value of π/2 is no longer precise enough for argument reduction.
const hugeAngle = 1 << 42

// fractionBits is the number of fractional bits in this file's fixed-point numbers. About 250 of them remain correct
// after reducing the largest possible angle.
const fractionBits = 1280

// fixedHalfPi is π/2, computed with Machin's formula. It must not be modified.
var fixedHalfPi = new(big.Int).Sub(fixedArctan(8, 5), fixedArctan(2, 239))

// fixedArctan returns factor * arctan(1/n).
func fixedArctan(factor, n int64) *big.Int {
	total, power := new(big.Int), new(big.Int).Lsh(big.NewInt(factor), fractionBits)
	power.Quo(power, big.NewInt(n))
	for i := int64(1); power.Sign() != 0; i += 2 {
		total.Add(total, new(big.Int).Quo(power, big.NewInt(i)))
		power.Quo(power, big.NewInt(-n*n))
	}
	return total
}

// reduceHuge implements reduceAngle for a finite x whose magnitude is at least hugeAngle.
func reduceHuge(x float64) (r, low float64, quarter int) {
	fraction, exponent := math.Frexp(x)
	fixed := new(big.Int).Lsh(big.NewInt(int64(math.Ldexp(fraction, 53))), uint(fractionBits+exponent-53))
	half := new(big.Int).Rsh(fixedHalfPi, 1) // added first, so that the division rounds to the nearest multiple
	multiple, rest := new(big.Int).DivMod(fixed.Add(fixed, half), fixedHalfPi, new(big.Int))
	exact := new(big.Float).SetInt(rest.Sub(rest, half))
	exact.SetMantExp(exact, -fractionBits)
	r, _ = exact.Float64()
	low, _ = exact.Sub(exact, big.NewFloat(r)).Float64()
	return r, low, int(2*multiple.Bit(1) + multiple.Bit(0))
}

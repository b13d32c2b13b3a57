package longdouble

import (
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestParseFloatAgreesWithStrtold(t *testing.T) {
	for _, tt := range []struct{ text, want string }{
		{"10", "10"}, {"+10", "10"}, {"-0", "0"}, {".5", "0.5"}, {"5.", "5"}, {"1e3", "1000"}, {"1E+3", "1000"}, {"12e-1", "1.2"},
		{"0x10", "16"}, {"0X.8p1", "1"}, {"0xAp-1", "5"}, {"0e999999999999", "0"}, {"1e-4000", "0"}, {"inf", "+Inf"}, {"-Infinity", "-Inf"},
		{"0.1", "0.1"}, {"3.14159265358979323846", "3.14159265358979324"}, {"18446744073709551615", "18446744073709551615"},
		{"18446744073709551617", "18446744073709551616"}, // 65 bits: rounded to the even neighbour
		{"1.5e-17", "0.00000000000000002"}, {"1.4999e-17", "0.00000000000000001"}, {"0.5e-17", "0"},
	} {
		f, ok := Parse([]byte(tt.text))
		if !assert.True(t, ok, tt.text) {
			continue
		}
		if f.IsInf() {
			assert.Equal(t, tt.want, f.String())
			continue
		}
		assert.Equal(t, tt.want, string(Append(nil, f)), tt.text)
	}
	for _, text := range []string{"", " 1", "1 ", "1x", "e1", ".", "+", "--1", "1e", "1e+", "1.2.3", "0x", "0x.", "0xg", "nan", "-nan", "infi", "1_000",
		"1e4933", "-1.2e4932", "1e-5000", "1e999999999999", "1e-999999999999", "0x1p16384", "1\x00", "0b1", "1p1", strings.Repeat("1", 5*1024)} {
		_, ok := Parse([]byte(text))
		assert.False(t, ok, "%.20q", text)
	}
	f, ok := Parse([]byte("0x1.fffffffffffffffep16383"))
	require.True(t, ok, "the largest long double")
	assert.Nil(t, Add(f, f), "twice the largest")
	assert.NotNil(t, Add(f, new(big.Float).Neg(f)))
}

func FuzzFloatIsThatOfStrconv(f *testing.F) {
	for _, s := range []string{"1.5", "-0x1.8p3", "1e308", "infinity", ".e1"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		got, ok := Parse([]byte(s))
		want, err := strconv.ParseFloat(s, 64)
		if strings.ContainsAny(s, "_nN ") || len(s) >= maxFloatBytes || strings.ContainsAny(s, "xX") && !strings.ContainsAny(s, "pP") {
			return // strconv and strtold accept different texts: 1_000, nan, 0x10
		}
		syntax := err == nil || err.(*strconv.NumError).Err == strconv.ErrRange
		if ok && !syntax {
			t.Fatalf("%q is %v, strconv: %v", s, got, err)
		}
		if !ok && err == nil && want != 0 {
			t.Fatalf("%q is no number, strconv: %v", s, want)
		}
		if ok && err == nil && want != 0 && !math.IsInf(want, 0) {
			if near, _ := got.Float64(); math.Abs(near-want) > math.Abs(want)*1e-15 {
				t.Fatalf("%q is %v, strconv: %v", s, got, want)
			}
		}
	})
}

func TestTheFastConversionsOfFloatsEqualTheGeneralOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range simtest.Rounds(50_000) {
		n := r.Uint64() >> r.IntN(64) << r.IntN(64)
		if r.IntN(10) == 0 {
			n = ^n
		}
		f := New().SetUint64(n)
		f.SetMantExp(f, 10-r.IntN(150))
		if r.IntN(2) == 0 {
			f.Neg(f)
		}
		require.Equal(t, f.Text('f', 17), string(appendPlaces(nil, f)), f.Text('p', 0))

		digits := strconv.FormatUint(n%1e19, 10)
		fraction := r.IntN(len(digits) + 1)
		want := scaleDecimal(new(big.Int).SetUint64(n%1e19), -fraction)
		require.Equal(t, want.Text('p', 0), divideDigits([]byte(digits), fraction).Text('p', 0), "%s with %d places", digits, fraction)
	}
}

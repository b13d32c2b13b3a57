package jsondoc

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The results are fixed texts, because replicas on all processors must store the same digits.
func TestArithmetic(t *testing.T) {
	const overflow, infinite = "overflow", "infinite"
	for _, tt := range []struct{ a, b, sum, product string }{
		{"2", "3", "5", "6"},
		{"5", "0", "5", "0"},
		{"5.0", "2", "7.0", "10.0"},
		{"0.1", "0.2", "0.30000000000000004", "0.020000000000000004"},
		{"1e2", "-100", "0.0", "-10000.0"},
		{"1e8", "1e8", "200000000.0", "1e16"},
		{"0.001", "0.001", "0.002", "1e-6"},
		{"1e308", "1e308", infinite, infinite},
		{"9007199254740993", "1", "9007199254740994", "9007199254740993"},
		{"9223372036854775807", "2", "9223372036854775809", "18446744073709551614"},
		{"-1", "-9223372036854775808", overflow, "9223372036854775808"},
		{"-9223372036854775808", "-1", overflow, "9223372036854775808"},
		{"18446744073709551615", "-1", "18446744073709551614", overflow},
		{"18446744073709551615", "2", overflow, overflow},
	} {
		text := func(result []byte, err error) string {
			return map[error]string{nil: string(result), ErrOverflow: overflow, ErrNotANumber: infinite}[err]
		}
		assert.Equal(t, tt.sum, text(Add(nil, Value(tt.a), Value(tt.b))), "%s + %s", tt.a, tt.b)
		assert.Equal(t, tt.product, text(Multiply(nil, Value(tt.a), Value(tt.b))), "%s * %s", tt.a, tt.b)
	}
}

func TestIntegersAreNumbersThatFit64Bits(t *testing.T) {
	for text, want := range map[string]string{
		"0": "integer", "-9223372036854775808": "integer", "18446744073709551615": "integer",
		"1.0": "number", "1e2": "number", "-9223372036854775809": "number", "18446744073709551616": "number",
	} {
		assert.Equal(t, want, Value(text).TypeName(), text)
	}
}

package dictcodec

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzDecodePrefix(f *testing.F) {
	for _, value := range [][]byte{{1}, bytes.Join(records(0, 9), nil), make([]byte, 9000), randomBytes(1, 500),
		bytes.Repeat(randomBytes(2, 7), 900), bytes.Repeat(randomBytes(3, 300), 20)} {
		for _, wanted := range []int{1, len(value) / 3, len(value) + 1} {
			f.Add(value, uint16(wanted), uint8(0))
			f.Add(value, uint16(wanted), uint8(200))
		}
	}
	f.Fuzz(func(t *testing.T, value []byte, wanted uint16, step uint8) {
		compressed, ok := new(Encoder).Encode(trained(), value, 2*len(value))
		require.True(t, ok)
		prefix := trained().DecodePrefix(nil, append(compressed, randomBytes(step, int(step))...), len(value),
			func(b []byte) int { return min(len(b)+1+int(step), int(wanted)) })
		require.True(t, bytes.HasPrefix(value, prefix))
		require.GreaterOrEqual(t, len(prefix), min(int(wanted), len(value)))
		require.Less(t, len(prefix), int(wanted)+shortestMatch+1<<longBits)
	})
}

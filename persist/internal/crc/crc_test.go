package crc

import (
	"hash/crc64"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChecksumsEqualThoseOfTheStandardLibrary(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	data := make([]byte, 2*stepBytes+1000)
	_, _ = random.Read(data)
	for _, polynomial := range []uint64{crc64.ECMA, crc64.ISO, 0x95ac9329ac4bc9b5} {
		ours, theirs := NewTable(polynomial), crc64.MakeTable(polynomial)
		check := func(p []byte) {
			crc := random.Uint64()
			want := ^crc64.Update(^crc, theirs, p)
			require.Equal(t, want, ours.Update(crc, p), "%d bytes", len(p))
			require.Equal(t, want, ours.lookUp(crc, p), "%d bytes", len(p))
		}
		for n := range 3 * minFoldBytes {
			check(data[n%17:][:n])
		}
		check(data)
	}
}

func BenchmarkUpdate(b *testing.B) {
	table, data := NewTable(crc64.ECMA), make([]byte, 256<<10)
	for name, update := range map[string]func(uint64, []byte) uint64{"best": table.Update, "tables": table.lookUp} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				update(0, data)
			}
		})
	}
}

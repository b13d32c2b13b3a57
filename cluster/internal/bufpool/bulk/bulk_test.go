package bulk

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStepsCopyLikeTheBuiltInFunction(t *testing.T) {
	all := make([]byte, 3*stepBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(all)
	for _, n := range []int{0, 1, stepBytes, stepBytes + 1, len(all)} {
		assert.True(t, bytes.Equal(all[:n], Clone(all[:n])), "%d bytes", n)
		for _, room := range []int{n / 2, n, n + 1} {
			got, want := Make(room, room+1), make([]byte, room)
			Copy(got, all[:n])
			copy(want, all[:n])
			assert.True(t, bytes.Equal(want, got), "%d bytes into %d", n, room)
		}
	}
}

func TestAppendChangesOnlyItsOwnBytes(t *testing.T) {
	all := make([]byte, 2*stepBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(all)
	for _, around := range []int{pageBytes, 3 * pageBytes, stepBytes + pageBytes} {
		for n := around - 65; n <= around+65; n++ {
			src, before := all[n%7:][:n], n%5
			memory := make([]byte, before+n+64)
			want := append(append(make([]byte, before), src...), make([]byte, 64)...)
			assert.Len(t, Append(memory[:before], src), before+n)
			assert.True(t, bytes.Equal(want, memory), "%d bytes", n)
		}
	}
	assert.True(t, bytes.Equal(all, Append(all[:1:1], all[1:])), "without room")
}

func TestCopyMovesBytesToTheFrontOfTheirSlice(t *testing.T) {
	all := make([]byte, 2*stepBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(all)
	for _, by := range []int{0, 1, 17, 64, pageBytes} {
		got := bytes.Clone(all)
		Copy(got, got[by:])
		assert.True(t, bytes.Equal(all[by:], got[:len(all)-by]), "by %d bytes", by)
	}
}

// BenchmarkCopy copies a value over others, which together exceed the caches of the processor.
func BenchmarkCopy(b *testing.B) {
	memory := bytes.Repeat([]byte{1}, 256<<20)
	ways := map[string]func(dst, src []byte){"steps": Copy, "built-in": func(dst, src []byte) { copy(dst, src) }}
	for _, n := range []int{100_000, 1 << 20} {
		for name, f := range ways {
			b.Run(fmt.Sprint(n, "/", name), func(b *testing.B) {
				b.SetBytes(int64(n))
				for b.Loop() {
					f(memory[n+rand.IntN(len(memory)-2*n):], memory[:n])
				}
			})
		}
	}
}

package resp

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCutCommandReversesAppendCommand(t *testing.T) {
	long := make([]byte, 12345)
	var b []byte
	all := [][][]byte{{[]byte("SET"), []byte("k"), long}, {[]byte("")}, {[]byte("a"), nil, []byte("\r\n$3")}}
	for _, args := range all {
		before := len(b)
		b = AppendCommand(b, args...)
		assert.Equal(t, len(b)-before, CommandLen(args))
	}
	for _, want := range all {
		args, rest, ok := CutCommand(nil, b)
		require.True(t, ok)
		require.Len(t, args, len(want))
		for i := range want {
			assert.Equal(t, string(want[i]), string(args[i]))
		}
		b = rest
	}
	assert.Empty(t, b)
}

func TestCutCommandAcceptsNoOtherFormOfALength(t *testing.T) {
	for _, length := range []int{0, 1, 9, 10, 19, 20, 99, 100} {
		whole := AppendCommand(nil, make([]byte, length))
		for end := range whole {
			_, _, ok := CutCommand(nil, whole[:end])
			assert.False(t, ok, "%q", whole[:end])
		}
		for _, head := range []string{"$", "$00", "$01", "$:", "$1:", "$:0", "$2/", "$1\r", "$10\r", "*1", "*10"} {
			b := "*1\r\n" + head + "\r\n" + string(make([]byte, length)) + "\r\n"
			_, _, ok := CutCommand(nil, []byte(b))
			assert.False(t, ok, "%q", b)
		}
	}
}

func BenchmarkCutCommand(b *testing.B) {
	command, room := AppendCommandString(nil, "SETBIT", "b:000000000001", "4000000", "1"), make([][]byte, 0, 4)
	for b.Loop() {
		CutCommand(room, command)
	}
}

// CutCommand accepts exactly the bytes that AppendCommand writes.
func FuzzCutCommand(f *testing.F) {
	for _, s := range []string{"*1\r\n$4\r\nPING\r\nrest", "*2\r\n$0\r\n\r\n$1\r\nx\r\n", "*0\r\n", "*01\r\n$0\r\n\r\n", "*1\r\n$99999999999999999999\r\n", "*1\r\n$-1\r\n", "*1\r\n$1\r\nx\r"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		args, rest, ok := CutCommand(nil, b)
		if !ok {
			require.Equal(t, len(b), len(rest))
			return
		}
		require.Equal(t, string(b), string(append(AppendCommand(nil, args...), rest...)))
	})
}

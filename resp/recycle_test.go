package resp

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// scrubber is a Recycler that overwrites freed memory.
type scrubber struct{ freed int }

func (*scrubber) Make(n int) []byte     { return make([]byte, 0, n) }
func (*scrubber) Clone(b []byte) []byte { return bytes.Clone(b) }

func (s *scrubber) Free(b []byte) int {
	s.freed++
	clear(b)
	return 0
}

func TestOnlyReturnedArgumentsAreRecycledAfterTheirRound(t *testing.T) {
	for _, size := range []int{OwnedBytes, blockBytes, 3 * ownedStep} {
		recycler, value := new(scrubber), strings.Repeat("v", size)
		p := Parser{Recycler: recycler}
		var kept [][]byte
		for i := range 3 {
			var args [][]byte
			for input := AppendCommandString(nil, "SET", value, value); args == nil; {
				n := copy(p.Buffer(), input)
				p.Filled(n)
				input = input[n:]
				var err error
				args, err = p.Next()
				require.NoError(t, err)
			}
			kept = append(kept, args[1])
			p.Return(args[2])
			p.Return(args[2])
			p.Return([]byte(value))
			assert.True(t, string(args[2]) == value)
			assert.Equal(t, i, recycler.freed)
		}
		p.Release()
		assert.Equal(t, 3, recycler.freed)
		for _, arg := range kept {
			assert.True(t, string(arg) == value)
		}
	}
}

package resp

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAShelvedCommandIsSmallAndContinues(t *testing.T) {
	for _, length := range []int{10_000, OwnedBytes, 200_000} {
		for _, parsesAgain := range []bool{false, true} {
			value := strings.Repeat("0123456789", length)[:length]
			input := AppendCommandString(nil, "SET", "k", value, "EX", "10")
			var p Parser
			p.Filled(copy(p.Buffer(), input[:ShelvedBytes]))
			args, err := p.Next()
			require.NoError(t, err)
			assert.InDelta(t, len(input), p.Expected(), 32)
			p.Shelve()
			if parsesAgain {
				args, err = p.Next()
				require.NoError(t, err)
				p.Shelve()
			}
			assert.Less(t, p.Memory(), 2*ShelvedBytes)
			for rest := input[ShelvedBytes:]; len(rest) > 0; {
				n := copy(p.Buffer(), rest)
				p.Filled(n)
				rest = rest[n:]
				args, err = p.Next()
				require.NoError(t, err)
			}
			assert.Equal(t, input, AppendCommand(nil, args...))
		}
	}
}

func TestTheLengthOfManyArgumentsIsEstimated(t *testing.T) {
	input := AppendCommandString(nil, strings.Fields("MSET"+strings.Repeat(" key a-short-value", 2000))...)
	var p Parser
	p.Filled(copy(p.Buffer(), input[:ShelvedBytes]))
	_, err := p.Next()
	require.NoError(t, err)
	assert.InEpsilon(t, len(input), p.Expected(), 0.1)
}

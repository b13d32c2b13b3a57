package resp

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReleaseFreesALongRoundBeforeAnIncompleteCommand(t *testing.T) {
	value := strings.Repeat("v", 10_000)
	input := strings.Repeat(string(AppendCommandString(nil, "SET", "k", value)), 90)
	input, rest := input[:len(input)-5], input[len(input)-5:]
	var p Parser
	p.Buffer()
	for input != "" {
		n := copy(p.Extend(1<<20), input)
		p.Filled(n)
		input = input[n:]
		for complete := true; complete; {
			args, err := p.Next()
			require.NoError(t, err)
			complete = args != nil
		}
	}
	p.Release()
	assert.Less(t, p.Free(), 2*blockBytes)

	p.Filled(copy(p.Buffer(), rest))
	args, err := p.Next()
	require.NoError(t, err)
	assert.Equal(t, [][]byte{[]byte("SET"), []byte("k"), []byte(value)}, args)
}

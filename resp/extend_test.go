package resp

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExtendKeepsAllArgumentsOfARound(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var input, again []byte
	for i := range 300 {
		value := strings.Repeat(string(rune('a'+i%26)), random.IntN(1<<random.IntN(18)))
		input = AppendCommandString(input, "SET", "k", value)
	}
	var p Parser
	for rest := input; len(rest) > 0; p.Release() {
		var round [][][]byte
		for buffer, most := p.Buffer(), 300_000; buffer != nil && len(rest) > 0; buffer = p.Extend(most) {
			n := copy(buffer, rest[:min(len(rest), 1+random.IntN(50_000))])
			rest, most = rest[n:], most-n
			require.GreaterOrEqual(t, most, -len("\r\n"))
			p.Filled(n)
			for args, _ := p.Next(); args != nil; args, _ = p.Next() {
				round = append(round, args)
			}
		}
		for _, args := range round {
			again = AppendCommand(again, args...)
		}
	}
	require.True(t, string(input) == string(again))
}

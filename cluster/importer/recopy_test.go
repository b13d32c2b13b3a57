package importer

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// runLine passes a command of the stream through a plan at the time 5000.
func runLine(t *testing.T, p *Plan, line string) {
	jobs, err := p.Add(words(line), nil)
	require.NoError(t, err)
	require.NoError(t, p.Ended(0, resp.AppendCommand(nil, jobs[0].Args...), Result{Sent: 5000, Received: 5000}))
}

func planWithLateKeys(t *testing.T, keys int) *Plan {
	p := NewPlan(commands, alone)
	for i := range keys {
		runLine(t, p, "SET "+strconv.Itoa(i)+" v PXAT 4000")
		runLine(t, p, "PEXPIREAT "+strconv.Itoa(i)+" 99000")
	}
	return p
}

func copyNext(t *testing.T, p *Plan) []Key {
	keys := p.NextCopies()
	for _, key := range keys {
		p.Copied(key)
		require.NoError(t, p.Ended(0, resp.AppendCommandString(nil, "SET", key.Name, "v"), Result{}))
	}
	return keys
}

func TestMoreLateKeysThanMaxAsideAreCopiedBeforeTheEnd(t *testing.T) {
	simtest.Slow(t)
	p, copied := planWithLateKeys(t, MaxAside+1), 0
	require.NoError(t, p.Failed(0, resp.AppendCommandString(nil, "INCR", "unknown"), "UNKNOWN outcome"))
	for ; p.NeedsCopies(); p.PassedEarlyCopies() {
		copied += len(copyNext(t, p))
	}
	assert.Equal(t, MaxAside+1, copied)
	assert.Equal(t, []Key{{0, "unknown"}}, p.Aside())
}

func TestKeysThatChangeDuringEachCopyAreLeftForTheEnd(t *testing.T) {
	p := planWithLateKeys(t, copyBatch+1)
	for range 2 * maxFutile {
		require.True(t, p.NeedsCopies())
		for _, key := range copyNext(t, p) {
			runLine(t, p, "APPEND "+key.Name+" x")
		}
		require.Empty(t, p.NextCopies(), "the stream has not passed the batch")
		p.PassedEarlyCopies()
	}
	assert.False(t, p.NeedsCopies())
	assert.Equal(t, copyBatch+1, p.Count())
}

func TestASwapDuringACopyPutsTheKeysAsideInBothDatabases(t *testing.T) {
	p := planWithLateKeys(t, copyBatch+1)
	copyNext(t, p)
	runLine(t, p, "SWAPDB 0 1")
	assert.Equal(t, 2*(copyBatch+1), p.Count())
	assert.Empty(t, p.Left())
}

func TestKeysThatBecomeLateDuringAPassGetAnother(t *testing.T) {
	p := planWithLateKeys(t, copyBatch+1)
	copyNext(t, p)
	for i := range 2 * copyBatch {
		runLine(t, p, "SET new"+strconv.Itoa(i)+" v PXAT 4000")
		runLine(t, p, "PERSIST new"+strconv.Itoa(i))
	}
	for p.PassedEarlyCopies(); p.NeedsCopies(); p.PassedEarlyCopies() {
		copyNext(t, p)
	}
	assert.Zero(t, p.Count())
}

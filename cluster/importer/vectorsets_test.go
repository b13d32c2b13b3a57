package importer

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func vectorWrites(calls, fullSyncs int) VectorWrites {
	return ParseVectorWrites(fmt.Sprintf("sync_full:%d\r\ncmdstat_VADD:calls=%d,usec=9\r\n", fullSyncs, calls))
}

// planWithVectorSet returns a plan that has seen a dump with the set "vectors", and then the given commands.
func planWithVectorSet(t *testing.T, lines string) *Plan {
	p, file := NewPlan(commands, alone), dumpOfLines(t, allTypes)
	p.TrackVectorSets(vectorWrites(10, 0))
	d := NewDump(bytes.NewReader(file), int64(len(file)), false).For(alone)
	d.VectorSet = p.AddVectorSet
	for _, _, err := d.Next(); err != io.EOF; _, _, err = d.Next() {
		require.NoError(t, err)
	}
	for line := range strings.SplitSeq(lines, "; ") {
		_, err := p.Add(words(line), nil)
		require.NoError(t, err)
	}
	return p
}

func TestVectorSetsAreCopiedAgainOnlyAfterAnUnsentWrite(t *testing.T) {
	p := planWithVectorSet(t, "VADD vectors VALUES 2 0 1 b")
	for _, step := range []struct {
		reading VectorWrites
		copies  int
		why     string
	}{
		{vectorWrites(11, 1), 0, "the call is in the stream"},
		{vectorWrites(12, 1), 1, "an update"},
		{vectorWrites(12, 1), 0, "that update has been copied"},
		{vectorWrites(12, 0), 1, "the statistics were reset"},
	} {
		require.NoError(t, p.RecopyVectorSets(step.reading))
		assert.Equal(t, step.copies, p.Count(), step.why)
		p.Copied(Key{0, "vectors"})
	}
}

func TestAPlanFollowsVectorSetsToTheirNewKeys(t *testing.T) {
	for lines, want := range map[string][]Key{
		"SELECT 1; VADD v VALUES 1 1 a; FLUSHDB; VADD w VALUES 1 1 a": {{0, "vectors"}, {1, "w"}},
		"RENAME vectors v; MOVE v 1; SWAPDB 1 2":                      {{2, "v"}},
		"RENAME vectors vectors; SET vectors:2 x":                     {{0, "vectors"}},
		"RENAME array vectors":                                        nil,
		"DEL array vectors":                                           nil,
	} {
		p := planWithVectorSet(t, lines)
		require.NoError(t, p.RecopyVectorSets(vectorWrites(99, 1)))
		assert.Equal(t, want, p.Aside(), lines)
	}
	p := planWithVectorSet(t, "FLUSHALL")
	_, err := p.Add(append(words("RESTORE restored 0"), replayOf(t, allTypes).query("DUMP vectors").Text), nil)
	require.NoError(t, err)
	require.NoError(t, p.RecopyVectorSets(vectorWrites(99, 1)))
	assert.Equal(t, []Key{{0, "restored"}}, p.Aside())
}

func TestLargeVectorSetsAreFetchedSeparately(t *testing.T) {
	p := planWithVectorSet(t, "PING")
	small, large := Key{0, "vectors"}, Key{0, "large"}
	p.AddVectorSet(large, maxFetchBytes+1)
	assert.Equal(t, 2, p.FitInRequest([]Key{small, {0, "other"}, large}))
	assert.Equal(t, 1, p.FitInRequest([]Key{large, small}))
}

package ledger

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

const mib = 1 << 20

// sheetOf returns the empty sheet of a standalone server that may evict keys.
func sheetOf(ram, maxMemory int64) *Sheet {
	return &Sheet{Plan: NewPlan(Machine{RAM: ram, Cores: 2}, &config.Config{MaxMemory: maxMemory}), Evictable: true}
}

func TestEachUseStatesHowItCounts(t *testing.T) {
	// The figures are mebibytes, for a use that holds 200 under a maxmemory of 320.
	rows := map[Use]struct{ shown, counted, withoutEviction, onALargeMachine int64 }{
		Keys:              {200, 200, 200, 200},
		Logs:              {200, 40, 40, 40},
		LogCache:          {shown: 200},
		FreeCells:         {},
		KeyspaceEvents:    {},
		Unsent:            {200, 200, 200, 200},
		Clients:           {200, 160, 160, 160},
		Unauthenticated:   {shown: 200},
		IncomingValues:    {shown: 200},
		Forwarded:         {shown: 200},
		CompressedReplies: {200, 136, 136, 136},
		SubscriberBacklog: {200, 100, 100, 0},
		PinnedScripts:     {80, 80, 0, 0},
		Sweeps:            {},
		Snapshots:         {},
		ScriptSources:     {},
		CompiledScripts:   {},
		BufferPool:        {10, 10, 0, 10},
		HotValues:         {},
	}
	for u := range numUses {
		require.Contains(t, rows, u)
		want, small, large := rows[u], sheetOf(512*mib, 320*mib), sheetOf(4096*mib, 320*mib)
		small.Bytes[u], large.Bytes[u] = 200*mib, 200*mib
		assert.Equal(t, want.shown*mib, small.Shown(), "use %d", u)
		assert.Equal(t, want.counted*mib, small.Counted(), "use %d", u)
		assert.Equal(t, (want.shown-want.counted)*mib, small.Uncounted(), "use %d", u)
		assert.Equal(t, want.onALargeMachine*mib, large.Counted(), "use %d", u)
		small.Evictable = false
		assert.Equal(t, want.withoutEviction*mib, small.Counted(), "use %d", u)
	}
}

func TestMessagesAndScriptsShareOneReserve(t *testing.T) {
	s := sheetOf(512*mib, 320*mib) // its reserve is 100 MiB
	s.Bytes[SubscriberBacklog], s.Bytes[PinnedScripts] = 70*mib, 50*mib
	assert.EqualValues(t, 20*mib, s.Counted())
	s.Bytes[LogCache], s.Bytes[KeyspaceEvents] = 6*mib, 4*mib
	assert.EqualValues(t, 30*mib, s.Counted())
	s.Bytes[Unauthenticated] = 100 * mib
	assert.EqualValues(t, 30*mib, s.Counted(), "no key is evicted for strangers")
}

func TestFreeCellsTakeTheReserveUnlessKeysMayFillThem(t *testing.T) {
	s := sheetOf(512*mib, 320*mib)
	s.Bytes[Keys], s.Bytes[FreeCells] = 290*mib, 30*mib
	assert.EqualValues(t, 100*mib, s.availableReserve())
	s.Bytes[Clients] = 30 * mib
	assert.EqualValues(t, 70*mib, s.availableReserve())
}

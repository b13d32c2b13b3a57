package ledger

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

// pressures has, in the order of rank, the most that each use can hold beside a full cache without an eviction.
var pressures = []struct {
	use  Use
	most func(*Sheet) int64
}{
	{FreeCells, func(s *Sheet) int64 { return s.Bytes[Keys] / 7 }},
	{SubscriberBacklog, (*Sheet).availableReserve},
	{PinnedScripts, func(s *Sheet) int64 { return s.availableReserve() - s.Bytes[SubscriberBacklog] }},
	{Snapshots, func(s *Sheet) int64 {
		_, throttle := s.RoomForSnapshots()
		return throttle
	}},
	{ScriptSources, (*Sheet).RoomForScriptSources},
	{CompiledScripts, (*Sheet).RoomForCompiledScripts},
	{HotValues, func(s *Sheet) int64 { return s.RoomForHotValues() * 8 / 5 }},
}

// besideTheUses returns the RAM that no use holds: that of the process, the garbage at the runtime's limit, and
// sockets.
func besideTheUses(s *Sheet) int64 {
	return minProcessOverhead + s.sumAbove(numUses)/32 + SocketsShare(s.Plan.MaxMemory)
}

// forEachPlan calls f for many sizes in each mode, on machines that have the RAM of the rule and more.
func forEachPlan(f func(*config.Config, *Plan)) {
	modes := []config.Config{{}, {Compression: true}, {AppendOnly: true}, {Cluster: true, Compression: true}}
	for _, cfg := range modes {
		for cfg.MaxMemory = mib; cfg.MaxMemory < 1<<40; cfg.MaxMemory += cfg.MaxMemory / 8 {
			for _, spare := range []int64{0, 100 * mib} {
				f(&cfg, NewPlan(Machine{RAM: cfg.NeededRAM(1) + spare, Cores: 1}, &cfg))
			}
		}
	}
}

func TestAllSharesTogetherFitIntoTheRuleForRAM(t *testing.T) {
	forEachPlan(func(_ *config.Config, p *Plan) {
		for subset := range 1 << len(pressures) {
			s := &Sheet{Plan: p, Evictable: true}
			s.Bytes[Keys] = p.MaxMemory
			for i, pressure := range pressures {
				if subset&(1<<i) != 0 {
					s.Bytes[pressure.use] = pressure.most(s)
				}
			}
			require.Equal(t, p.MaxMemory, s.Counted())
			require.LessOrEqual(t, s.sumAbove(numUses)+besideTheUses(s), p.RAM, "%+v", s)
		}
	})
}

// Packed lasts only until a reply is sent, and no key is evicted for it because of another use.
func TestPackedRepliesFitBesideAFullCache(t *testing.T) {
	forEachPlan(func(cfg *config.Config, p *Plan) {
		if cfg.Compression {
			s := &Sheet{Plan: p}
			s.Bytes[Keys], s.Bytes[CompressedReplies] = p.MaxMemory, p.exemptCompressedReplies
			require.LessOrEqual(t, s.sumAbove(numUses)+minProcessOverhead+s.sumAbove(numUses)/32, p.RAM, "%+v", s)
		}
	})
}

func TestTheShareOfRequestsGrowsWithTheMachine(t *testing.T) {
	assert.Zero(t, sheetOf(4096*mib, 0).Plan.LargeRequestLimit())
	assert.EqualValues(t, 4*mib, sheetOf(4096*mib, 16*mib).Plan.LargeRequestLimit())
	assert.EqualValues(t, 16*mib, sheetOf(1305*mib, 1024*mib).Plan.LargeRequestLimit())
	assert.EqualValues(t, 64*mib, sheetOf(4096*mib, 1024*mib).Plan.LargeRequestLimit())
}

func TestWaitingRequestsGetAQuarterOfTheHeapBeyondMaxmemory(t *testing.T) {
	assert.EqualValues(t, 25*mib, sheetOf(232*mib, 100*mib).Plan.QueuedRequestLimit())
	assert.EqualValues(t, 8*mib, sheetOf(100*mib, 100*mib).Plan.QueuedRequestLimit())
	assert.Greater(t, sheetOf(0, 100*mib).Plan.QueuedRequestLimit(), int64(1<<50), "the machine is not known")
}

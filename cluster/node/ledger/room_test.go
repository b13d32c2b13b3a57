package ledger

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/config"
)

func TestTheBoundLeavesMostOfTheMemoryToAScript(t *testing.T) {
	for _, tt := range []struct {
		memory, dataLimit, maxMemory, keys int64
		bound, spare                       cache.Mebibytes
	}{
		{keys: 950}, // the limits are not known
		{memory: 1400, bound: 993},
		{memory: 24 << 10, dataLimit: 1400, bound: 767},
		{dataLimit: 1400, keys: 950, bound: 64, spare: 65},
		{memory: 512, maxMemory: 440, keys: 440, bound: 18, spare: 2}, // the manual's size
		{memory: 64, keys: 41, bound: minBound},                       // likewise
		{memory: 64 << 10, keys: 60 << 10, bound: 1512, spare: 520},
		{memory: 512, keys: 466, bound: exhausted, spare: 6},
		{memory: 512, keys: 472, bound: exhausted},
		{memory: 512, maxMemory: 100, keys: 466, bound: exhausted, spare: 6},
		{memory: 512, maxMemory: 466, keys: 466, bound: 3, spare: 4},
	} {
		machine := Machine{RAM: tt.memory * mib, DataLimit: tt.dataLimit * mib}
		s := Sheet{Plan: NewPlan(machine, &config.Config{MaxMemory: tt.maxMemory * mib})}
		s.Bytes[Keys] = tt.keys * mib
		s.Bytes[Clients] = 20 * mib // a passing peak changes no budget
		bound, spare := s.Budget()
		assert.Equal(t, []cache.Mebibytes{tt.bound, tt.spare}, []cache.Mebibytes{bound, spare}, "%+v", tt)
	}
}

func TestScriptsThatUseUpTheirBoundsLeaveAReserve(t *testing.T) {
	for _, memory := range []int64{500 << 20, 64 << 30} {
		s := sheetOf(memory, 0)
		for bound, _ := s.Budget(); bound != exhausted; bound, _ = s.Budget() {
			s.Bytes[Keys] += bound.Bytes() / 4 * 5
		}
		assert.Less(t, s.Bytes[Keys], s.Plan.heapLimit-s.Plan.heapLimit/50)
	}
}

func TestWarmValuesTakeOnlyWhatBothMaxmemoryAndTheMachineLeave(t *testing.T) {
	for _, tt := range []struct {
		name                                  string
		ram, maxMemory, keys, snapshots, want int64
	}{
		{name: "no limit is known", want: 64},
		{name: "a full cache", ram: 4000, maxMemory: 320, keys: 320, want: 10},
		{name: "a cache with room", ram: 4000, maxMemory: 320, keys: 220, want: 60},
		{name: "a snapshot needs that room", ram: 4000, maxMemory: 320, keys: 220, snapshots: 100, want: 10},
		{name: "a large machine", ram: 1614, keys: 700, want: 164},
		{name: "a small machine", ram: 94, keys: 45, want: 15},
		{name: "maxmemory exceeds the machine", ram: 94, maxMemory: 4000, keys: 45, want: 15},
		{name: "a full machine", ram: 94, keys: 90, want: 1},
	} {
		s := sheetOf(tt.ram*mib, tt.maxMemory*mib)
		s.Bytes[Keys], s.Bytes[Snapshots] = tt.keys*mib, tt.snapshots*mib
		assert.Equal(t, tt.want*mib, s.RoomForHotValues(), tt.name)
	}
}

func TestNoSubscriberIsDisconnectedForALowerRank(t *testing.T) {
	for u := range numUses {
		s := sheetOf(256*mib, 100*mib)
		s.Bytes[Keys], s.Bytes[Clients] = 100*mib, 60*mib
		s.Bytes[u] += 60 * mib
		assert.Equal(t, u < Snapshots, s.MustShedSubscribers(60*mib), "use %d", u)
		assert.False(t, s.MustShedSubscribers(minSheddableBacklog), "use %d", u)
	}
}

func TestAUseThatIsAloneGetsItsWholeShare(t *testing.T) {
	for _, maxMemory := range []int64{8 * mib, 100 * mib, 200 * mib, 1024 * mib} {
		needed := sheetOf(0, maxMemory).Plan.NeededRAM
		for _, ram := range []int64{needed - needed/16, needed, 4 * needed} {
			s := sheetOf(ram, maxMemory)
			s.Bytes[Keys] = maxMemory
			_, throttle := s.RoomForSnapshots()
			assert.Equal(t, snapshotsShare(maxMemory), throttle, "%+v", s.Plan)
			assert.GreaterOrEqual(t, s.RoomForScriptSources(), s.Plan.scriptsShare(), "%+v", s.Plan)
			assert.Equal(t, s.Plan.hotValuesShare(), s.RoomForHotValues(), "%+v", s.Plan)
		}
	}
}

func TestOnlyUnreadMessagesThatFillTheMachineEndangerIt(t *testing.T) {
	for _, tt := range []struct {
		name                         string
		ram, maxMemory, keys, unread int64
		want                         bool
	}{
		{"a full machine", 190, 100, 50, 110, true},
		{"no maxmemory", 190, 0, 50, 110, true},
		{"a machine with room", 1000, 100, 50, 110, false},
		{"an unknown machine", 0, 100, 50, 110, false},
		{"the keys fill the machine", 1000, 0, 950, 20, false},
		{"evictions keep to maxmemory", 120, 100, 60, 40, false},
	} {
		s := sheetOf(tt.ram*mib, tt.maxMemory*mib)
		s.Bytes[Keys], s.Bytes[Clients] = tt.keys*mib, tt.unread*mib
		assert.Equal(t, tt.want, s.MustShedSubscribers(tt.unread*mib), tt.name)
	}
}

func TestScriptsThatMustStayLeaveLessToUnreadMessages(t *testing.T) {
	s := sheetOf(256*mib, 100*mib)
	s.Bytes[Keys], s.Bytes[PinnedScripts], s.Bytes[SubscriberBacklog] = 75*mib, 50*mib, 70*mib
	assert.False(t, s.MustShedSubscribers(s.Bytes[SubscriberBacklog]))
	s.Bytes[SubscriberBacklog] = 90 * mib
	assert.True(t, s.MustShedSubscribers(s.Bytes[SubscriberBacklog]), "no further key is evicted for the scripts")
}

func TestOnlyALargeMachineHasTurnsForSeveralSweeps(t *testing.T) {
	for _, tt := range []struct {
		ram, room, lists int64
		turns            int
	}{{110, 8, 8, 1}, {174, 50, 33, 1}, {224, 64, 64, 1}, {500, 64, 64, 1}, {4096, 64, 64, 14}} {
		s := sheetOf(tt.ram*mib, 100*mib)
		s.Bytes[Keys], s.Bytes[Sweeps] = 100*mib, 30*mib
		room, turns := s.RoomForSweeps()
		assert.Equal(t, tt.room*mib, room, tt.ram)
		assert.Equal(t, tt.lists, s.RoomForSweepLists()/mib, tt.ram)
		assert.Equal(t, tt.turns, turns, tt.ram)
	}
}

func TestARestoreGetsOnlyWhatTheLastingUsesLeave(t *testing.T) {
	for u := range ScriptSources {
		s := sheetOf(1056*mib, 0)
		s.Bytes[u] = 640 * mib
		whole, free := s.RoomForRestore()
		assert.Equal(t, []int64{10 * mib, 320 * mib}, []int64{whole, free}, "use %d", u)
	}
	whole, free := sheetOf(0, 320*mib).RoomForRestore()
	assert.Equal(t, []int64{10 * mib, 0}, []int64{whole, free}, "the machine is not known")
}

func TestTheReserveForMessagesNeverCausesADisconnection(t *testing.T) {
	for ram := int64(40 * mib); ram < 400*mib; ram += mib {
		s := sheetOf(ram, 32*mib)
		s.Bytes[Keys] = 16 * mib // the others have been evicted for the messages
		s.Bytes[SubscriberBacklog] = 16*mib + s.availableReserve()
		assert.Equal(t, s.Plan.MaxMemory, s.Counted())
		assert.False(t, s.MustShedSubscribers(s.Bytes[SubscriberBacklog]), ram/mib)
	}
}

func TestScriptsAreOverdrawnOnlyIfTheyHaveALimit(t *testing.T) {
	for _, tt := range []struct {
		name           string
		ram, maxMemory int64
		want           bool
	}{
		{"no maxmemory", 256 * mib, 0, false},
		{"unknown RAM", 0, 100 * mib, false},
		{"both known", 256 * mib, 100 * mib, true},
	} {
		s := sheetOf(tt.ram, tt.maxMemory)
		s.Bytes[ScriptSources] = 200 * mib
		assert.Equal(t, tt.want, s.ScriptCacheOverLimit(), tt.name)
	}
}

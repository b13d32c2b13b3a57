package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheBoundLeavesMostOfTheMemoryToAScript(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	assert.Zero(t, boundOf(HeapRoom(0, 0), gib))
	for _, tt := range []struct{ memory, dataLimit, used, adds int64 }{
		{24 * gib, 1400 * mib, 0, 750 * mib},
		{0, 1400 * mib, 0, 750 * mib},
		{1400 * mib, 24 * gib, 0, 950 * mib},
		{256 * mib, 0, 0, 150 * mib},
		{64 * gib, 0, 60 * gib, 64 * mib},
		{gib, 0, 2 * gib, mib},
	} {
		assert.InEpsilon(t, tt.adds, boundOf(HeapRoom(tt.memory, tt.dataLimit), tt.used).Bytes(), 0.05, "%+v", tt)
	}
}

func TestScriptsThatUseUpTheirBoundsLeaveAReserve(t *testing.T) {
	for _, room := range []int64{500 << 20, 64 << 30} {
		used := int64(0)
		for range 10 {
			used += boundOf(room, used).Bytes() / 4 * 5
		}
		assert.Less(t, used, room-room/16)
	}
}

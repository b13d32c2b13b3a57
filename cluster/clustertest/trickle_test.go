package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// outrunRate is the speed of the leader's snapshots in outrunSnapshots. One takes 16 s, with its verification.
const outrunRate = 2 << 20

// outrunSnapshots starts a client that writes twice as fast as the leader writes snapshots.
func (w *World) outrunSnapshots(t *testing.T, maxDisk string) *flood {
	const keyBytes = 8 * outrunRate
	leader, followers := w.roles()
	w.storeBulk(t, leader, keyBytes)
	require.Contains(t, w.talk(leader).say("BGREWRITEAOF"), "rewriting started")
	require.Equal(t, "+OK", w.talk(leader).do("CONFIG", "SET", "maxdisk", maxDisk))
	w.pass(2 * time.Second)
	leader.snapRate = outrunRate
	return w.flood(followers[0], keyBytes, 2*outrunRate)
}

func TestScenarioWritesThatOutrunASnapshotAreSlowedButNotStopped(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, waysToCatchUp["snapshot"], func(t *testing.T, w *World) {
		f := w.outrunSnapshots(t, "0")
		w.pass(7 * time.Second)
		f.bytes = 0
		w.pass(8 * time.Second)
		assert.InDelta(t, outrunRate, f.bytes, outrunRate/2, "an eighth of the snapshot's bytes in 8 s")
		w.pass(6 * time.Second)
		assert.Greater(t, f.bytes, 2*outrunRate, "the writes are fast again after the snapshot")
		assert.Less(t, f.longest, 3*time.Second)
	})
}

func TestScenarioNoWriteTakesTheRoomThatASnapshotNeeds(t *testing.T) { // raft:D9
	simtest.Slow(t)
	runQuiet(t, waysToCatchUp["snapshot"], func(t *testing.T, w *World) {
		f := w.outrunSnapshots(t, "56mb")
		w.pass(3 * time.Second)
		require.Positive(t, f.bytes)
		f.bytes = 0
		w.pass(time.Second)
		assert.Zero(t, f.bytes)
	})
}

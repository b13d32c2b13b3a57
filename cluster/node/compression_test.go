package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/cluster/session"
	"duva/config"
)

func TestTheRawSizeOfTheKeysStaysWithinTheDisk(t *testing.T) {
	const gib = 1 << 30
	m := memoryOn(0, config.Config{MaxMemory: 8 * gib})
	roomWith := func(disk, used, saved int64) int64 {
		m.owners[0].bytes.Store(used)
		m.compression.saved.Store(saved)
		m.limitRaw(disk+diskBase, 8*gib)
		_, room := m.balance(8 * gib)
		return room
	}
	assert.EqualValues(t, 6*gib, roomWith(gib, 2*gib, 0), "without compression the disk does not count")
	assert.Zero(t, m.diskNeeded(8*gib))
	assert.Zero(t, roomWith(24*gib, 2*gib, 6*gib), "a disk for maxmemory holds as many keys as before")
	assert.EqualValues(t, 96*gib+diskBase, m.diskNeeded(8*gib))
	assert.EqualValues(t, 4*gib, roomWith(96*gib, 4*gib, 12*gib))
	assert.Zero(t, roomWith(gib, 4*gib, 12*gib), "no key is evicted because another program fills the disk")
}

func TestTheRawLimitEndsWithTheLevelEvenWhileARestartedNodeHasOldRoutes(t *testing.T) {
	const before, from = level.CompressedSnapshots - 1, level.CompressedSnapshots
	for _, tt := range []struct {
		routes, log int
		want        bool
	}{{before, before, false}, {from, before, true}, {0, from, true}} {
		n := &Node{ports: Ports{LevelAtStart: func() int { return tt.log }}}
		n.shared = &session.Shared{Layout: new(cache.Layout)}
		n.shared.SetRoutes(&session.Routes{Layout: n.shared.Layout, Level: tt.routes})
		assert.Equal(t, tt.want, n.compressesSnapshots(), tt)
	}
}

// CompressedValues lets the tests outside the package look into an Offline.
func (o *Offline) CompressedValues() (n int, err error) {
	err = o.await(func(done func(error)) {
		n = o.node.all.Compressed().Values
		done(nil)
	})
	return n, err
}

package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/ledger"
	"duva/config"
)

func TestAFullCacheRefusesOnlyRepliesThatExceedItsMachine(t *testing.T) {
	m := memoryOn(242<<20, config.Config{})
	m.owners[0].bytes.Store(200 << 20)
	m.compression.saved.Store(1 << 20)
	m.replies.Room = m.roomForReplies

	assert.True(t, m.replies.Fits(24<<20))
	assert.False(t, m.replies.Fits(32<<20))

	m.plan.Store(ledger.NewPlan(ledger.Machine{RAM: 1 << 30, DataLimit: 402 << 20}, new(config.Config)))
	assert.False(t, m.replies.Fits(24<<20), "ulimit -d leaves no such margin")
}

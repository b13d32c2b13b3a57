package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/findings"
	"duva/raft"
)

func TestANodeRestoresOnlyWhileTheMarkAsksItTo(t *testing.T) {
	a := idleActor(t)
	restores := func(restorer raft.NodeID, r findings.Restore) bool {
		a.restore.mark = parseRestoreMark(restoreMark{r, idText(restorer)}.change()[0].Body)
		return a.isRestorer()
	}
	assert.True(t, restores(a.self(), findings.Restore{Began: 1}))
	assert.False(t, restores(a.self(), findings.Restore{Began: 1, Ended: 2}))
	assert.False(t, restores(raft.NodeID{9}, findings.Restore{Began: 1}))
}

//go:build processes

package processes

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/tests/testnode"
)

// recommended leaves some tests of each subject to the defaults.
var recommended = testnode.Recommend(
	"Processes(Killed|ComeAndGo|InMemory|AreKilledDuringSplits|LoseNoJob|Import|OfSelectedTests)",
	"Processes(BackupOfDocuments|BackUpAShard|TakeBackups)",
	"ProcessesRecover(FromALostMajority|FromAFlush|FromRestoredSnapshots)",
	"Processes(KeepJoins|RunEachLookup|HandOverTheirRows)",
	"ApplicationsTake", "ClusterClients($|/)", "LibrariesForDocuments",
)

func TestProcessesOfSelectedTestsCompressEachValue(t *testing.T) {
	s := startStandalone(t)
	s.order(s.addresses[0], "SET", "key", "value")
	info := s.reply(0, "INFO", "everything")
	assert.Contains(t, info, "maxmemory_policy:allkeys-lhd\r\n")
	assert.Contains(t, info, "compressed_values:1\r\n")
}

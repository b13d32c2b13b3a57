package netio

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist/rdb"
)

func TestAnImportDoesNotClaimToFollowWhilePSYNCIsRefused(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	s := &pausedSource{dump: dumpWith(t, rdb.Header{}, "1"), replies: map[string]string{"PSYNC history 1": "-NOPERM\r\n"}}
	n.follow(t, s)
	_ = (<-s.replica).Close()
	n.log.wait(t, "import interrupted")
	assert.Contains(t, n.ask("IMPORT", "STATUS"), "state:reconnecting\r\n")
	assert.Contains(t, n.ask("INFO", "backup"), "import_state:reconnecting\r\n")
}

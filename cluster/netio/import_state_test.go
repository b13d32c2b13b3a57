package netio

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist/rdb"
)

func TestInfoHasTheStateOfTheImport(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	assert.Contains(t, n.ask("INFO", "backup"), "import_state:none\r\n")
	n.follow(t, &pausedSource{dump: dumpWith(t, rdb.Header{}, "1")})
	assert.Contains(t, n.ask("INFO", "backup"), "import_state:following\r\n")
	n.ask("IMPORT", "STOP")
	assert.Contains(t, n.ask("INFO", "backup"), "import_state:stopped\r\n")
}

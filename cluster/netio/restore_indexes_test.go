package netio

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestARestoreCreatesTheIndexesOfARedisFile(t *testing.T) {
	file, err := os.ReadFile("../../testdata/dumps/search/indexes.rdb")
	require.NoError(t, err)
	n := startNode(t, "tcp", "--dir", t.TempDir())
	w := startHTTP(t, n)
	for _, url := range []string{"/api/restore", "/api/restore?replace"} {
		_, text := w.put(url, string(file))
		assert.Equal(t, "restored 2 keys\n", text)
		assert.Equal(t, array(":1\r\n", "order:1"), n.find("orders", "@sku:{pen}"))
	}
}

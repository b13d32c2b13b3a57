package importio

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestATruncatedFileNeedsAOFLoadTruncated(t *testing.T) {
	cfg := redisDirectory(t, "yes", "appendonly.aof", request("SET", "k", "v")+"*3\r\n")
	cfg.AOFLoadTruncated = false
	_, err := EnterDirectory(t.Context(), cfg, false, slog.New(slog.DiscardHandler))
	assert.ErrorContains(t, err, "aof-load-truncated is no")
}

func TestAFullSpoolRefusesWrites(t *testing.T) {
	_, err := NewSpool(t.TempDir(), func(int64) bool { return false }).Write([]byte("x"))
	assert.ErrorIs(t, err, errSpool)
}

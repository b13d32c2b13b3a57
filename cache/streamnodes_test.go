package cache

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The replies are those of Redis 8.8.
func TestTheSizeOfNodesDecidesHowFarAStreamIsTrimmed(t *testing.T) {
	for setting, want := range map[int64]string{100: ":200\r\n", 7: ":238\r\n", 1: ":100\r\n", 0: ":0\r\n"} {
		tc := newTestClient(t)
		tc.all.SetStreamSettings(StreamSettingsOf(setting, 100, 100))
		for range 250 {
			tc.do("XADD", "s", "1-*", "f", "v")
		}
		assert.Equal(t, want, tc.do("XTRIM", "s", "MAXLEN", "~", "10"), "stream-node-max-entries %d", setting)
	}
}

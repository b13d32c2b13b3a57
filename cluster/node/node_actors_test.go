package node

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestASmallCacheHasFewerActorsOnManyCores(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(64))
	for mebibytes, want := range map[int64]int{0: 128, 1: 16, 32: 32, 100: 64, 128: 128} {
		assert.Equal(t, want, new(Ports).shardActors(128, mebibytes<<20), "%d MiB", mebibytes)
	}
}

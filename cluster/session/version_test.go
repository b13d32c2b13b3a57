package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheVersionFollowsTheLevelOfTheCluster(t *testing.T) {
	shared := &Shared{Version: "8.8.0"}
	assert.Equal(t, "8.8.0", shared.RedisVersion(), "a standalone server")
	for level, want := range map[int]string{0: "8.8.0", 12: "8.6.0", 13: "8.8.0"} {
		shared.routes.Store(&Routes{Level: level})
		assert.Equal(t, want, shared.RedisVersion(), level)
	}
}

package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestARewrittenFileTellsWhetherItHasASecret(t *testing.T) {
	for line, want := range map[string]bool{
		"maxmemory 1gb":                        false,
		"# requirepass foobared":               false,
		`requirepass ""`:                       false,
		"user default on nopass ~* &* +@all":   false,
		`rename-command flushall ""`:           false,
		`RequirePass "p"`:                      true,
		"masterauth p":                         true,
		"user app on #5e88 ~*":                 true,
		"rename-command flushall b840fc02":     true,
		"origin row:* postgres://app:p@db/app": true,
		`# ??? requirepass "p`:                 true,
	} {
		assert.Equal(t, want, HasSecret([]byte("port 1\n\n"+line+"\n")), line)
	}
}

package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAssessTakesOnlyAPasswordThatIsMeantForIt(t *testing.T) {
	files := Files{Read: func(string) ([]byte, error) { return []byte("filed\n"), nil }}
	for _, tt := range []struct{ flags, variable, want string }{
		{"", "REDISCLI_AUTH=given", "given"},
		{"--requirepass-file f", "REDISCLI_AUTH=given", "filed"},
		{"", "DUVA_REQUIREPASS=own", ""},
	} {
		c, err := LoadFrom(strings.Fields("--assess redis://h "+tt.flags), []string{tt.variable}, files)
		require.NoError(t, err)
		assert.Equal(t, "redis://h", c.Assess)
		assert.Equal(t, tt.want, c.RequirePass, tt)
	}
}

func TestAssessRefusesWhatItWouldIgnore(t *testing.T) {
	for _, rest := range []string{"dump.rdb", "--port 7000", "--check", "--init d", "--assess b", "--do PING"} {
		_, err := LoadFrom(strings.Fields("--assess redis://:s3cret@h "+rest), nil, Files{})
		require.ErrorContains(t, err, "assess", rest)
		assert.NotContains(t, err.Error(), "s3cret")
	}
}

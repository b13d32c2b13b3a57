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

func TestAssessSaysWhereAPasswordBelongs(t *testing.T) {
	for _, line := range []string{"--assess h:1 -a s3cret", "--assess h:1 --password s3cret", "-a s3cret --assess h:1"} {
		_, err := LoadFrom(strings.Fields(line), nil, Files{})
		require.ErrorContains(t, err, "REDISCLI_AUTH", line)
		assert.NotRegexp(t, `s3cret|is ""`, err.Error())
	}
}

package outbound

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCertificatesAreCheckedUnlessInsecureIsOn(t *testing.T) {
	for value, want := range map[string]bool{
		"": true, "=1": true, "=True": true, "=yes": true, "=on": true,
		"=false": false, "=0": false, "=No": false, "=off": false, "=None": false, "&insecure=false": false,
	} {
		s, err := ParseRedisURL("rediss://h?insecure" + value)
		require.NoError(t, err)
		assert.Equal(t, want, s.tls.InsecureSkipVerify, value)
	}
}
